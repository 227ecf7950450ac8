package health

import (
	"fmt"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// elects reports whether speakers run for a VRRP address that has no known holder. The cluster has
// then done its part, so the address is not reported like a resource that does not start.
func (f *facts) elects(p status.Primitive) bool {
	return len(p.Backups)+len(p.Unfit) > 0 && len(f.Holders(p.ID)) == 0
}

// isVacant reports whether no lost node can be serving a VRRP address. Its last holder is still here, and the
// speakers hear no other.
func (f *facts) isVacant(x *client.ServiceStatus) bool {
	v := f.State.Agreed().ServiceOf(x.ID)
	if !v.VRRP || !f.Current() {
		return false
	}
	facts, listens := f.State.Facts.Service(v), f.elects(*f.Primitive(v.ID))
	isAway := func(node string) bool {
		m := f.State.Member(node)
		if m == nil || node != f.Node && !f.Peer(node).Reachable {
			return true
		}
		// The speakers stop with their nodes, so the word of a holder that shuts down has to do.
		return m.State != cluster.NodeLeaving && (m.State != cluster.NodeOnline || !listens)
	}
	hearsHolder := func(m cluster.Member) bool {
		return f.Names(m.Name, heartbeat.HeardOnMember(v.ID)) || f.Names(m.Name, heartbeat.HeardElsewhere(v.ID))
	}
	lastHolders := facts.On
	if facts.Down() {
		lastHolders = facts.LastOn
	}
	if len(lastHolders) == 0 || slices.ContainsFunc(lastHolders, isAway) {
		return false
	}
	return !slices.ContainsFunc(f.State.Members, hearsHolder)
}

// hasWantedService is false if an address, or the service to which it belongs, was stopped on request.
func (f *facts) hasWantedService(p status.Primitive) bool {
	main := cluster.NamedServiceOf(f.State, p.ID).Main
	return f.Service(p.ID).Wanted && f.Service(main.ID).Wanted
}

func findNoHolder(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		unwatched := slices.ContainsFunc(p.Unheard, func(node string) bool { return f.Member(node).Unwatched })
		if !f.elects(p) || unwatched || p.Presumed != nil || !f.hasWantedService(p) { // heartbeats name the holder in maintenance too
			continue
		}
		x := problem{object: p.ID, resource: p.ID, text: "no node holds " + p.ID}
		if f.Service(p.ID).Unmanaged {
			x.severity = warning
		}
		if p.Unheard != nil {
			x.text = "no reachable node holds " + p.ID
		}
		if p.State == "starting" {
			x.severity, x.text = warning, "the nodes are electing the holder of "+p.ID
		}
		x.hint = fmt.Sprintf("on %s, check the link, the health checks and the service behind the address, and whether another VRRP router holds it", readiness.List(slices.Concat(p.Backups, p.Unfit)))
		// A fit backup takes the address unless it hears the advertisements of a holder.
		isLost := func(m cluster.Member) bool { return m.State == cluster.NodeLost }
		if p.State != "starting" && p.Backups != nil && slices.ContainsFunc(f.State.Members, isLost) {
			x.text = "no reachable node holds " + p.ID
			x.hint = "a lost node may still hold it and serve clients, so test the address; otherwise, " + x.hint
		}
		if served, _ := f.State.Behind(p.ID); served != nil && len(f.Service(served.ID).On) == 0 {
			name := cluster.ServiceName(f.State, served.ID)
			x.hint = "it returns as soon as " + name + " works on a node; after a repair, 'ha resource cleanup " + name + "' retries at once"
		}
		if asking := f.Local.AwaitingForce; asking != nil {
			x.severity, x.hint = warning, readiness.List(asking)+" may hold it: see 'ha status' there"
		}
		out = append(out, x)
	}
	return out
}

func findUnfitSpeakers(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		if len(p.Unfit) == 0 {
			continue
		}
		if nodes := f.WithoutLink(p.ID); len(nodes) > 0 {
			out = append(out, problem{
				object: p.ID, resource: p.ID, text: fmt.Sprintf("%s cannot take over %s, because of an interface", readiness.List(nodes), p.ID),
				hint: "check the tracked ones and those of the sync group too; the daemon's log there has the reason",
			})
		}
	}
	return out
}

func findOutsideHolders(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		if !p.HeldOutside {
			continue
		}
		hint := "the cluster does not check the service there; stop that router to hand the address over"
		if len(p.Backups) == 0 {
			hint = "keep that router running: no node is ready to take over; see 'ha explain " + p.ID + "'"
		}
		out = append(out, problem{object: p.ID, resource: p.ID, text: "a VRRP router outside the cluster holds " + p.ID, hint: hint})
	}
	return out
}

func findSeveralHolders(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		if p.Takeover != cluster.TakeoverVRRP || f.hasJustChangedHands(p.ID) {
			continue
		}
		// During a handover, the heartbeats of the two nodes can overlap although their reports do not.
		deniesIt := func(node string) bool {
			return f.reportsHolding(p.ID, node) && !f.State.Member(node).HoldsAddress(p.ID)
		}
		if holders := slices.DeleteFunc(f.Holders(p.ID), deniesIt); len(holders) > 1 {
			out = append(out, problem{
				object: p.ID, resource: p.ID, text: fmt.Sprintf("%s is held by %s at once", p.ID, readiness.List(holders)),
				hint: "their VRRP advertisements do not reach each other: check the clients' network, and that firewalls pass IP protocol 112",
			})
		}
	}
	return out
}

// hasJustChangedHands reports whether the log may have the new holder of an address before the former one's report.
func (f *facts) hasJustChangedHands(id string) bool {
	facts := f.State.Facts.Service(f.State.Agreed().ServiceOf(id))
	return f.Current() && len(facts.On) > 1 && f.Time.Sub(facts.Since).Abs() < status.StatementLife
}

// reportsHolding reports whether the log would say so if a node held a VRRP address.
func (f *facts) reportsHolding(id, node string) bool {
	hasHadHolder := f.State.Facts.Service(f.State.Agreed().ServiceOf(id)).State != ""
	canCommit := f.Member(node).State == "online" && !f.Peer(node).Disk.Stalled()
	return f.Current() && hasHadHolder && canCommit
}

// needsNoQuorum reports whether there are services that should run, and all of them are stateless.
func (f *facts) needsNoQuorum() bool {
	return slices.ContainsFunc(f.Services, func(x client.ServiceStatus) bool { return x.Wanted }) &&
		!slices.ContainsFunc(f.Services, func(x client.ServiceStatus) bool { return x.Wanted && !x.Stateless })
}

// withoutQuorum is the lack of quorum where that stops no service. One that is down has its own problem.
func (f *facts) withoutQuorum() problem {
	p := problem{severity: critical, hint: f.quorumHint(), causedBy: f.quorumCause(), text: f.Node + " has no quorum: "}
	var here, addresses []string
	for _, x := range f.Services {
		if slices.Contains(x.On, f.Node) && x.State != client.ServiceDown {
			if !slices.Contains(here, x.Name) {
				here = append(here, x.Name)
			}
			if f.State.Agreed().ServiceOf(x.ID).VRRP {
				addresses = append(addresses, x.ID)
			}
		}
	}
	if here != nil {
		p.text = f.Node + " serves " + readiness.List(here) + " without quorum: "
	}
	p.text += "stateless services are still restarted if they fail, but the configuration cannot be changed"
	if _, silent := f.Voters(); addresses != nil && silent != nil {
		p.hint = fmt.Sprintf("if %s running but partitioned, %s may have two holders; %s", subject(silent, "is", "are"), readiness.List(addresses), p.hint)
	}
	return p
}

// downWithoutQuorum reports the stateless resources that are not known to work on any node. A node
// without quorum still runs them, so that is not the cause.
func (f *facts) downWithoutQuorum() (out []problem) {
	if f.Quorate || f.State.Stop != nil || !f.State.Agreed().HasStateless() || f.Member(f.Node) == nil || f.briefLackOfQuorum() != "" {
		return nil
	}
	for _, p := range f.Primitives {
		if !p.Wanted || p.Up() || f.elects(p) || !f.State.Agreed().Stateless(p.ID) {
			continue
		}
		why, hint, startsSoon := "does not run", "see 'journalctl -u ha' on "+f.Node, false
		finding := f.State.Finding(f.State.Member(f.Node), p.ID)
		switch i := slices.IndexFunc(p.On, func(i client.Instance) bool { return i.Node == f.Node }); {
		case f.Member(f.Node).Standby:
			why, hint = "is kept stopped by the standby", "run as root on "+f.Node+": ha node online "+f.Node
		case finding.Withdrawn():
			why, hint = "fails its health check", "check the service's log on "+f.Node+": "+finding.Reason
		case i >= 0 && p.On[i].Failed != "":
			why, hint = "has failed", "check the service's log on "+f.Node
		case f.mayAwaitPeers():
			why, hint = "has not started yet", fmt.Sprintf("after a boot, %s waits up to %v for the other nodes, and then starts it by itself", f.Node, f.bootWait())
			startsSoon = true
		}
		out = append(out, problem{
			object: p.ID, resource: p.ID, text: fmt.Sprintf("%s is down: it %s on %s, and no other node is known to run it", p.ID, why, f.Node), hint: hint,
			cause: &diagnosis{reason: fmt.Sprintf("%s %s on %s", p.ID, why, f.Node), remedy: hint, needsAction: !startsSoon},
		})
	}
	return out
}

// bootWait is how long after a boot a node without quorum leaves its stateless resources to a leader.
func (f *facts) bootWait() time.Duration {
	return max(f.State.Config.Detection.Resolve().StallTime(), f.State.Lease())
}

// mayAwaitPeers reports whether that wait can still be going on.
func (f *facts) mayAwaitPeers() bool {
	neverHadContact := f.Local.Contact < 0 && !f.Local.Restarted
	return neverHadContact && f.Local.Age < f.bootWait()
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
