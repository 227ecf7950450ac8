package readiness

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

// reservation is a DRBD resource without a fencing policy, and the lost node that was its primary.
type reservation struct {
	mirror cluster.DRBDMirror
	node   string
}

// reserveMirrors adds the constraints that the loss of a DRBD primary would place (SAFETY.md#volumes).
func (r *recovery) reserveMirrors() {
	s := r.m.State
	for _, l := range r.lost {
		for _, mirror := range cluster.DRBDMirrorsLostWith(s, l.node) {
			r.config.Locations = append(r.config.Locations, cluster.DRBDFenceFor(mirror, l.node))
			r.reserved = append(r.reserved, reservation{mirror, l.node})
		}
	}
}

// lackOfDRBDPrimary explains a resource that stays down because of such a constraint, or returns nil.
func (r *recovery) lackOfDRBDPrimary(v *cluster.Service) *report.Effect {
	for _, x := range r.reserved {
		mirror := r.m.agreed.ServiceOf(x.mirror.Clone)
		if v == mirror || slices.Contains(cluster.RunsWith(r.m.State, v), mirror) {
			why := fmt.Sprintf("DRBD has no fencing policy, so only %s is sure to have the newest data of %s", x.node, mirror.ID)
			return &report.Effect{Service: v.ID, Outcome: report.Stops, Why: why}
		}
	}
	return nil
}
