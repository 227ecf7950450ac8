package sim

import (
	"slices"
	"time"

	"linuxha/internal/core/event"
)

// withoutCarrier: the simulated services have no virtual IP, so that takes all links.
func (h *Host) withoutCarrier() bool { return h.unplugged || !slices.Contains(h.noCarrier, false) }

// survey answers how a host stands with the network.
func (h *Host) survey(s *event.Survey) {
	w := h.w
	e := event.Surveyed{NoCarrier: h.withoutCarrier()}
	takes := w.between(time.Millisecond, 10*time.Millisecond)
	if w.shape.Gateway {
		e.Gateway, e.Answered = "gateway", !e.NoCarrier && h.noGateway == 0
	}
	if peer := w.byName[s.Peer]; peer != nil {
		// A pause stops the processes of a host, a suspension its kernel as well.
		e.Stalled = peer.daemon != nil && peer.awake > w.now+s.Limit && peer.resumes <= w.now && w.net.reaches(h, peer)
		parted := w.shape.SplitLAN && !(w.net.reaches(h, peer) && w.net.reaches(peer, h))
		e.Absent = e.Answered && (parted || !peer.power || peer.resumes > w.now || peer.noGateway > 0 || peer.withoutCarrier())
		e.Present = e.Answered && !e.Absent
	}
	if s.Peer != "" || e.Gateway != "" && !e.Answered {
		takes += s.Limit
	}
	h.inLife(takes, func() { h.daemonStep(e) })
}

// loseGateway keeps a host from reaching the gateway for a while.
func (w *World) loseGateway(h *Host, d time.Duration) {
	h.noGateway++
	w.ending(d, func() { h.noGateway-- })
}
