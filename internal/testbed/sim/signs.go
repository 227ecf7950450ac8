package sim

import (
	"slices"
	"time"

	"linuxha/internal/core/event"
)

// look tries the addresses of a host: a daemon answers by its certificate, a kernel
// without one refuses, a host without power says nothing.
func (h *Host) look(at *Host) {
	w := h.w
	e := event.Looked{Node: at.name}
	takes := 3 * time.Second // as long as one waits for who does not answer
	if at.power && !at.unplugged && w.net.reaches(h, at) && at.awake <= w.now {
		takes = w.between(time.Millisecond, 20*time.Millisecond)
		switch d := at.daemon; {
		case d != nil && d.local != nil && d.local.Quorate && d.state != nil && d.state.Member(h.name) == nil:
			e.Sign = event.SignRemoved
		case d != nil && d.local == nil:
			e.Sign = event.SignIdle
		case d != nil && !d.local.Quorate:
			e.Sign, e.Lineage = event.SignIdle, d.local.Lineage
			if d.state != nil && d.state.Member(h.name) == nil {
				e.RemovedIDs = event.RemovedIDs(d.state, h.name)
			}
		case d != nil || at.asks():
			e.Sign = event.SignOurs
		default:
			e.Sign = event.SignRefuses
		}
	}
	w.count("looked for a silent host")
	h.inLife(takes, func() { h.daemonStep(e) })
}

// asks tells whether a host runs a daemon that has no state and wants to be let in.
func (h *Host) asks() bool {
	return h.power && !h.stopped && h.disk.stored.Identity.RaftID == 0 && h.joining == h.boots
}

// asksAll has every daemon that a host reaches hear that it wants to be let in.
func (h *Host) asksAll() {
	e := event.Looked{Node: h.name, Sign: event.SignAsks, Lineage: h.history, Former: h.disk.former, Boot: h.bootID()}
	for _, o := range h.w.hosts {
		if o == h || o.daemon == nil || !h.w.net.reaches(h, o) {
			continue
		}
		o.inLife(h.w.between(time.Millisecond, 20*time.Millisecond), func() { o.daemonStep(e) })
		h.borrow(o.daemon, e)
	}
}

// hasPower is what a fence device says of a host: "on", "off", or "" if it cannot.
func (w *World) hasPower(d *fenceDevice, at *Host) string {
	i := slices.Index(deviceSupplies[:], d.id)
	switch {
	case d.id == devicePort || d.id == deviceStorage:
		return ""
	case i >= 0 && !at.supplies[i] || !at.power:
		return "off"
	}
	return "on"
}
