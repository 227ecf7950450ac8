package health

import (
	"fmt"

	"linuxha/internal/cluster"
)

// findFailedRehearsals names no resource, because such a failure puts no service at risk.
func findFailedRehearsals(f *facts) (out []problem) {
	for _, v := range f.Volumes {
		for _, c := range v.Copies {
			if c.Rehearsal == nil || c.Rehearsal.Error == "" || c.Node == v.Primary {
				continue
			}
			name := cluster.ServiceName(f.State, v.ID)
			out = append(out, problem{
				object: v.ID + " on " + c.Node,
				text:   fmt.Sprintf("the rehearsal of %s has failed on %s, so a failover may fail too: %s", name, c.Node, c.Rehearsal.Error),
				hint:   fmt.Sprintf("repair that on %s, and run: ha drill %s --rehearse", c.Node, name),
			})
		}
	}
	return out
}
