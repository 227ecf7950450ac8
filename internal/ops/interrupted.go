package ops

import (
	"slices"

	"linuxha/internal/cluster"
)

// interrupted names the services that serve now, and would not after the plan for the state next. If
// the rest of a service goes on, it names the parts that stop.
func (c *Change) interrupted(next *cluster.State, plan *cluster.Plan) []string {
	baseline, err := c.baseline()
	if err != nil { // the order may be the repair
		return nil
	}
	s := c.env.State
	before, after := servingParts(s, baseline), servingParts(s, plan)
	ending := func(v *cluster.Service) []string {
		return slices.DeleteFunc(slices.Clone(v.Parts), func(id string) bool { return after[id] || !before[id] })
	}
	serves := func(v *cluster.Service) bool {
		on, _ := s.Serving(v)
		return len(on) > 0 && !v.Stopped
	}
	var names []string
	for _, n := range cluster.NamedServices(s) {
		if !serves(n.Main) {
			continue
		}
		addresses := slices.DeleteFunc(slices.Clone(n.Addresses), func(v *cluster.Service) bool { return !serves(v) })
		var endingAddresses []string
		for _, v := range addresses {
			if len(ending(v)) > 0 {
				endingAddresses = append(endingAddresses, v.ID)
			}
		}
		// A group serves on without the members at its end that an administrator has stopped.
		main := next.Agreed().ServiceOf(n.Main.ID)
		mainEnds := main.Stopped && len(ending(n.Main)) > 0 || len(ending(main)) > 0
		losesAllAddresses := len(addresses) > 0 && len(endingAddresses) == len(addresses)
		if mainEnds || losesAllAddresses {
			names = append(names, n.Name)
		} else {
			names = slices.Concat(names, ending(n.Main), endingAddresses)
		}
	}
	return names
}

// servingParts returns the primitives that a plan runs in the role in which they serve.
func servingParts(s *cluster.State, plan *cluster.Plan) map[string]bool {
	parts := map[string]bool{}
	for _, p := range plan.Placements {
		if v := s.Agreed().ServiceOf(p.Resource); v != nil && placed(p, v.Promotable) {
			parts[p.Resource] = true
		}
	}
	return parts
}
