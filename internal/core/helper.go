package core

import (
	"slices"
	"time"

	"linuxha/internal/core/event"
)

// orderedCall takes a leader's request to call a fence device. The leader first asks whether this node
// is ready, and gives the permission only after a majority has confirmed its leadership.
func (c *Core) orderedCall(m *event.Message) {
	if !c.isFromPresentLeader(m) {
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
	fencesItself := call.Target.Node == c.self.Node && call.Action != "on" && !call.Asks()
	switch {
	case call.Caller != c.self.Node || fencesItself:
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
		// The permission is a repetition, or was meant for an earlier request. No device is called twice.
	case c.helping[i].term != m.Term || c.now.Boot-c.helping[i].ready > 2*c.detector.Times().Dead:
		c.helping[i].answer, c.helping[i].done = &answer, c.now.Boot
		refuse("the permission to call the device came too late")
	default:
		c.helping[i].begun = true
		c.trace("calls %s to %s %s for %s", call.Device, call.Action, call.Target.Node, m.From.Node)
		c.out.Fences = append(c.out.Fences, call)
	}
	c.helping = slices.DeleteFunc(c.helping, func(h *help) bool {
		wasNeverPermitted := !h.begun && c.now.Boot-h.ready > time.Minute
		answerIsOld := h.answer != nil && c.now.Boot-h.done > keepAnswers
		return wasNeverPermitted || answerIsOld
	})
}

// awaits reports whether this is the call in progress to which a device has answered.
func (h *help) awaits(call *event.FenceCall) bool {
	if !h.begun || h.answer != nil {
		return false
	}
	return h.call.ID == call.ID && h.call.Order == call.Order && h.call.Device == call.Device && h.call.Action == call.Action
}

// helped sends the leader the result of a call that it has requested.
func (c *Core) helped(e event.FenceCalled) {
	i := slices.IndexFunc(c.helping, func(h *help) bool { return h.awaits(&e.Call) })
	if i < 0 {
		return
	}
	h := c.helping[i]
	r := event.FenceResult{Call: h.call, OK: e.OK, Error: e.Error, Took: e.Took, Output: e.Output, Actions: e.Actions}
	r.Call.Params = nil
	h.answer, h.done = &r, c.now.Boot
	c.send(h.from.Node, event.Message{For: h.from, Fenced: &r})
}
