package health

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

// DRBDPolicyHint is the remedy for a DRBD resource that lacks the right fencing policy.
const DRBDPolicyHint = "set 'fencing resource-and-stonith' and the handlers, as in the manual's DRBD recipe, and run 'drbdadm adjust' on both nodes"

// waitsForPrimary is false during an upgrade, because the older nodes still fail the mirror over.
func waitsForPrimary(s *cluster.State, mirror cluster.DRBDMirror) bool {
	return s.FormatInUse() >= cluster.FormatDRBDLoss && cluster.WaitsForDRBDPrimary(s, mirror)
}

// drbdRisk returns the DRBD resource that a service needs and that does not fail over by itself, or nil.
func (f *spareFinder) drbdRisk(s *service) *diagnosis {
	for _, mirror := range f.mirrors {
		if !waitsForPrimary(f.State, mirror) {
			continue
		}
		if slices.Contains(f.withNeeds(s), f.State.Agreed().ServiceOf(mirror.Clone)) {
			reason := "DRBD has no fencing policy, so " + mirror.Clone + " does not fail over by itself"
			return &diagnosis{reason: reason, remedy: DRBDPolicyHint}
		}
	}
	return nil
}

func findUnfencedDRBD(f *facts) (out []problem) {
	for _, mirror := range cluster.DRBDMirrors(f.State) {
		var without, weak []string
		for i := range f.State.Members {
			m := &f.State.Members[i]
			if r := cluster.DRBDOn(m, mirror.Resource); r.NoPolicy {
				without = append(without, m.Name)
			} else if r.KeepsWriting {
				weak = append(weak, m.Name)
			}
		}
		p := problem{
			object: mirror.Clone, resource: mirror.Resource, resources: f.State.Config.Dependents()(mirror.Resource),
			hint: DRBDPolicyHint,
		}
		switch {
		case waitsForPrimary(f.State, mirror):
			p.text = fmt.Sprintf("DRBD has no fencing policy for %s on %s, so it does not fail over by itself", mirror.Clone, readiness.List(without))
		case without != nil:
			if mirror.AcceptsLoss {
				p.severity = warning
			}
			p.text = fmt.Sprintf("DRBD has no fencing policy for %s on %s, so a failover can lose confirmed writes", mirror.Clone, readiness.List(without))
		case weak != nil:
			p.severity = warning
			p.text = fmt.Sprintf("DRBD's fencing policy for %s on %s is resource-only, so a primary that is partitioned confirms writes that a failover loses",
				mirror.Clone, readiness.List(weak))
		default:
			continue
		}
		out = append(out, p)
	}
	return out
}

func findBrokenDRBDHandlers(f *facts) (out []problem) {
	for _, mirror := range cluster.DRBDMirrors(f.State) {
		for i := range f.State.Members {
			m := &f.State.Members[i]
			why := cluster.DRBDOn(m, mirror.Resource).HandlerFault
			out = append(out, when(why != "" && m.State == cluster.NodeOnline, problem{
				object: mirror.Clone + " on " + m.Name, resource: mirror.Resource, resources: f.State.Config.Dependents()(mirror.Resource),
				text: fmt.Sprintf("%s could not be promoted on %s without its peer: %s", mirror.Clone, m.Name, why),
				hint: "set up the handler there, and link cibadmin and crmadmin to ha, as in the manual's DRBD recipe",
			})...)
		}
	}
	return out
}

// awaitedDRBDCopy returns the absent node on which alone a clone may be promoted, or "".
func (f *facts) awaitedDRBDCopy(clone string) string {
	for _, l := range cluster.DRBDFencesOf(&f.State.Config, clone) {
		owner := cluster.DRBDFenceOwner(l)
		if m := f.State.Member(owner); m == nil || m.State != cluster.NodeOnline {
			return owner
		}
	}
	return ""
}
