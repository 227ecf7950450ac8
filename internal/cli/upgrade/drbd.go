package upgrade

import (
	"linuxha/internal/cluster"
	"linuxha/internal/view/health"
)

// DRBDFencing is the code of a DRBD resource that would stop failing over.
const DRBDFencing = "drbd-fencing"

// checkDRBD finds the DRBD resources that versions before 0.9 have failed over, and this one does not.
func (r *Report) checkDRBD(state *cluster.State) {
	const hint = health.DRBDPolicyHint + "; or, to accept lost writes, upgrade anyway and then set failover_with_loss = true in the clone's meta"
	for _, mirror := range cluster.DRBDMirrors(state) {
		if cluster.WaitsForDRBDPrimary(state, mirror) {
			r.obstacle(DRBDFencing, hint, "version %s does not fail %s over by itself, because DRBD has no fencing policy for it", r.Version, mirror.Clone)
		}
	}
}
