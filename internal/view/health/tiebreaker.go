package health

import (
	"fmt"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/core/fencing"
	"linuxha/internal/view/readiness"
)

var testTiebreaker = command("ha tiebreaker test")

func (f *facts) tiebreakerIs(state client.TiebreakerState) bool {
	return f.Tiebreaker != nil && f.Tiebreaker.State == state
}

// tiebreakerDecides reports whether the loss of a node would be settled by the tie-breaker.
func (f *facts) tiebreakerDecides() bool { return f.State.Tiebreaker != nil && f.voters() == 2 }

// withoutLease is what a node does with its services when it can neither reach the other node nor
// take the record.
func (f *facts) withoutLease() string {
	if policy := f.State.Agreed().NoQuorum; policy == "freeze" || policy == "ignore" || !f.needsFencing() {
		return "loses quorum"
	}
	return "stops its services"
}

// storeError quotes the last error of this node; that of the other one is not known here.
func (f *facts) storeError() string {
	if f.Tiebreaker.Error == "" {
		return ""
	}
	return f.Node + " reports: " + f.Tiebreaker.Error + "; "
}

func findUnreachableTiebreaker(f *facts) []problem {
	if !f.tiebreakerIs(client.TiebreakerUnreachable) {
		return nil
	}
	failing := f.Tiebreaker.With(client.StoreUnreachable)
	p := problem{text: "the tie-breaker is " + f.Tiebreaker.Summary, hint: f.storeError() + "check the store and the path to it: ha tiebreaker test", fix: testTiebreaker}
	switch {
	case !f.Quorate: // no-quorum has the consequences
	case !f.tiebreakerDecides():
		p.text += ": services keep running, but would not start after a reboot"
		for _, n := range f.Nodes { // forced quorum has not replaced the record yet
			if n.State == "offline" && !n.Reachable && !f.Tiebreaker.Excludes(n.Name) {
				p.text += fmt.Sprintf("; its record may still list %s, which could then boot and run them too, so keep it off", n.Name)
			}
		}
	case len(failing) == 1:
		p.text += fmt.Sprintf(": services keep running, but if the other node or all links fail, %s cannot take over and %s", failing[0], f.withoutLease())
	default:
		p.text += ": services keep running, but if a node or all links fail, no node takes over and each " + f.withoutLease()
	}
	if !f.needsFencing() {
		p.severity = warning
	}
	return []problem{p}
}

func findInvalidTiebreaker(f *facts) []problem {
	if !f.tiebreakerIs(client.TiebreakerInvalid) {
		return nil
	}
	// The other node may read another record: a newer one, or its own by other credentials.
	p := problem{text: f.Node + " cannot take the tie-breaker: " + f.Tiebreaker.Invalid, hint: "a leader with quorum writes a new record; if this lasts, run: ha tiebreaker test", fix: testTiebreaker}
	if f.Tiebreaker.Error != "" {
		p.hint = "check that both nodes use this cluster's own store and credentials: ha tiebreaker test; a record of another cluster or a newer version is never overwritten"
	}
	return []problem{p}
}

func findInactiveTiebreaker(f *facts) []problem {
	if !f.tiebreakerIs(client.TiebreakerInactive) {
		return nil
	}
	p := problem{text: "the tie-breaker is inactive", fix: testTiebreaker}
	unpowered := func(m cluster.Member) bool { return len(fencing.EndingBoot(fencing.Configured(f.State, m.Name))) == 0 }
	switch {
	case !f.needsFencing():
		p.severity = warning
	case f.State.Agreed().Fencing && !slices.ContainsFunc(f.State.Members, unpowered):
		p.severity, p.text = warning, p.text+": the fence devices decide which node continues alone"
	default:
		p.text += ": nothing will be recovered from a lost node"
	}
	if failing := f.Tiebreaker.With(client.StoreUnreachable); failing != nil {
		p.hint = fmt.Sprintf("its store is unusable from %s; %scheck it: ha tiebreaker test", readiness.List(failing), f.storeError())
	} else {
		p.hint = fmt.Sprintf("it is activated when the cluster has quorum and the store works; after a failure, the store must work for %.0fs first", tiebreaker.RecoverAfter.Seconds())
	}
	return []problem{p}
}

func findUnusedTiebreaker(f *facts) []problem {
	return when(f.tiebreakerIs(client.TiebreakerUnused), problem{
		text: "the tie-breaker is not used: " + f.State.Config.TiebreakerUnused(f.State.Members), hint: "remove the tiebreaker block, unless the cluster will have two nodes again, and both will vote",
	})
}

// findDegradedTiebreaker is a problem of a host, because heartbeats do not carry it.
func findDegradedTiebreaker(h *Host) []problem {
	if h.Local == nil || h.Local.Tiebreaker == nil || !h.Local.Tiebreaker.Self.Good || h.Local.Tiebreaker.Degraded == "" {
		return nil
	}
	return []problem{{
		text: fmt.Sprintf("the tie-breaker has lost its redundancy on %s: %s", h.Node, h.Local.Tiebreaker.Degraded),
		hint: "it still works; repair that before anything else fails, then run: ha tiebreaker test", fix: testTiebreaker,
	}}
}

// tiebreakerHint says why a node with an active tie-breaker has no quorum while the other node is
// unreachable, and what restores it. It is "" if the tie-breaker does not explain that.
func (f *facts) tiebreakerHint() string {
	i := slices.IndexFunc(f.Nodes, func(n client.Node) bool { return n.Name != f.Node })
	if f.State.Tiebreaker == nil || len(f.Nodes) > 2 || f.Member(f.Node) == nil {
		return ""
	}
	t := f.Tiebreaker
	if i < 0 {
		if t.State == client.TiebreakerUnreachable {
			return "restore access to the tie-breaker; if that is impossible, see 'ha quorum force --help'"
		}
		return ""
	}
	peer := f.Nodes[i].Name
	bringBack := "repair the links to " + peer + ", or start it if it is off"
	const orForce = "; if it is gone permanently, see 'ha quorum force --help'"
	switch {
	case f.Peer(peer).Heard:
		return ""
	case t.Excludes(f.Node) && t.Invalid == "":
		return fmt.Sprintf("%s took the tie-breaker at %s to continue alone, so it has the newest state: %s%s", peer, t.ListedSince.UTC().Format(time.DateTime)+" UTC", bringBack, orForce)
	case t.Invalid != "":
		return peer + " may have continued alone with a new tie-breaker record: " + bringBack + orForce
	case t.State == client.TiebreakerUnreachable:
		return "restore access to the tie-breaker, or " + bringBack + "; if neither is possible, see 'ha quorum force --help'"
	case f.Member(f.Node).Voter && f.withoutQuorumFor() < f.longestTake():
		return "unless " + peer + " returns first, " + f.Node + " takes the tie-breaker and continues alone; this needs no action"
	}
	return bringBack + orForce
}

// longestTake bounds how long a node waits before it takes the record, which it does last after a
// boot. If it still has no quorum then, something else prevents that.
func (f *facts) longestTake() time.Duration {
	return max(10*time.Second, 10*f.State.Config.Detection.Resolve().DeadTime) + 2*f.State.Lease()
}
