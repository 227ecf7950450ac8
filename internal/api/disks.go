package api

import (
	"fmt"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
	"linuxha/internal/status"
)

func diskWarnings(view *status.View) (out []Warning) {
	for _, node := range view.StalledDisks() {
		w := Warning{
			Code: "disk-stalled", Object: node, Severity: "warning",
			Text: fmt.Sprintf("the state disk of %s is stalled: a write has been waiting for more than %v", node, event.DiskStall),
			Hint: "check the disk that holds " + stateDirectory + " there; ",
		}
		if view.Peer(node).Disk.Failed {
			w.Severity, w.Text = "error", fmt.Sprintf("the state disk of %s has failed: a write returned an error", node)
			w.Hint += "its daemon restarts to try again, and the node is lost if the disk still fails"
		} else {
			w.Hint += ifStallLasts(view, node)
		}
		out = append(out, w)
	}
	return out
}

// ifStallLasts says what the cluster does about a state disk that stays stalled (SAFETY.md 9).
func ifStallLasts(view *status.View, node string) string {
	s := view.State
	voters, writing := 0, []string(nil)
	for i := range s.Members {
		if m := &s.Members[i]; m.Voter {
			voters++
			if v := view.Peer(m.Name); v.Reachable && !v.Disk.Stalled() {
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
