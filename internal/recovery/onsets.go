package recovery

import (
	"cmp"
	"time"

	"linuxha/internal/cluster"
)

// unrelatedAfter is how long one instance has to work while another fails for that failure to be
// the other node's own. Such a node must not hold up the recovery of the rest.
const unrelatedAfter = time.Minute

// Onsets are the times at which a node first saw each failing instance fail.
type Onsets map[instance]time.Time

type instance struct{ resource, node string }

// Next returns the onsets in a newer state. It does not change o, which may be nil.
func (o Onsets) Next(s *cluster.State, now time.Time) Onsets {
	next := Onsets{}
	for i := range s.Members {
		m := &s.Members[i]
		for _, a := range m.Attributes {
			if id, is := (&cluster.AttributeChange{Name: a.Name}).OfFinding(); is && s.Finding(m, id).Withdrawn() {
				next[instance{id, m.Name}] = o.of(id, m.Name, now)
			}
		}
	}
	return next
}

func (o Onsets) of(resource, node string, now time.Time) time.Time {
	return cmp.Or(o[instance{resource, node}], now)
}

// alike reports whether the failure on another node may have the same cause as that on this one.
func (o Onsets) alike(resource, other, node string, now time.Time) bool {
	return o.of(resource, node, now).Sub(o.of(resource, other, now)) < unrelatedAfter
}
