package placement

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// This file keeps the recovery of one application from harming another that must run on the same node.

// futileMoveBans keeps a primitive that is down from returning to a node that it has already tried, if
// a working application would have to move with it. It is retried beside that application instead.
func futileMoveBans(s *cluster.State, now time.Time) (bans []cluster.StartBan) {
	crashing := crashingPrimitives(s)
	for i := range s.Members {
		m := &s.Members[i]
		for _, id := range triedOn(s, m, crashing, now) {
			if neighbour := workingNeighbour(s, id, m); neighbour != "" {
				bans = append(bans, cluster.StartBan{Resource: id, Node: m.Name, Cause: "its last attempt (a retry would move " + neighbour + ")"})
			}
		}
	}
	return bans
}

// triedOn returns the primitives that are down, and have failed to start on m since, or crash after
// they have only just left it.
func triedOn(s *cluster.State, m *cluster.Member, crashing []string, now time.Time) (ids []string) {
	for _, id := range slices.Concat(cluster.FailedStarts(m), crashing) {
		service := s.Facts.Service(s.Agreed().ServiceOf(id))
		justLeft := slices.Contains(crashing, id) && now.Sub(service.Served[m.Name]).Abs() < cluster.FailureBan
		if !service.Serving() && (cluster.FailedInOutage(s, m, id) || justLeft) {
			ids = append(ids, id)
		}
	}
	return ids
}

// crashingPrimitives returns those that start on some node, but have failed there more than once.
func crashingPrimitives(s *cluster.State) (ids []string) {
	for i := range s.Members {
		for c := range s.Members[i].FailCounts() {
			_, cannotStart := cluster.FailedStart(&s.Members[i], c.Instance)
			if c.Operation == "monitor" && settings.ScoreOr(c.Value, 0) > 1 && !cannotStart {
				ids = append(ids, c.Instance)
			}
		}
	}
	return ids
}

// workingNeighbour returns an application that would move only for a start of id on target, or "".
func workingNeighbour(s *cluster.State, id string, target *cluster.Member) string {
	parts := colocatedParts(s, id)
	for i := range s.Members {
		m := &s.Members[i]
		leaves := slices.ContainsFunc(parts, func(part string) bool { return m.MayRun(part) && s.Vacates(m.Name, part) })
		if m == target || m.State != cluster.NodeOnline || leaves || s.Vacates(m.Name, id) || cluster.InstanceOn(s, m, id).Serves() {
			continue
		}
		for _, part := range parts {
			if cluster.InstanceOn(s, m, part).Serves() && isApplication(s, part) && !servesNobody(s, m, part, id) {
				return part
			}
		}
	}
	return ""
}

// servesNobody reports whether part is in the group of id, whose addresses come later and so are down on m.
func servesNobody(s *cluster.State, m *cluster.Member, part, id string) bool {
	v := s.Agreed().ServiceOf(id)
	addresses := slices.DeleteFunc(slices.Clone(v.Parts), func(member string) bool {
		agent, _ := s.Config.ParamsOf(s.Config.FindResource(member))
		return !cluster.IsAddressAgent(agent)
	})
	isUp := func(address string) bool { return cluster.InstanceOn(s, m, address).Serves() }
	return slices.Contains(v.Parts, part) && len(addresses) > 0 && !slices.ContainsFunc(addresses, isUp)
}

// colocatedParts returns the primitives that must run on the same node as id, which is one of them.
func colocatedParts(s *cluster.State, id string) (parts []string) {
	for _, v := range cluster.MovesWith(s, s.Agreed().ServiceOf(id)) {
		parts = append(parts, v.Parts...)
	}
	return parts
}

// isApplication tells a server from a disk or an address by its health check.
func isApplication(s *cluster.State, id string) bool {
	return slices.ContainsFunc(s.Config.ChecksOf(s.Config.FindResource(id)), func(c cluster.Check) bool { return c.Path == "" })
}

// maintenanceBans keeps each pinned mount on its node.
func maintenanceBans(s *cluster.State) (bans []cluster.StartBan) {
	for _, x := range pinnedMounts(s) {
		bans = append(bans, bansElsewhere(s, x.id, x.holder, "the maintenance of "+x.dependent)...)
	}
	return bans
}

// Undrainable returns the primitives that keep running on a node in standby: a pinned mount, and those
// that could start nowhere else without it.
func Undrainable(s *cluster.State) (ids []string) {
	for _, x := range pinnedMounts(s) {
		if s.Standby(x.holder.Name) {
			ids = append(ids, colocatedParts(s, x.id)...)
		}
	}
	return ids
}

// pinnedMount works below a resource that is unmanaged or in maintenance. An unmount would kill that
// resource, and send an administrator's writes to the local disk.
type pinnedMount struct {
	id, dependent string
	holder        *cluster.Member
}

func pinnedMounts(s *cluster.State) (pinned []pinnedMount) {
	var dependentsOf func(id string) []string
	for i := range s.Members {
		m := &s.Members[i]
		for _, mount := range workingMounts(s, m) {
			if dependentsOf == nil { // a cluster without mounts needs no graph
				dependentsOf = s.Config.Dependents()
			}
			pins := func(id string) bool {
				if cluster.IsManaged(s, id) {
					return false
				}
				lastRanHere := slices.Contains(s.Facts.Service(s.Agreed().ServiceOf(id)).LastOn, m.Name)
				return m.MayRun(id) || inMaintenance(s, id) && (lastRanHere || slices.Contains(colocatedParts(s, mount), id))
			}
			dependents := dependentsOf(mount)
			if k := slices.IndexFunc(dependents, pins); k >= 0 {
				pinned = append(pinned, pinnedMount{mount, dependents[k], m})
			}
		}
	}
	return pinned
}

func inMaintenance(s *cluster.State, id string) bool {
	return slices.ContainsFunc(cluster.PathTo(s.Config.Resources, id), func(r *cluster.Resource) bool {
		return s.Config.Has(cluster.Hold{Kind: cluster.HoldMaintenance, Resource: r.ID})
	})
}

// workingMounts returns the exclusive mounts that the cluster manages on m.
func workingMounts(s *cluster.State, m *cluster.Member) (ids []string) {
	if m.State != cluster.NodeOnline || s.Stop != nil {
		return nil
	}
	for i := range m.History {
		h := &m.History[i]
		if cluster.IsMountAgent(h.Agent) && s.Exclusive(h.ID) && cluster.IsManaged(s, h.ID) && cluster.InstanceOn(s, m, h.ID).Serves() {
			ids = append(ids, h.ID)
		}
	}
	return ids
}
