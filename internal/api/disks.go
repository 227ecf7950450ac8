package api

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
)

// stalledDisks returns the members whose state disk is stalled or has failed, as the answering node sees them.
func stalledDisks(s *cluster.State, l *event.Local) (nodes []string) {
	for i := range s.Members {
		if m := &s.Members[i]; !m.Off() && viewOf(l, m.Name).Disk.Stalled() {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// viewOf returns how the answering node sees a member. One that it does not watch is taken to be well.
func viewOf(l *event.Local, node string) event.PeerView {
	if node == l.Node {
		return event.PeerView{Reachable: true, Disk: l.Disk}
	}
	if i := slices.IndexFunc(l.Peers, func(p event.PeerView) bool { return p.Node == node }); i >= 0 {
		return l.Peers[i]
	}
	return event.PeerView{Reachable: true}
}

func diskWarnings(s *cluster.State, l *event.Local) (out []Warning) {
	for _, node := range stalledDisks(s, l) {
		w := Warning{
			Code: "disk-stalled", Object: node, Severity: "warning",
			Text: fmt.Sprintf("the state disk of %s is stalled: a write has been waiting for more than %v", node, event.DiskStall),
			Hint: "check the disk that holds " + stateDirectory + " there; ",
		}
		if viewOf(l, node).Disk.Failed {
			w.Severity, w.Text = "error", fmt.Sprintf("the state disk of %s has failed: a write returned an error", node)
			w.Hint += "its daemon restarts to try again, and the node is lost if the disk still fails"
		} else {
			w.Hint += ifStallLasts(s, l, node)
		}
		out = append(out, w)
	}
	return out
}

// ifStallLasts says what the cluster does about a state disk that stays stalled (SAFETY.md 9).
func ifStallLasts(s *cluster.State, l *event.Local, node string) string {
	voters, writing := 0, []string(nil)
	for i := range s.Members {
		if m := &s.Members[i]; m.Voter {
			voters++
			if v := viewOf(l, m.Name); v.Reachable && !v.Disk.Stalled() {
				writing = append(writing, m.Name)
			}
		}
	}
	routes := fencing.EndingBoot(fencing.Routes(s, node, cluster.FencingAction(s.Agreed().FenceAction)))
	switch {
	case 2*len(writing) > voters:
		return "if the stall lasts, the services of " + node + " move to other nodes that can run them"
	case voters == 2 && len(writing) == 1 && s.Member(node).Voter && !s.Standby(writing[0]) && s.Agreed().Fencing && len(routes) > 0:
		return fmt.Sprintf("if the stall lasts, %s fences %s and takes over its services", writing[0], node)
	}
	return "while the stall lasts, the cluster can decide nothing, so no failure is recovered"
}
