package api

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/suspicion"
	"linuxha/internal/status"
)

// fencingDelay is how long after a suspect's deadline its fencing may still be expected: a new
// leader starts its own wait. Beyond that something else holds it up.
const fencingDelay = 10 * time.Second

// suspectUntil returns when the fencing of a suspect begins at the latest. It is zero if the
// member is no suspect, or if no fencing is to be expected.
func suspectUntil(s *cluster.State, m *cluster.Member, now time.Time) time.Time {
	if !s.Suspect(m) || !s.Agreed().Fencing || len(fencing.Routes(s, m.Name, cluster.FencingAction(s.Agreed().FenceAction))) == 0 {
		return time.Time{}
	}
	policy := suspicion.PolicyOf(s)
	until := m.Since.Add(policy.Wait(suspicion.Evidence{Stake: suspicion.StakeOf(s, m.Name), Device: suspicion.LongestWait}) - policy.Dead)
	if now.After(until.Add(fencingDelay)) {
		return time.Time{}
	}
	return until
}

// suspectText says what happens next to a suspect.
func suspectText(m *cluster.Member, until, now time.Time) string {
	return fmt.Sprintf("%s is suspect (%s): it keeps its services if it returns, and is otherwise fenced %s", m.Name, m.Reason, within(until, now))
}

// within words the time that is left until a deadline.
func within(until, now time.Time) string {
	if left := until.Sub(now).Round(time.Second); left > 0 {
		return "within " + left.String()
	}
	return "shortly"
}

// impairments are the faults of nodes that are up, as the answering node sees them. They need no
// commit, so they show even when they prevent one.
func impairments(view *status.View) (out []Warning) {
	s, l := view.State, view.Local
	out = diskWarnings(view)
	for _, p := range l.Peers {
		if p.Blocked && s.Member(p.Node) != nil {
			out = append(out, Warning{
				Code: "tcp-blocked", Object: p.Node, Severity: "error", Text: fmt.Sprintf("%s is unreachable from %s: %s", p.Node, l.Node, p.Reason),
				Hint: "allow the cluster's port for TCP as well as UDP in the firewalls of both nodes, and check the MTU between them",
			})
		}
	}
	for i := range s.Members {
		if m := &s.Members[i]; m.State == cluster.NodeOnline && m.Attribute(cluster.AvoidAttribute) != "" {
			out = append(out, Warning{
				Code: "node-avoided", Object: m.Name, Severity: "warning",
				Text: fmt.Sprintf("%s gets no services while another node can run them: %s", m.Name, m.Attribute(cluster.AvoidAttribute)),
				Hint: "this ends by itself when the disk works again, or an hour after the first of the fencings; 'ha resource move' overrides it",
			})
		}
	}
	if l.Isolated {
		out = append(out, Warning{
			Code: "isolated", Object: l.Node, Severity: "error",
			Text: l.Node + " does not reach the clients' network (no carrier, or the gateway does not answer), so it lets its peer fence first",
			Hint: "check the cable and the switch port of " + l.Node,
		})
	}
	failed := failedCalls(s, l)
	if l.Suspect != "" && len(failed) == 0 {
		out = append(out, Warning{
			Code: "peer-suspect", Object: l.Suspect, Severity: "error",
			Text: fmt.Sprintf("%s is suspect: unless it returns first, %s fences it and continues alone", l.Suspect, l.Node),
			Hint: "this needs no action unless the fencing fails",
		})
	}
	return append(out, failed...)
}

// failedCalls reports that a node without quorum has tried to fence another one, and could not.
func failedCalls(s *cluster.State, l *event.Local) []Warning {
	for _, f := range slices.Backward(l.Calls) {
		m := s.Member(f.Target.Node)
		if m != nil && m.Incarnation.Boot == f.Target.Boot && f.Result == cluster.FencingFailed && f.Attempts > 0 && !l.Quorate {
			return []Warning{{
				Code: "fencing-failed", Object: f.Target.Node, Severity: "error", Text: fmt.Sprintf("fencing %s failed: %s", f.Target.Node, f.Error),
				Hint: "check the device; if you have made sure that " + f.Target.Node + " is off, run: ha quorum force",
			}}
		}
	}
	return nil
}
