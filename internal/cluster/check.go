package cluster

import (
	"slices"
	"time"

	"linuxha/internal/cluster/settings"
)

// Check is a health check, which the daemon runs beside an active resource.
type Check = settings.Check

// ChecksOf returns the checks of a resource, then those of its template.
func (c *Config) ChecksOf(r *Resource) []Check {
	if i := slices.IndexFunc(c.Templates, func(t Resource) bool { return t.ID == r.Template }); i >= 0 {
		return slices.Concat(r.Checks, c.Templates[i].Checks)
	}
	return r.Checks
}

// HasChecks tells whether any resource or template has a check.
func (c *Config) HasChecks() bool { return c.hasCheck(func(Check) bool { return true }) }

func (c *Config) hasCheck(match func(Check) bool) bool {
	return hasCheck(c.Resources, match) || hasCheck(c.Templates, match)
}

func hasCheck(resources []Resource, match func(Check) bool) bool {
	for i := range resources {
		if slices.ContainsFunc(resources[i].Checks, match) || hasCheck(resources[i].Children, match) {
			return true
		}
	}
	return false
}

// NodeChecks are the checks of a resource on one node.
type NodeChecks struct {
	Checks []Check
	Paused bool // by maintenance
}

// ChecksOn returns the checks of a node at the moment now, by resource.
func (s *State) ChecksOn(self Incarnation, now time.Time) map[string]NodeChecks {
	c := &s.Config
	if !c.HasChecks() && len(s.Rollouts) == 0 {
		return nil
	}
	options, checks := c.At(now), map[string]NodeChecks{}
	paused := options.Cluster().Maintenance || s.InMaintenance(self)
	c.EachPath(func(path []*Resource) {
		r := path[len(path)-1]
		own := c.ChecksOf(r)
		if held := s.Rollout(r.ID).heldOn(self.Node); held != nil && held.Checks != nil {
			own = held.Checks
		}
		if len(own) > 0 {
			checks[r.ID] = NodeChecks{own, paused || options.Resource(path).Maintenance}
		}
	})
	return checks
}

// Monitored tells whether a primitive has an enabled recurring monitor.
func (e *Evaluation) Monitored(r *Resource) bool { return e.monitor(r).Interval > 0 }

// Vacates tells whether an administrator wants a primitive to stop on a node. Its start then does
// not wait for its checks, which would hold up the stop.
func (s *State) Vacates(node, id string) bool {
	m, v := s.Member(node), s.Agreed().ServiceOf(id)
	if m == nil || !v.wantsRunning(id) {
		return true
	}
	if m.State == NodeLeaving || s.Stop != nil || s.Standby(node) {
		return true
	}
	leaves := func(x Move) bool {
		if v.Kind == Clone || !s.IsMoving(x, v) || x.Node == node {
			return false
		}
		return x.Node != "" || x.Away == node
	}
	return slices.ContainsFunc(s.Moves, leaves) ||
		slices.ContainsFunc(PathTo(s.Config.Resources, id), func(r *Resource) bool { return s.Config.Bans(r.ID, node) })
}

// MayHaveAwaitedChecks reports whether a slow start may have waited for the end of an outage, such
// as that of a database behind the resource. Its duration then says nothing about the next start.
func (s *State) MayHaveAwaitedChecks(id string, e *HistoryEntry) bool {
	if e.Operation != "start" || e.Took() <= time.Second || s.FormatInUse() < FormatChecks {
		return false
	}
	r := s.Config.FindResource(id)
	return r != nil && slices.ContainsFunc(s.Config.ChecksOf(r), func(c Check) bool { return c.Restarts() }) &&
		slices.ContainsFunc(s.Members, func(m Member) bool {
			h := m.HistoryOf(id)
			return h != nil && slices.ContainsFunc(h.Operations, func(o HistoryEntry) bool { return o.Failed() })
		})
}
