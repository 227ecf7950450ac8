package act

import (
	"linuxha/internal/cluster"
	"linuxha/internal/scheduler/model"
)

// probesAfterRemovals delays the first probes of a resource until the removed resources of the same
// agent have stopped. After a rename both stand for one service: an earlier probe would find it
// running, and the stop would then look like a failure.
func (rn *transition) probesAfterRemovals() {
	if !rn.Status.RemovalsComeFirst {
		return
	}
	stopped := map[cluster.Agent]*model.Action{}
	for _, r := range rn.Resources {
		if !r.Removed || r.IsFence {
			continue
		}
		for _, stop := range r.ActionsOf(model.TaskStop) {
			if stopped[r.Agent] == nil {
				stopped[r.Agent] = rn.GlobalPoint("removed_" + r.ID)
			}
			rn.Relate(stop, stopped[r.Agent], model.RelSeq)
		}
	}
	if len(stopped) == 0 {
		return
	}
	known := map[string]bool{} // any instance of a clone counts
	for _, r := range rn.All {
		if r.Known.Len() > 0 {
			known[cluster.ConfiguredID(r.ID)] = true
		}
	}
	for _, r := range rn.All {
		if point := stopped[r.Agent]; point != nil && !known[cluster.ConfiguredID(r.ID)] {
			for _, probe := range r.ActionsOf(model.TaskMonitor) {
				point.Optional = false
				rn.Relate(point, probe, model.RelSeq)
			}
		}
	}
}
