package daemon

import (
	"context"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// dampedValue is what an attribute may become on some nodes, as it was last seen to change.
type dampedValue struct {
	text  string // of all nodes
	since time.Time
}

// keepDamped lets new values of attributes count when no newer ones have come for as long
// as they were to wait: those of all nodes at once, so that nothing moves to a node that
// is only the last to notice the same trouble. The leader's daemon does it for all.
func (d *Daemon) keepDamped(ctx context.Context) {
	seen := map[string]dampedValue{}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		changed := d.Changed()
		state, local := d.State()
		if local.Leader != local.Node {
			clear(seen)
		} else if next := d.countDamped(ctx, state, seen); next > 0 {
			timer.Reset(next)
		}
		select {
		case <-changed:
		case <-timer.C:
		case <-ctx.Done():
			return
		}
	}
}

// countDamped lets the values count that have waited long enough, and returns when to look
// again, 0 for not before something changes.
func (d *Daemon) countDamped(ctx context.Context, s *cluster.State, seen map[string]dampedValue) (next time.Duration) {
	now := time.Now()
	texts, delays, changes := map[string]string{}, map[string]time.Duration{}, map[string][]cluster.Command{}
	for i := range s.Members {
		m := &s.Members[i]
		for _, p := range m.Attributes {
			name, damped := strings.CutPrefix(p.Name, cluster.DampedAttribute)
			if !damped {
				continue
			}
			wait, value, _ := strings.Cut(p.Value, " ")
			ms, _ := strconv.ParseInt(wait, 10, 64) // what is none does not wait
			texts[name] += m.Name + " " + p.Value + "\n"
			delays[name] = max(delays[name], time.Duration(ms)*time.Millisecond)
			changes[name] = append(changes[name],
				cluster.Command{Attribute: &cluster.AttributeChange{Node: m.Name, Name: name, Value: value}},
				cluster.Command{Attribute: &cluster.AttributeChange{Node: m.Name, Name: p.Name, Delete: true}})
		}
	}
	for name := range seen {
		if texts[name] == "" {
			delete(seen, name)
		}
	}
	for name, text := range texts {
		if seen[name].text != text {
			seen[name] = dampedValue{text, now}
		}
		wait := delays[name] - now.Sub(seen[name].since)
		if wait <= 0 {
			if reply := d.Request(ctx, event.Request{Commands: changes[name], By: "damping"}); reply.Err != nil {
				d.log.Warn("a damped attribute is not in effect yet", "attribute", name, "error", reply.Err)
			}
			wait = attributePause // until the state shows it
		}
		if next == 0 || wait < next {
			next = wait
		}
	}
	return next
}
