package core

import (
	"slices"
	"time"

	"linuxha/internal/core/event"
)

// orderedCall takes a leader's order to call a device.
func (c *Core) orderedCall(m *event.Message) {
	if m.For != c.self || m.Term < c.raft.Term() {
		return
	}
	call := m.Fence.Call
	same := func(h *help) bool { return h.from == m.From && h.call.ID == call.ID && h.call.Order == call.Order }
	i := slices.IndexFunc(c.helping, same)
	answer := event.FenceResult{Call: call}
	answer.Call.Params = nil
	refuse := func(text string) {
		answer.Error = text
		c.send(m.From.Node, event.Message{For: m.From, Fenced: &answer})
	}
	switch {
	case call.Caller != c.self.Node || call.Target.Node == c.self.Node && call.Action != "on" && !call.Asks():
		refuse("a node cannot fence itself")
	case call.Asks() && i < 0:
		c.helping = append(c.helping, &help{call: call, from: m.From, term: m.Term, begun: true})
		c.out.Fences = append(c.out.Fences, call)
	case i >= 0 && c.helping[i].answer != nil:
		c.send(m.From.Node, event.Message{For: m.From, Fenced: c.helping[i].answer}) // the first one may be lost
	case !m.Fence.Go && (i < 0 || !c.helping[i].begun):
		if i < 0 {
			c.helping = append(c.helping, &help{call: call, from: m.From, term: m.Term, ready: c.now.Boot})
		}
		answer.Ready = true
		c.send(m.From.Node, event.Message{For: m.From, Fenced: &answer})
	case i < 0 || c.helping[i].begun:
		// repeated, or of before: nothing is called twice
	case c.helping[i].term != m.Term || c.now.Boot-c.helping[i].ready > 2*c.detector.Times().Dead:
		c.helping[i].answer, c.helping[i].done = &answer, c.now.Boot
		refuse("the permission to call the device came too late")
	default:
		c.helping[i].begun = true
		c.trace("calls %s to %s %s for %s", call.Device, call.Action, call.Target.Node, m.From.Node)
		c.out.Fences = append(c.out.Fences, call)
	}
	// What was said to be ready and never begun, and old answers, are of no use any more.
	c.helping = slices.DeleteFunc(c.helping, func(h *help) bool {
		return !h.begun && c.now.Boot-h.ready > time.Minute || h.answer != nil && c.now.Boot-h.done > keepAnswers
	})
}

// helped tells the leader what became of a call that it ordered.
func (c *Core) helped(e event.FenceCalled) {
	i := slices.IndexFunc(c.helping, func(h *help) bool {
		return h.begun && h.answer == nil && h.call.ID == e.Call.ID && h.call.Order == e.Call.Order && h.call.Device == e.Call.Device && h.call.Action == e.Call.Action
	})
	if i < 0 {
		return
	}
	h := c.helping[i]
	r := event.FenceResult{Call: h.call, OK: e.OK, Error: e.Error, Took: e.Took, Output: e.Output, Actions: e.Actions}
	r.Call.Params = nil
	h.answer, h.done = &r, c.now.Boot
	c.send(h.from.Node, event.Message{For: h.from, Fenced: &r})
}
