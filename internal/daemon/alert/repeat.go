package alert

import (
	"context"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
)

// Alertmanager forgets its alerts when it restarts, so they are repeated. Every node does that, because
// the leader may be unable to, and taking turns would cost commits for as long as an alert is open.

const (
	repeatPause = time.Minute
	// catchUpTime is how long a node's state may lag behind the messages that other nodes have sent.
	catchUpTime = 5 * time.Second
)

// repetition is this node's last one.
type repetition struct {
	began     time.Time
	hasFailed bool
	// unconfirmed are the outbox's alerts in it. They may have ended without this node's knowledge.
	unconfirmed []*cluster.Notice
}

// repeatOpen repeats the open alerts if that is due. A node without quorum that has alerts of its own
// repeats the leader's too, because nothing shows that they have ended.
func (c *courier) repeatOpen(ctx context.Context, s *cluster.State, l *event.Local, to cluster.Destination, now time.Time) {
	isCurrent := maySend(s, l, to)
	if isCurrent && now.Sub(c.repeated.began) >= catchUpTime {
		c.endRevived(ctx, s, to, now)
	}
	if now.Sub(c.repeated.began) < repeatPause {
		return
	}
	own := c.told.of(c.id)
	standsAlone := !l.Quorate && own != nil
	if !isCurrent && !standsAlone {
		return
	}
	c.repeated.began = now
	shared := openAlerts(to, slices.Concat(s.Outbox.Open, s.Outbox.Services))
	open := slices.Concat(openAlerts(to, own), shared)
	if len(open) == 0 || !s.Config.At(now).Alert(to).Enabled {
		return
	}
	// A failure here is normal on a router's backup, and must not delay its next delivery.
	err := c.send(ctx, s, to, open...)
	if err != nil && !c.repeated.hasFailed {
		c.Log.Warn("this node cannot repeat the open alerts", "alert", c.id, "error", err)
	}
	c.repeated.hasFailed = err != nil
	if err == nil {
		c.repeated.unconfirmed = shared
	}
}

// endRevived ends the repeated alerts that turn out to be over. The repetition may have arrived after the
// message that ended one, and opened it again for a whole lifetime.
func (c *courier) endRevived(ctx context.Context, s *cluster.State, to cluster.Destination, now time.Time) {
	var ends []*cluster.Notice
	for _, n := range c.repeated.unconfirmed {
		switch {
		case isStillOpen(&s.Outbox, n):
		case n.Kind == cluster.NoticeService:
			ends = append(ends, health.LastNoticeOf(n, "has changed its state", now))
		default:
			ends = append(ends, new(n.Resolved(now)))
		}
	}
	c.repeated.unconfirmed = nil
	if ends == nil {
		return
	}
	if err := c.send(ctx, s, to, ends...); err != nil {
		c.Log.Warn("an alert that has ended may stay open until it expires", "alert", c.id, "error", err)
	}
}

// openAlerts returns copies of the notices that keep an alert open. They end no earlier alert again.
func openAlerts(to cluster.Destination, notices []*cluster.Notice) (open []*cluster.Notice) {
	for _, n := range notices {
		hasEnded := n.Kind == cluster.NoticeService && !isOpen(n)
		if to.Alert.Selects(n) && !hasEnded {
			repeated := *n
			repeated.Replaces = nil
			open = append(open, &repeated)
		}
	}
	return open
}

func isStillOpen(outbox *cluster.Outbox, n *cluster.Notice) bool {
	return slices.ContainsFunc(slices.Concat(outbox.Open, outbox.Services), func(open *cluster.Notice) bool {
		return open.Same(n) && isSameAlert(*cluster.Replacing(open), *cluster.Replacing(n))
	})
}
