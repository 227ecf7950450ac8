package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/transition"
)

// While a leader is suspended, members may stop for lack of quorum what other resources are
// ordered after. Their heartbeats return before their results do, so the leader asks them how many
// results there are, and plans when it has them all (SAFETY.md#operations-in-progress).

// recount is that question to one member.
type recount struct {
	askedAt  time.Duration
	answered bool
	lastCall int
}

// beginRecounts notes the members that have to be asked.
func (c *Core) beginRecounts() {
	c.reports.recounts = map[cluster.Incarnation]*recount{}
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.Name != c.self.Node && c.reports.asked[m.Name].answered == m.Incarnation && transition.HoldsPrerequisite(c.state, m) {
			c.reports.recounts[m.Incarnation] = &recount{}
		}
	}
}

// recounted tells whether the state has all that a member has done meanwhile, and asks if need be.
func (c *Core) recounted(m *cluster.Member) bool {
	r := c.reports.recounts[m.Incarnation]
	if r == nil || r.answered && r.lastCall <= m.LastCall {
		return true
	}
	if !r.answered && c.now.Mono-r.askedAt >= 2*c.detector.Times().Interval {
		r.askedAt = c.now.Mono
		// The former question again: a new one would void the orders since, notifications too.
		c.send(m.Name, event.Message{For: m.Incarnation, Ask: &event.Ask{Before: c.reports.asked[m.Name].before}})
	}
	return false
}

// takeRecount takes an answer, unless the member is still stopping something by its own decision.
func (c *Core) takeRecount(report *cluster.Report) {
	ending := func(r cluster.Running) bool {
		return (r.InFlight == "stop" || r.InFlight == "demote") && !c.engine.Ordered(report.Incarnation.Node, r.Instance, r.InFlight)
	}
	if r := c.reports.recounts[report.Incarnation]; r != nil && !slices.ContainsFunc(report.Running, ending) {
		r.answered, r.lastCall = true, report.LastCall
	}
}
