package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/suspicion"
)

func findLostNodes(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		if m.State != cluster.NodeLost {
			return nil
		}
		p, lost := problem{fix: f.confirmation(m)}, m.Name+" is lost"
		if m.Reason != "" {
			p.hint = "cause: " + m.Reason
		}
		switch until := f.suspectUntil(m); {
		case !until.IsZero() && f.Quorate:
			return []problem{{text: fmt.Sprintf("%s is suspect (%s): it keeps its services if it returns, and is otherwise fenced %s", m.Name, m.Reason, f.within(until))}}
		case f.State.OpenFencing(m.Name) != nil:
			p.text = lost + " and being fenced"
		case m.WatchdogTimeout > 0 && f.Quorate && f.voters() > 2: // time decides nothing between two
			p.text = fmt.Sprintf("%s: its watchdog resets it within %s of its last contact, and then what it ran is recovered", lost, m.Lease+m.WatchdogTimeout)
		default:
			p.text, p.hint = lost+": what it runs is unknown", "once you made sure that it is off: ha fence confirm "+m.Name
		}
		return []problem{p}
	})
}

func (f *facts) voters() int {
	all, _ := f.Voters()
	return len(all)
}

// fencingDelay is how long after a suspect's deadline its fencing may still be expected: a new
// leader starts its own wait. Beyond that something else holds it up.
const fencingDelay = 10 * time.Second

// suspectUntil returns when the fencing of a suspect begins at the latest. It is zero if the
// member is no suspect, or if no fencing is to be expected.
func (f *facts) suspectUntil(m *cluster.Member) time.Time {
	s := f.State
	if !f.Member(m.Name).Suspect {
		return time.Time{}
	}
	policy := suspicion.PolicyOf(s)
	until := m.Since.Add(policy.Wait(suspicion.Evidence{Stake: suspicion.StakeOf(s, m.Name), Device: suspicion.LongestWait}) - policy.Dead)
	if f.Time.After(until.Add(fencingDelay)) {
		return time.Time{}
	}
	return until
}

// within words the time that is left until a deadline.
func (f *facts) within(until time.Time) string {
	if left := until.Sub(f.Time).Round(time.Second); left > 0 {
		return "within " + left.String()
	}
	return "shortly"
}

// confirmation returns the fix for a node whose state only an administrator can establish, else nil.
func (f *facts) confirmation(m *cluster.Member) *client.Mend {
	if m.Cut || m.State == cluster.NodeLost && m.WatchdogTimeout == 0 && (f.State.FencingFailed(m) || f.State.OpenFencing(m.Name) == nil) {
		return confirmOff(m.Name)
	}
	return nil
}

func confirmOff(node string) *client.Mend {
	return &client.Mend{Command: "ha fence confirm " + node, Order: "fence-confirm", Node: node}
}

func findSuspectPeer(f *facts) []problem {
	if f.Local.Suspect == "" || f.failedCall() != nil {
		return nil
	}
	hint := "this needs no action unless the fencing fails"
	if down := f.givenUp(); down != nil {
		hint = subject(down, "stays", "stay") + " down until then; if the fencing does not succeed, see 'ha quorum force --help'"
	}
	return []problem{{
		object: f.Local.Suspect, text: fmt.Sprintf("%s is suspect: unless it returns first, %s fences it and continues alone", f.Local.Suspect, f.Node),
		hint: hint,
	}}
}

// failedCall returns the last fencing that this node has attempted without quorum, if it failed.
func (f *facts) failedCall() *cluster.Fencing {
	for i, x := range slices.Backward(f.Local.Calls) {
		m := f.State.Member(x.Target.Node)
		if m != nil && m.Incarnation.Boot == x.Target.Boot && x.Result == cluster.FencingFailed && x.Attempts > 0 && !f.Quorate {
			return &f.Local.Calls[i]
		}
	}
	return nil
}

func findFailedFencings(f *facts) []problem {
	call := f.failedCall()
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		failed := func(x *cluster.Fencing) string { return fmt.Sprintf("fencing %s failed: %s", m.Name, x.Error) }
		if call != nil && call.Target.Node == m.Name {
			return []problem{{text: failed(call), hint: "check the device; if you have made sure that " + m.Name + " is off, run: ha quorum force"}}
		}
		for _, x := range slices.Backward(f.State.Fencings) {
			if x.Result == cluster.FencingFailed && x.Action != cluster.FenceOn && m.State == cluster.NodeLost && m.Incarnation == x.Target && !x.Void {
				return []problem{{text: failed(&x), hint: "check the device, or make sure that it is off, then run: ha fence confirm " + m.Name, fix: f.confirmation(m)}}
			}
		}
		return nil
	})
}

func findCutNodes(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		if !m.Cut || !f.State.Agreed().Fencing {
			return nil
		}
		var held []string
		for _, g := range f.State.Grants {
			if slices.ContainsFunc(g.Holders, func(h cluster.Incarnation) bool { return h.Node == m.Name }) {
				held = append(held, g.Instance)
			}
		}
		return when(len(held) > 0, problem{
			text: fmt.Sprintf("%s was cut off from its storage or network only; it may still run %s, which is not recovered", m.Name, strings.Join(held, ", ")),
			hint: fmt.Sprintf("power it off, then run: ha fence confirm %s; for a resource that needs only its storage, set requires = \"unfencing\"", m.Name),
			fix:  confirmOff(m.Name),
		})
	})
}
