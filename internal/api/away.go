package api

import (
	"fmt"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/status"
)

// away warns of nodes that are off though nobody wanted that, and of what is left undone,
// or unprotected, as long as nodes are off or in standby, whoever wanted it.
func away(s *cluster.State, v *Status, idle []string) (out []Warning) {
	if !v.Quorate || s.Stop != nil { // that is said already, and explains the rest
		return nil
	}
	var places, missing, back []string // of the nodes that could run services
	for i := range s.Members {
		m := &s.Members[i]
		if why := unwantedOff(s, m); why != "" {
			out = append(out, Warning{
				Code: "node-off", Object: m.Name, Severity: "error", Text: fmt.Sprintf("%s is off and has not come back: %s", m.Name, why),
				Hint: "look what is wrong with it, and start it; if it is on, look at its cables; if it is gone for good: ha node remove " + m.Name,
			})
		}
		switch {
		case s.IsWitness(m):
		case m.State != cluster.NodeOnline:
			missing, back = append(missing, m.Name+" is "+status.NodeState(m.State)), append(back, "start "+m.Name)
		case v.Nodes[i].Standby:
			missing, back = append(missing, m.Name+" is in standby"), append(back, "ha node online "+m.Name)
		default:
			places = append(places, m.Name)
		}
	}
	if len(missing) == 0 {
		return out
	}
	w := Warning{Severity: "error", Hint: "to change that: " + strings.Join(back, ", or ")}
	why := strings.Join(missing, ", ")
	switch len(places) {
	case 0:
		w.Code, w.Text = "no-place", "no node may run services: "+why
		return append(out, w)
	case 1:
		w.Code, w.Text = "last-node", fmt.Sprintf("only %s may run services, and nothing takes over if it is lost: %s", places[0], why)
		out = append(out, w)
	}
	if len(idle) > 0 {
		out = append(out, Warning{
			Code: "not-running", Severity: "error", Text: fmt.Sprintf("%s should run and does not, while %s", strings.Join(idle, ", "), why),
			Hint: "to see why: ha explain " + idle[0],
		})
	}
	return out
}

// unwantedOff says why a node is off, "" if it is not or if people wanted it to be. Who has a
// node fenced with a reboot wants it back.
func unwantedOff(s *cluster.State, m *cluster.Member) string {
	if !m.Off() || m.Detached || m.Incarnation.Counter == 0 || m.State == cluster.NodeOffline && m.Reason == cluster.HasLeft { // 0: it has just joined
		return ""
	}
	why := m.Reason
	if why == cluster.StoppedWithAll {
		why = "it was stopped with the others, which have started again"
	}
	for i := range s.Fencings {
		f := &s.Fencings[i]
		switch {
		case m.State != cluster.NodeFenced || f.Target.Node != m.Name || f.Target.Boot != m.Incarnation.Boot || f.Action == cluster.FenceOn:
		case f.Action == cluster.FenceOff && f.Requested != "" && f.Result != cluster.FencingConfirmed: // a confirmation tells of a loss, and wants none
			return ""
		case f.Result == cluster.FencingOK && !m.Cut:
			why = "it was fenced: " + f.Reason
		}
	}
	return why
}
