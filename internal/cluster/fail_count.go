package cluster

import (
	"iter"
	"slices"
	"strconv"
	"strings"
)

// FailCount is what the attribute fail-count-INSTANCE#OPERATION_INTERVAL says.
type FailCount struct {
	Instance   string // by its name in histories
	Operation  string // "" if the name is incomplete
	IntervalMS int64
	Value      string // a number, or Infinity
}

// FailCounts returns those of a member.
func (m *Member) FailCounts() iter.Seq[FailCount] {
	return func(yield func(FailCount) bool) {
		for _, a := range m.Attributes {
			if c, is := parseFailCount(a); is && !yield(c) {
				return
			}
		}
	}
}

func parseFailCount(a NVPair) (FailCount, bool) {
	name, is := strings.CutPrefix(a.Name, "fail-count-")
	if !is {
		return FailCount{}, false
	}
	instance, operation, _ := strings.Cut(name, "#")
	c := FailCount{Instance: instance, Value: a.Value}
	if i := strings.LastIndexByte(operation, '_'); i >= 0 {
		if interval, err := strconv.ParseInt(operation[i+1:], 10, 64); err == nil {
			c.Operation, c.IntervalMS = operation[:i], interval
		}
	}
	return c, true
}

// FailedSpare is a node on which the start of a service's primitive has failed without banning the
// node, as one does that never passes its health checks. The cluster would try there again, but
// no forecast or guard may count on that.
type FailedSpare struct {
	Resource, Node string
	Holders        []string // the nodes that run it now
}

// FailedSpares returns those of the primitives that run elsewhere. The fail count is the evidence,
// since a node's finding and history do not outlast a restart of its daemon.
func (s *State) FailedSpares() (spares []FailedSpare) {
	for i := range s.Members {
		m := &s.Members[i]
		for c := range m.FailCounts() {
			id := ConfiguredID(c.Instance)
			r := s.Config.FindResource(id)
			if c.Operation != "start" || c.Value == "0" || c.Value == Infinity || r == nil || s.Agreed().ServiceOf(id) == nil {
				continue
			}
			if on := s.ActiveOn(r); len(on) > 0 && !slices.Contains(on, m.Name) {
				spares = append(spares, FailedSpare{id, m.Name, on})
			}
		}
	}
	return spares
}
