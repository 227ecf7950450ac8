package health

import (
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/readiness"
	"linuxha/internal/status"
)

// elects reports whether speakers run for a VRRP address that has no known holder. The cluster has
// then done its part, so the address is not reported like a resource that does not start.
func elects(p status.Primitive) bool { return !p.Up() && len(p.Backups) > 0 }

func findNoHolder(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		unwatched := slices.ContainsFunc(p.Unheard, func(node string) bool { return f.Member(node).Unwatched })
		if !p.Wanted || !elects(p) || unwatched {
			continue
		}
		x := problem{object: p.ID, resource: p.ID, text: "no node holds " + p.ID}
		if p.Unheard != nil {
			x.text = "no reachable node holds " + p.ID
		}
		if p.State == "starting" {
			x.severity, x.text = warning, "the nodes are electing the holder of "+p.ID
		}
		x.hint = fmt.Sprintf("the speaker on %s is a backup or unfit: check its link, its checks and the service that it serves, and whether another VRRP router holds the address", readiness.List(p.Backups))
		out = append(out, x)
	}
	return out
}

func findSeveralHolders(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		if p.Takeover != cluster.TakeoverVRRP {
			continue
		}
		if holders := f.Holders(p.ID); len(holders) > 1 {
			out = append(out, problem{
				object: p.ID, resource: p.ID, text: fmt.Sprintf("%s is held by %s at once", p.ID, readiness.List(holders)),
				hint: "their VRRP advertisements do not reach each other: check the clients' network, and that firewalls pass IP protocol 112",
			})
		}
	}
	return out
}

// servesWithoutQuorum reports whether all services that should run are stateless, and known to run.
func (f *facts) servesWithoutQuorum() bool {
	agreed := f.State.Agreed()
	return slices.ContainsFunc(f.Services, func(x client.ServiceStatus) bool { return x.Wanted }) &&
		!slices.ContainsFunc(f.Services, func(x client.ServiceStatus) bool { return x.Wanted && (!agreed.Stateless(x.ID) || len(x.On) == 0) })
}

func findAwaitingMembers(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		for _, node := range f.State.AwaitedFor(p.ID) {
			out = append(out, problem{
				object: p.ID, resource: p.ID, text: fmt.Sprintf("%s cannot start anywhere: %s may still run it without quorum, by the earlier configuration", p.ID, node),
				hint: "bring it back, or remove it permanently: ha node remove " + node,
			})
		}
	}
	return out
}
