package cluster

import "slices"

// WithAttributes returns s as it will be after these changes of transient attributes.
func (s *State) WithAttributes(changes []AttributeChange) *State {
	if len(changes) == 0 {
		return s
	}
	next := *s
	next.Members = slices.Clone(s.Members)
	for _, c := range changes {
		if m := next.Member(c.Node); m != nil {
			m.changeAttribute(&c)
		}
	}
	return &next
}
