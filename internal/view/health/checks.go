package health

import (
	"fmt"
	"maps"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/view/readiness"
)

// eachFinding calls visit for the findings about instances that are active or starting.
func (f *facts) eachFinding(visit func(id, node string, x cluster.Finding)) {
	for _, p := range f.Primitives {
		for _, node := range f.CheckedOn(p) {
			if x := f.State.Finding(f.State.Member(node), p.ID); x.State != "" {
				visit(p.ID, node, x)
			}
		}
	}
}

func findUnhealthy(f *facts) (out []problem) {
	f.eachFinding(func(id, node string, x cluster.Finding) {
		p := problem{object: id, resource: id, hint: "check the service's log on " + node + "; this ends when its checks pass"}
		switch x.State {
		case cluster.CheckFailed:
			if servesInPart(*f.Primitive(id), node) {
				return
			}
			p.text = fmt.Sprintf("%s on %s is unhealthy: %s", id, node, x.Reason)
			if f.isDownInMaintenance(f.Primitive(id)) {
				p.severity = outage
			}
			if why := f.notRestarted(id, node); why != "" {
				p.hint = "it is not restarted: " + why + "; " + p.hint
			}
		case cluster.CheckStarting:
			p.severity, p.text = warning, fmt.Sprintf("%s on %s has started, and waits for its checks to pass: %s", id, node, x.Reason)
		default:
			return
		}
		out = append(out, p)
	})
	return append(out, f.failingSites()...)
}

// notRestarted says why a failed check leaves an instance running, or returns "".
func (f *facts) notRestarted(id, node string) string {
	checks := f.State.Config.ChecksOf(f.State.Config.FindResource(id))
	i := slices.IndexFunc(checks, func(c cluster.Check) bool {
		return c.OnFail == "" && cluster.CheckFinding(f.State, f.State.Member(node), id, cluster.CheckKey(c)).Withdrawn()
	})
	if i < 0 {
		return ""
	}
	return fitness.DecideRecovery(fitness.Situation{
		Failure: fitness.Failure{Resource: id, Check: cluster.CheckKey(checks[i])}, State: f.State, Now: f.Time, Node: node, Quorate: f.Quorate, Unwritable: f.Local.Unwritable, Holders: f.Holders,
		Invalid:  f.State.Member(node).Validation(id).State == cluster.ValidationFailed,
		DiskFull: cluster.DiskIsFull(f.State, f.State.Member(node), id),
	}).Leave
}

func findInvalidConfigurations(f *facts) (out []problem) {
	for _, id := range slices.Sorted(maps.Keys(f.State.Config.Validations())) {
		for i := range f.State.Members {
			m, v := &f.State.Members[i], f.State.Agreed().ServiceOf(id)
			if x := m.Validation(id); x.State == cluster.ValidationFailed && m.State == cluster.NodeOnline && v != nil && !v.Stopped {
				out = append(out, problem{
					object: id, resource: id, text: fmt.Sprintf("%s would not start on %s, because validate fails: %s", id, m.Name, x.Reason),
					hint: "correct its configuration there; 'journalctl -u ha' on " + m.Name + " has the command's output",
				})
			}
		}
	}
	return out
}

func findLostGateways(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) (out []problem) {
		var gateways []string
		for _, x := range m.LostGateways() {
			if m.State == cluster.NodeOnline && !slices.Contains(gateways, x.Value) {
				if gateways = append(gateways, x.Value); x.Value == cluster.NoRoute {
					out = append(out, vanishedRoute(m.Name, "virtual IPs on that network avoid it"))
					continue
				}
				out = append(out, problem{
					text: fmt.Sprintf("%s gets no answer from the gateway %s, although another node did: virtual IPs on that network avoid it", m.Name, x.Value),
					hint: "check the cable, switch port and firewall of " + m.Name,
				})
			}
		}
		return out
	})
}

// findSilentGateways reports what findLostGateways does not: no other node has confirmed the gateway.
func findSilentGateways(h *Host) []problem {
	return when(h.SilentGateways != nil, problem{
		object: h.Node, text: fmt.Sprintf("%s gets no answer from the gateway %s, and knows no node that does", h.Node, readiness.List(h.SilentGateways)),
		hint: "clients behind it may not reach the virtual IPs; check that router",
	})
}
