package cluster

import (
	"cmp"
	"slices"
	"strconv"
)

// FailedSpare is a node on which the start of a service's primitive has failed without banning the
// node, as one does that never passes its health checks. The cluster tries there again as a last
// resort, but no forecast or guard may count on that.
type FailedSpare struct {
	Resource, Node string
	Holders        []string // the nodes that run it now

	instance string // by its name in histories
	failed   int64  // when, in Unix time
}

// FailedSpares returns those of the primitives that run elsewhere.
func (s *State) FailedSpares() []FailedSpare {
	return slices.DeleteFunc(s.failedSpares(), func(x FailedSpare) bool { return len(x.Holders) == 0 })
}

// failedSpares goes by the fail counts, since a node's finding and history do not outlast a restart
// of its daemon.
func (s *State) failedSpares() (spares []FailedSpare) {
	for i := range s.Members {
		m := &s.Members[i]
		for c := range m.FailCounts() {
			if c.Operation != "start" || c.Value == "0" || c.Value == Infinity {
				continue
			}
			r := s.Config.FindResource(ConfiguredID(c.Instance))
			if r == nil || s.Agreed().ServiceOf(r.ID) == nil {
				continue
			}
			if on := s.ActiveOn(r); !slices.Contains(on, m.Name) {
				failed, _ := strconv.ParseInt(m.Attribute("last-failure-"+c.Instance+"#start_0"), 10, 64)
				spares = append(spares, FailedSpare{r.ID, m.Name, on, c.Instance, failed})
			}
		}
	}
	return spares
}

// earlierUnhealthyStarts returns a ban for each failed spare of a primitive with health checks that
// has none among the recent ones: another attempt there could cost a whole start timeout. The oldest
// failure comes last, so that it is tried first if no other node is left.
func (s *State) earlierUnhealthyStarts(recent []SoftBan) (bans []SoftBan) {
	spares := s.failedSpares()
	slices.SortStableFunc(spares, func(a, b FailedSpare) int { return cmp.Compare(b.failed, a.failed) })
	for _, x := range spares {
		r := s.Config.FindResource(x.Resource)
		agent, _ := s.Config.FenceParams(r)
		banned := func(b SoftBan) bool { return b.Resource == x.instance && b.Node == x.Node }
		// A virtual IP has to follow the health of what it serves.
		if len(s.Config.ChecksOf(r)) > 0 && agent != VirtualIPAgent && !slices.ContainsFunc(recent, banned) && !s.hasRecoveredOn(x) {
			bans = append(bans, SoftBan{Resource: x.instance, Node: x.Node, Cause: BanUnhealthy})
		}
	}
	return bans
}

// hasRecoveredOn reports whether a service last served on that node, and after the failure. It is
// then only stopped for a restart, which should not move it.
func (s *State) hasRecoveredOn(x FailedSpare) bool {
	if r := s.Chronicle.Service(s.Agreed().ServiceOf(x.Resource)); r != nil {
		for _, span := range slices.Backward(r.Spans) {
			if span.State == SpanServing {
				return slices.Contains(span.On, x.Node) && span.From.Unix() >= x.failed
			}
		}
	}
	return false
}
