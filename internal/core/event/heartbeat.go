package event

import (
	"slices"
	"time"

	"linuxha/internal/core/heartbeat"
)

// Heartbeat is what the heartbeat thread sends until the next one.
type Heartbeat struct {
	Packet heartbeat.Packet
	Peers  []string // the receivers
	Notes  []Note   // in a large cluster: one for each of Peers
}

// Note is what a heartbeat tells one receiver only.
type Note struct {
	Heard  heartbeat.Heard // how it is heard; zero if it is not, or if all are told of that
	Answer bool
}

// Address makes p, a copy of h.Packet, the one for h.Peers[i].
func (h *Heartbeat) Address(p *heartbeat.Packet, i int) {
	if len(h.Notes) == 0 {
		return
	}
	note := &h.Notes[i]
	p.Heard, p.Answer = h.Packet.Heard, note.Answer
	if note.Heard.Node != "" {
		p.Heard = append(slices.Clip(p.Heard), note.Heard)
	}
}

// HearsAs reports whether two heartbeats name the same nodes as heard and as sought.
func (h *Heartbeat) HearsAs(o *Heartbeat) bool {
	return slices.Equal(h.Packet.Heard, o.Packet.Heard) && slices.Equal(h.Notes, o.Notes) && slices.Equal(h.Packet.Sought, o.Packet.Sought)
}

// Pause is the least time between two rounds of heartbeats that leave at once for their news.
// It grows with the receivers, so that sending never takes a whole processor.
func (h *Heartbeat) Pause() time.Duration {
	return max(10*time.Millisecond, min(time.Duration(len(h.Peers))*time.Millisecond, h.Packet.Interval/2))
}
