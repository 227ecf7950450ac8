package core

import (
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// asked answers the leader with a report of what runs here.
func (c *Core) asked(m *event.Message) {
	if report, ok := c.report(*m.Ask, m.Term); ok {
		c.send(m.From.Node, event.Message{For: m.From, Report: report})
	}
}

// report says what runs here, once that is known, and what others may count on: the
// watchdog and the length of the lease, which hang on the configuration.
func (c *Core) report(ask event.Ask, term uint64) (*event.NodeReport, bool) {
	if len(c.state.Members) == 0 || !c.watchdogKnown() {
		return nil, false
	}
	report, ok := c.executor.Report(ask, term)
	if !ok {
		return nil, false
	}
	c.guard.told = true
	return &event.NodeReport{
		Report: *report, Before: ask.Before, Version: c.options.Version, Format: c.options.Format, Links: c.options.Links,
		WatchdogTimeout: c.guard.declared, Lease: c.announceLease(), Orders: c.executor.Orders(), Untold: c.executor.Untold(c.now),
	}, true
}

// reportLapses has the short faults of this node logged, once it takes part again.
func (c *Core) reportLapses() {
	if !c.online() || !c.quorate() || !c.lease.everHeld {
		return
	}
	for _, text := range c.lapses.Take() {
		e := &cluster.Event{Kind: "node", Node: c.self.Node, Severity: "warning", Text: c.self.Node + ": " + text}
		c.requested(event.Requested{Request: event.Request{Commands: []cluster.Command{{Event: e}}}})
	}
}
