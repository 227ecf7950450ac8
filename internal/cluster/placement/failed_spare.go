package placement

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// FailedSpare is a node on which the start of a service's primitive has failed without banning the
// node, as one does that never passes its health checks. The cluster tries there again as a last
// resort, but no forecast or guard may count on that.
type FailedSpare struct {
	Resource, Node string
	Holders        []string // the nodes that run it now

	instance string // by its name in histories
	failed   time.Time
}

// FailedSpares returns those of the primitives that run elsewhere.
func FailedSpares(s *cluster.State) []FailedSpare {
	return slices.DeleteFunc(failedSpares(s), func(x FailedSpare) bool { return len(x.Holders) == 0 })
}

// failedSpares goes by the fail counts, since a node's finding and history do not outlast a restart
// of its daemon.
func failedSpares(s *cluster.State) (spares []FailedSpare) {
	for i := range s.Members {
		m := &s.Members[i]
		for c := range m.FailCounts() {
			if c.Operation != "start" || c.Value == "0" || c.Value == cluster.Infinity {
				continue
			}
			r := s.Config.FindResource(cluster.ConfiguredID(c.Instance))
			if r == nil || s.Agreed().ServiceOf(r.ID) == nil {
				continue
			}
			if on := s.ActiveOn(r); !slices.Contains(on, m.Name) {
				spares = append(spares, FailedSpare{r.ID, m.Name, on, c.Instance, m.LastFailure(c.Counter)})
			}
		}
	}
	return spares
}

// failedSpareBans returns a weak ban for each failed spare of a primitive with health checks, newest
// first: another attempt there could cost a whole start timeout.
func failedSpareBans(s *cluster.State) (bans []cluster.SoftBan) {
	spares := slices.DeleteFunc(failedSpares(s), func(x FailedSpare) bool { return !avoids(s, x) })
	if len(spares) == 0 {
		return nil
	}
	slices.SortStableFunc(spares, func(a, b FailedSpare) int { return b.failed.Compare(a.failed) })
	impaired := impairedNodes(s)
	for _, x := range spares {
		// A node where it once failed is better than one where it has a place, but cannot serve.
		if !slices.ContainsFunc(impaired, func(node string) bool { return node != x.Node }) {
			bans = append(bans, cluster.SoftBan{Resource: x.instance, Node: x.Node, Cause: cluster.BanUnhealthy, Weak: true})
		}
	}
	return bans
}

func avoids(s *cluster.State, x FailedSpare) bool {
	r, v := s.Config.FindResource(x.Resource), s.Agreed().ServiceOf(x.Resource)
	if len(s.Config.ChecksOf(r)) == 0 || !s.Agreed().StartFailureFatal || v.Kind == cluster.Clone {
		return false
	}
	served, ever := s.Facts.Service(v).Served[x.Node]
	return !ever || served.Before(x.failed)
}

// impairedNodes returns the nodes that run resources and have a fault that placement does not see:
// they have lost the network of a virtual IP, or an instance of a clone fails its checks.
func impairedNodes(s *cluster.State) (nodes []string) {
	addresses := s.Config.VirtualIPs()
	for i := range s.Members {
		m := &s.Members[i]
		if m.State != cluster.NodeOnline || s.Standby(m.Name) {
			continue
		}
		lost := func(ip cluster.VirtualIP) bool { return s.LostItsClients(m, ip.ID) }
		unhealthy := func(v *cluster.Service) bool {
			return v.Kind == cluster.Clone && slices.ContainsFunc(v.Parts, func(id string) bool { return s.Finding(m, id).State == cluster.CheckFailed })
		}
		if slices.ContainsFunc(addresses, lost) || slices.ContainsFunc(s.Agreed().Services(), unhealthy) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}
