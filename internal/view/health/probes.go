package health

import (
	"fmt"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/portprobe"
)

func ifIntended(e *cluster.Endpoint) string {
	if e.HealthPort {
		return "; if the nodes are meant to have no access, set meta = { peer_probes = false }"
	}
	return fmt.Sprintf("; if the nodes are meant to have no access, run 'ha resource cleanup %s'", cluster.ConfiguredID(e.ID))
}

// probedEndpoints returns none without quorum, when the reports are no longer renewed.
func (f *facts) probedEndpoints() []*cluster.Endpoint {
	if !f.active() {
		return nil
	}
	return f.State.Agreed().Endpoints()
}

func findUnreachableAddresses(f *facts) (out []problem) {
	for _, e := range f.probedEndpoints() {
		if r := f.closedEverywhere(e); r != nil {
			name := cluster.ServiceName(f.State, e.Served.ID)
			out = append(out, problem{
				object: e.Served.ID, resource: e.Served.Parts[0],
				text: fmt.Sprintf("%s is unreachable on every node that runs it: %s", name, r.Text),
				hint: "check their firewalls, and the addresses that it listens on" + portprobe.QueryAdvice(*r) + ifIntended(e),
			})
		}
		if r := portprobe.Address(f.State, e.ID); r.Verdict == portprobe.Closed {
			holder := portprobe.Holder(f.State, e).Name
			out = append(out, problem{
				object: e.ID, resource: e.ID, text: fmt.Sprintf("%s is unreachable on %s: %s", e.ID, holder, r.Text),
				hint: fmt.Sprintf("check the firewall of %s, that the service listens on %v, and that the network delivers that address to %[1]s", holder, e.Address) + portprobe.QueryAdvice(r) + ifIntended(e),
			})
		}
	}
	return out
}

// closedEverywhere returns a result if clients use an endpoint at the nodes' own addresses, and reach none of
// them. Otherwise it returns nil.
func (f *facts) closedEverywhere(e *cluster.Endpoint) (closed *portprobe.Result) {
	if !portprobe.IsUsedDirectly(e) {
		return nil
	}
	for _, node := range f.Service(e.Served.ID).On {
		r := portprobe.At(f.State, e, f.State.Member(node))
		if r.Verdict != portprobe.Closed {
			return nil
		}
		closed = &r
	}
	return closed
}

// findUnreachablePorts leaves out the nodes that are not to run the service, and a holder that findUnreachableAddresses reports.
func findUnreachablePorts(f *facts) (out []problem) {
	s, seen := f.State, map[string]bool{}
	for _, e := range f.probedEndpoints() {
		out = append(out, f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
			r, object := portprobe.At(s, e, m), e.Served.ID+" on "+m.Name
			if r.Verdict != portprobe.Closed || seen[object] || s.Vacates(m.Name, e.Served.Parts[0]) ||
				portprobe.Holder(s, e) == m && portprobe.Address(s, e.ID).Verdict == portprobe.Closed {
				return nil
			}
			seen[object] = true
			hint := "check the firewall of " + m.Name + ", and the addresses that the service listens on"
			if e.HealthPort {
				hint = "load balancers need this health_port: check the firewall of " + m.Name
			}
			return []problem{{
				object: object, resource: e.Served.Parts[0], text: fmt.Sprintf("clients may not reach %s: %s", object, r.Text),
				hint: hint + portprobe.QueryAdvice(r) + ifIntended(e),
			}}
		})...)
	}
	return out
}
