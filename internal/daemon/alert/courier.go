package alert

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/view/health"
)

const (
	maxRetryPause = time.Minute
	flood         = 10  // more notices than these at once are sent as one message
	maxDigest     = 200 // notices in such a message
)

// courier serves one destination.
type courier struct {
	*Dispatcher
	id   string
	busy sync.Mutex // held by who calls step

	outcome *cluster.DeliveryEnd // that is not committed yet
	turn    turn

	backoff  time.Duration
	retry    time.Time
	revision uint64 // of the configuration that has failed

	told     *told
	lastOwn  time.Time // when it last delivered this node's own view of a service
	repeated repetition
}

// step does the next thing that is due, and tells whether more may be.
func (c *courier) step(ctx context.Context, news localNews, now time.Time) bool {
	state, local := c.Node.State()
	if c.outcome != nil && local.Quorate {
		if !c.commit(ctx, cluster.OutboxChange{End: c.outcome}) {
			return false
		}
		c.turn.end(local.Node, c.outcome, now)
		c.outcome = nil
		return true
	}
	all := state.Config.Destinations()
	i := slices.IndexFunc(all, func(d cluster.Destination) bool { return d.ID == c.id })
	if i < 0 {
		return false
	}
	to := all[i]
	waiting := state.Outbox.Waiting(to)
	if len(waiting) > 0 && waiting[0].Number != c.turn.notice {
		c.turn.begin(waiting[0].Number, now)
		c.backoff, c.retry = 0, time.Time{}
	}
	hasTurn := len(waiting) > 0 && c.turn.hasCome(state, local, to, now)
	if now.Before(c.retry) && state.Revision == c.revision {
		return false
	}
	switch own := c.nextLocal(state, local, to, news, now); {
	case own != nil:
		return c.sendLocal(ctx, state, local, to, own, now)
	case hasTurn:
		c.turn.standsIn = !leads(local)
		return c.deliver(ctx, state, to, local.Incarnation, now)
	case len(waiting) > 0 && local.Quorate: // a repetition must not overtake those messages
	case to.Alert.Path == cluster.Alertmanager:
		c.repeatOpen(ctx, state, local, to, now)
	}
	return false
}

// deliver sends the next message from the outbox, after it is committed that this node does.
func (c *courier) deliver(ctx context.Context, state *cluster.State, to cluster.Destination, self cluster.Incarnation, now time.Time) bool {
	delivery := state.Outbox.Delivery(c.id)
	if !c.commit(ctx, cluster.OutboxChange{Begin: &cluster.DeliveryBegin{ID: c.id, Through: delivery.Through, Sender: self, Replaces: delivery.Sender}}) {
		return false
	}
	notices := state.Outbox.Waiting(to)
	c.outcome = &cluster.DeliveryEnd{ID: c.id, Sender: self}
	if covered(state, to, notices[0]) {
		c.outcome.Through, c.outcome.Error = notices[0].Number, delivery.Error
		return true
	}
	// PagerDuty has no digest: each problem is triggered and resolved by its own key.
	if len(notices) > flood && to.Alert.BuiltIn() && to.Alert.Path != cluster.AlertPagerDuty {
		notices = notices[:min(len(notices), maxDigest)]
	} else {
		notices = notices[:1]
	}
	over, err := c.try(ctx, state, to, now, notices...)
	if over {
		c.outcome.Through = notices[len(notices)-1].Number
	}
	if over && err != nil {
		c.outcome.Dropped = uint64(len(notices))
	}
	if err != nil && err != errDisabled {
		c.outcome.Error = err.Error()
	}
	return true
}

// covered reports whether a destination already has an open problem that stands for a notice. One
// that selects all results of resources gets each of them anyway.
func covered(state *cluster.State, to cluster.Destination, n *cluster.Notice) bool {
	topics := to.Alert.Topics()
	return slices.Contains(topics, "troubles") && !slices.Contains(topics, "resources") && health.Repeats(n, state.Outbox.Open)
}

var errDisabled = errors.New("the alert is not enabled")

// try sends notices. Unless it is over with that, for better or worse, the courier rests
// for longer after each failure.
func (c *courier) try(ctx context.Context, state *cluster.State, to cluster.Destination, now time.Time, notices ...*cluster.Notice) (over bool, err error) {
	if !state.Config.At(now).Alert(to).Enabled {
		return true, errDisabled
	}
	if err = c.send(ctx, state, to, notices...); err != nil {
		c.Log.Warn("an alert is not delivered", "alert", c.id, "error", err)
	}
	if _, final := errors.AsType[finalError](err); err == nil || final {
		c.backoff, c.retry = 0, time.Time{}
		return true, err
	}
	c.backoff = min(max(2*c.backoff, time.Second), maxRetryPause)
	busy, _ := errors.AsType[busyError](err)
	c.retry, c.revision = now.Add(max(c.backoff, busy.pause)), state.Revision
	return false, err
}
