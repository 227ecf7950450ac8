package health

import (
	"fmt"

	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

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
			hint: "set 'fencing resource-and-stonith' and the handlers, as in the manual's DRBD recipe, and run 'drbdadm adjust' on both nodes",
		}
		switch {
		case without != nil:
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

// awaitedDRBDCopy returns the constraint that lets a clone be promoted only on an absent node, and that node.
func (f *facts) awaitedDRBDCopy(clone string) (constraint, node string) {
	for _, l := range f.State.Config.Locations {
		owner := cluster.DRBDFenceOwner(l)
		if !cluster.IsDRBDFence(l) || l.Resource != clone || owner == "" {
			continue
		}
		if m := f.State.Member(owner); m == nil || m.State != cluster.NodeOnline {
			return l.ID, owner
		}
	}
	return "", ""
}
