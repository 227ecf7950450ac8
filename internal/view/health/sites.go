package health

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// A server that still serves some site is not reported as a whole. Each failing check is one
// problem for all nodes, with an object of its own, so that its alert hides no later one.

func siteProblem(p status.Primitive, c client.CheckStatus) problem {
	return problem{object: c.Name + " of " + p.ID, resource: p.ID, site: c.Name}
}

// nodesWith returns the nodes on which a check is in a state, and their first reason.
func nodesWith(c client.CheckStatus, state client.CheckState) (nodes []string, reason string) {
	for _, r := range c.Results {
		if r.State == state {
			nodes, reason = append(nodes, r.Node), cmp.Or(reason, r.Reason)
		}
	}
	return nodes, reason
}

func servesInPart(p status.Primitive, nodes ...string) bool {
	return slices.ContainsFunc(p.On, func(i client.Instance) bool { return i.ServesInPart && slices.Contains(nodes, i.Node) })
}

func (f *facts) failingSites() (out []problem) {
	for _, p := range f.Primitives {
		for _, c := range p.Checks {
			failing, reason := nodesWith(c, client.CheckFailing)
			if !servesInPart(p, failing...) {
				continue
			}
			x, where := siteProblem(p, c), readiness.List(failing)
			x.hint = fmt.Sprintf("%s still serves other pages; check its log on %s", p.ID, where)
			if passing, _ := nodesWith(c, client.CheckPassing); passing != nil {
				x.hint = "it works on " + readiness.List(passing) + "; check the log of " + p.ID + " on " + where
			} else if len(failing) > 1 && len(failing) == len(c.Results) {
				where = "all nodes"
				x.hint = p.ID + " still serves other pages, and a failover cannot help; repair it, or if this is intended, change its check: ha config edit"
			}
			x.siteDown = f.failsWhereTrafficIs(p, c)
			x.text = fmt.Sprintf("%s fails on %s: %s", c.Name, where, reason)
			out = append(out, x)
		}
	}
	return out
}

// failsWhereTrafficIs reports whether a check fails on the holder of one of its service's addresses. If the
// clients are spread over all instances, it has to pass on none. A lost node's result is no evidence.
func (f *facts) failsWhereTrafficIs(p status.Primitive, c client.CheckStatus) bool {
	failing, _ := nodesWith(c, client.CheckFailing)
	for _, ip := range f.State.Config.VirtualIPs() {
		leadsToOneInstance := ip.Balance == "" && f.serviceOf(ip.Serves) == p.Service
		if leadsToOneInstance && slices.ContainsFunc(f.Service(ip.ID).On, func(node string) bool { return slices.Contains(failing, node) }) {
			return true
		}
	}
	unknown, _ := nodesWith(c, client.CheckUnknown)
	return len(failing)+len(unknown) == len(c.Results)
}

func findOverload(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		for _, c := range p.Checks {
			nodes, reason := nodesWith(c, client.CheckOverloaded)
			if nodes == nil {
				continue
			}
			x := siteProblem(p, c)
			x.text = fmt.Sprintf("%s is overloaded on %s: %s", c.Name, readiness.List(nodes), reason)
			x.hint = "the failure followed the traffic, so it moves and restarts nothing; add workers or reduce the load; if it is not load: ha resource probe " + p.ID
			out = append(out, x)
		}
	}
	return out
}
