package upgrade

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/view/health"
)

// DRBDFencing is the code of a DRBD resource that would stop failing over.
const DRBDFencing = "drbd-fencing"

// firstDRBDReports is the format of version 0.8, before which no node reports DRBD's fencing policy.
const firstDRBDReports = 19

// checkDRBD finds the DRBD resources that versions before 0.9 have failed over, and this one does not.
func (r *Report) checkDRBD(state *cluster.State) {
	const hint = health.DRBDPolicyHint + "; or, to accept lost writes, upgrade anyway and then set failover_with_loss = true in the clone's meta"
	reportsNothing := func(m cluster.Member) bool { return m.Format < firstDRBDReports }
	for _, mirror := range cluster.DRBDMirrors(state) {
		switch {
		case cluster.WaitsForDRBDPrimary(state, mirror):
			r.obstacle(DRBDFencing, hint, "version %s does not fail %s over by itself, because DRBD has no fencing policy for it", r.Version, mirror.Clone)
		case mirror.NeedsPolicy() && slices.ContainsFunc(state.Members, reportsNothing):
			r.note(DRBDFencing, hint, "version %s fails %s over only if DRBD has a fencing policy for it, which is not verified before 0.8: see 'drbdsetup show %s'", r.Version, mirror.Clone, mirror.Name)
		}
	}
}
