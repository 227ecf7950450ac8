package read

import (
	"slices"

	"linuxha/internal/scheduler/model"
)

// applyStartBans keeps primitives from starting where they are banned. What runs there stays.
func (rn *Input) applyStartBans() {
	if len(rn.Status.StartBans) == 0 {
		return
	}
	instances := map[string][]*model.Resource{}
	for _, r := range rn.All {
		instances[r.ConfiguredID()] = append(instances[r.ConfiguredID()], r)
	}
	for _, ban := range rn.Status.StartBans {
		n := rn.Node(ban.Node)
		if n == nil || slices.ContainsFunc(instances[ban.Resource], func(r *model.Resource) bool { return runsOn(r, n) }) {
			continue
		}
		for _, r := range instances[ban.Resource] {
			rn.Ban(r, n, -model.Infinity, ban.Cause)
		}
	}
}
