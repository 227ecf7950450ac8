package health

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// eachClaim collects the problems in the nodes' reports about the commands of virtual IPs. Without
// quorum, only this node's own report is current.
func (f *facts) eachClaim(find func(id, node string, r cluster.ClaimReport) problem) (out []problem) {
	for i := range f.State.Members {
		m := &f.State.Members[i]
		if m.Name != f.Node && (!f.Current() || m.State != cluster.NodeOnline) {
			continue
		}
		for _, id := range m.WithClaims() {
			if p := find(id, m.Name, m.Claim(id)); p.text != "" {
				p.object, p.resource = id+" on "+m.Name, id
				out = append(out, p)
			}
		}
	}
	return out
}

func seeJournal(node string) string { return "see 'journalctl -u ha' on " + node }

func findFailedClaims(f *facts) []problem {
	return f.eachClaim(func(id, node string, r cluster.ClaimReport) (p problem) {
		switch {
		case r.Failure == "":
		case !r.Holds:
			p.severity, p.text = warning, fmt.Sprintf("%s could not claim %s: %s", node, id, r.Failure)
			p.hint = fmt.Sprintf("%s; after a repair, run 'ha resource cleanup %s'", seeJournal(node), id)
		default:
			p.text = fmt.Sprintf("%s cannot claim %s: %s", node, id, r.Failure)
			p.hint = "it keeps trying; " + seeJournal(node)
		}
		return p
	})
}

// undelivered returns the virtual IPs that are down although they run. A claim under way is a warning.
func (f *facts) undelivered() (out []problem) {
	for _, id := range f.State.Agreed().ClaimedAddresses() {
		if p := f.Primitive(id); p == nil || !p.Up() || f.Undelivered(id) == "" {
			continue
		}
		p := problem{object: id, resource: id, text: f.Undelivered(id), hint: "its claim command has not succeeded yet"}
		if !slices.ContainsFunc(f.Service(id).On, func(node string) bool { return f.State.Member(node).Claim(id).Failure != "" }) {
			p.severity = warning
		}
		out = append(out, p)
	}
	return out
}

func findFailedVerifies(f *facts) []problem {
	return f.eachClaim(func(id, node string, r cluster.ClaimReport) (p problem) {
		if r.Unverified != "" && r.Failure == "" {
			p.text = fmt.Sprintf("%s cannot tell where %s is delivered, so its next claim may fail: %s", node, id, r.Unverified)
			p.hint = "check its access to the provider; " + seeJournal(node)
		}
		return p
	})
}

func findFailedNotifies(f *facts) []problem {
	return f.eachClaim(func(id, node string, r cluster.ClaimReport) (p problem) {
		if r.Notify.Text == "" {
			return p
		}
		p.text = fmt.Sprintf("a notify command of %s has failed on %s: %s", id, node, r.Notify.Text)
		p.hint = fmt.Sprintf("it is not repeated: fix it, run it there if it is still needed, and then 'ha resource cleanup %s'", id)
		if r.Notify.AsMaster && slices.Contains(f.Holders(id), node) {
			p.severity = critical
		}
		return p
	})
}

func findFailedRoutes(f *facts) []problem {
	return f.eachClaim(func(id, node string, r cluster.ClaimReport) (p problem) {
		switch {
		case r.RouteFailure == "":
		case slices.Contains(f.Holders(id), node):
			p.text = fmt.Sprintf("%s holds %s, but %s", node, id, r.RouteFailure)
			p.hint = "it keeps trying; correct the parameter routes, or the network of " + node
		default:
			p.severity, p.text = warning, fmt.Sprintf("%s has given up %s, because it %s", node, id, r.RouteFailure)
			p.hint = fmt.Sprintf("check the network of %s and the parameter routes; when both are right, run 'ha resource cleanup %s'", node, id)
		}
		return p
	})
}
