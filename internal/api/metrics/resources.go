package metrics

import (
	"math"
	"slices"
	"strconv"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

func (s *scrape) resources() {
	var (
		info     = s.gauge("ha_resource_info", "The agent of a resource, and the group and clone that it is in.", "resource", "agent", "group", "clone")
		up       = s.gauge("ha_resource_up", "Whether an instance of a resource works; of a promotable one, a promoted instance; of a database, a primary that takes commits; of a virtual IP, one that is not reported as unserved.", "resource")
		wanted   = s.gauge("ha_resource_wanted", "Whether the cluster is to keep a resource running.", "resource")
		managed  = s.gauge("ha_resource_managed", "Whether the cluster may start and stop a resource.", "resource")
		state    = s.gauge("ha_resource_state", "1 where a resource is active; role is started, promoted, unpromoted, stopping, failed or unknown.", "resource", "node", "role")
		failures = s.gauge("ha_resource_failures", "The fail count of a resource on a node, if it has one; +Inf bars it from there.", "resource", "node")
		pinned   = s.gauge("ha_resource_moved", "1 while a resource stays where it was moved by hand.", "resource", "node")
	)
	for _, x := range s.view.Primitives {
		for node, count := range x.FailCounts {
			failures(score(count), x.ID, node)
		}
		if x.Configured.Agent.IsFence() {
			continue
		}
		info(1, x.ID, x.Agent, x.Group, x.Clone)
		if !s.view.Behind { // queries trust every node with quorum
			up(truth(x.Serves()), x.ID)
		}
		wanted(truth(x.Wanted), x.ID)
		managed(truth(x.Managed), x.ID)
		for _, i := range x.On {
			switch {
			case i.Unknown:
				state(1, x.ID, i.Node, "unknown")
			case i.Failed != "":
				state(1, x.ID, i.Node, "failed")
			case i.Stopping:
				state(1, x.ID, i.Node, "stopping")
			default:
				state(1, x.ID, i.Node, i.Role)
			}
		}
	}
	for _, m := range s.status.Moved {
		pinned(1, m.Resource, m.Node)
	}
}

func score(n int) float64 {
	if n >= settings.Infinity || n <= -settings.Infinity {
		return math.Inf(n)
	}
	return float64(n)
}

func (s *scrape) operations() {
	took := s.gauge("ha_operation_duration_seconds", "How long the last recorded run of an operation took. A recurring monitor is recorded when its result changes.", "resource", "node", "operation")
	limit := s.gauge("ha_operation_timeout_seconds", "How long an operation may take. Absent where a systemd unit's own timeouts apply.", "resource", "operation")
	for _, m := range s.state.Members {
		for _, h := range m.History {
			r := s.state.Config.FindResource(cluster.ConfiguredID(h.ID))
			for _, e := range slices.SortedFunc(slices.Values(h.Operations), func(a, b cluster.HistoryEntry) int { return b.CallID - a.CallID }) {
				probe := e.Operation == "monitor" && e.IntervalMS == 0
				if ms, err := strconv.ParseFloat(e.ExecTime, 64); err == nil && r != nil && !probe {
					took(ms/1000, r.ID, m.Name, e.Operation)
					if timeout, byUnit := s.options.Timeout(r, e.Operation); !byUnit {
						limit(timeout.Seconds(), r.ID, e.Operation)
					}
				}
			}
		}
	}
}
