package health

import (
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/fencing"
	"linuxha/internal/view/readiness"
)

// lostWithoutFencing returns the problem of a lost node whose fencing no service needs.
func (f *facts) lostWithoutFencing(m *cluster.Member, n *client.Node) (p problem, applies bool) {
	switch {
	case f.isIdleWitness(m):
		p = problem{severity: warning, text: "the witness " + m.Name + " is lost: no service waits for its fencing"}
	case n.Bypassed:
		p = problem{severity: warning, text: m.Name + " is lost: no service waits for its fencing"}
	case f.Quorate && f.State.Revocations(m.Name) != nil && f.State.HoldsOnlyRevocable(m):
		return problem{text: m.Name + " is lost: unless it returns, " + revocableOn(m) + " fail over without fencing"}, true
	default:
		return p, false
	}
	if !f.State.IsWitness(m) && !f.servesWithSpare() {
		p.severity = critical
	}
	if cluster.MustBoot(m) {
		p.hint = "a volume was revoked from it, so it resets itself, and rejoins after its boot"
		return p, true
	}
	switch p.fix = f.confirmation(m); {
	case p.fix != nil:
		p.hint = "it rejoins by itself when it is back; if it stays down, verify that it is off, and run: " + p.fix.Command
	case f.stageOf(m) == suspected:
		p.hint = "unless it returns, it is fenced " + f.fencingBegins(m)
	case f.stageOf(m) == beingFenced:
		p.hint = "it is being fenced; cause: " + m.Reason
	}
	return p, true
}

// mayServeFromOtherCopy reports whether a service on a volume with sealing may run where this node cannot see it.
// The majority takes over before a node without quorum has stopped, and a revoked primary completes writes until
// the promotion of its successor.
func (f *facts) mayServeFromOtherCopy(s *service) bool {
	agreed := f.State.Agreed()
	id := agreed.BlockOf(s.Main)
	if id == "" || !cluster.IsVolume(f.State, id) {
		return false
	}
	lacksPrimary := func(x client.ServiceStatus) bool { return x.ID == agreed.ServiceOf(id).ID && len(x.On) == 0 }
	mayBeOn := func(node string) bool { return !f.State.Member(node).Off() }
	return !f.Current() || slices.ContainsFunc(f.Services, lacksPrimary) && slices.ContainsFunc(f.State.RevokedFrom(id), mayBeOn)
}

func revocableOn(m *cluster.Member) string {
	if slices.ContainsFunc(m.Gates, func(g cluster.Gate) bool { return g.Volume }) {
		return "its services"
	}
	return "its databases"
}

// awaitsNode explains a service that a lost member holds.
func (c *causes) awaitsNode(h *headline, service string, m *cluster.Member) {
	id := c.State.Agreed().BlockOf(c.State.Agreed().ServiceOf(service))
	if slices.ContainsFunc(c.State.Revocations(m.Name), func(x cluster.Command) bool { return x.Gate.Resource == id }) {
		successor := "a replica"
		if cluster.IsVolume(c.State, id) {
			successor = "the other copy"
		}
		h.after, h.detail = " failing over.", m.Name+" is lost: unless it returns, "+successor+" is promoted without fencing"
		return
	}
	c.awaitsFencing(h, m)
	if r := c.State.CheckRevocable(id, m.Name); id != "" && r != nil {
		h.detail += "; promote_after does not apply, because " + r.Text
	}
}

// mayAwaitLost reports whether a start of a service may have to wait for the fencing of a lost node.
func (c *causes) mayAwaitLost(service string) bool {
	agreed := c.State.Agreed()
	return c.lost != nil && !agreed.Stateless(service) && !c.State.BypassesAllLost(agreed.BlockOf(agreed.ServiceOf(service)))
}

func findRevokedServers(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, n *client.Node) []problem {
		return when(n.Revoked != nil && n.State == "online" && f.Quorate, problem{
			resources: n.Revoked, text: fmt.Sprintf("the former server of %s on %s is cut off from the network, and has not stopped yet", readiness.List(n.Revoked), m.Name),
			hint: "it becomes a replica once it has stopped; if this lasts, check the disks of " + m.Name + ", or reboot it",
		})
	})
}

func findMissingGates(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		p, why := problem{hint: "fix that cause, or give " + m.Name + " a fence device"}, ""
		for _, g := range m.Gates {
			if g.Problem != "" {
				p.resources, why = append(p.resources, f.GateName(g)), g.Problem
			}
		}
		if why == "" {
			return nil
		}
		p.text = fmt.Sprintf("%s cannot load the gate of %s, so a failover from it needs fencing: %s", m.Name, readiness.List(p.resources), why)
		if f.State.Agreed().Fencing && len(fencing.Configured(f.State, m.Name)) > 0 || readiness.CountsOnWatchdog(f.State, m) {
			p.severity, p.hint = warning, ""
		}
		return []problem{p}
	})
}

// orSealing continues a hint to configure fencing, if a database could do without.
func (f *facts) orSealing() string {
	waits := func(id string) bool { return f.State.Agreed().PromoteAfter(id) == cluster.AfterFencing }
	if !slices.ContainsFunc(f.State.Agreed().Replicated(), waits) || !f.State.HasThirdVote() {
		return ""
	}
	return `; a database needs none with this line in its postgres block: promote_after = "sealing"`
}
