package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/suspicion"
	"linuxha/internal/view/readiness"
)

// lossStage is how far the cluster is with a node that may still run services. The problem of the
// node, the cause of a service that waits for it and their fixes all follow from it.
type lossStage int

const (
	suspected       lossStage = iota // it may return before its fencing begins
	beingFenced                      // the first attempt is under way
	returned                         // it is reachable, and a call of its fence device may still be under way
	awaitsWatchdog                   // time alone will settle it
	fencingOverdue                   // from here on, it may take an administrator
	fencingFailed                    // whether or not another attempt is under way
	fencingNotBegun                  // although there is a device for it
	unfenceable
	cutOnly // fenced from storage or network
)

// stageOf is defined for a member that is lost or cut off.
func (f *facts) stageOf(m *cluster.Member) lossStage {
	s := f.State
	open, failed := s.OpenFencing(m.Name) != nil, s.FencingFailed(m)
	switch {
	case m.Cut && open && lastFailedFencing(s, m) == nil && !readiness.Overdue(s, m.Name, f.Time):
		return beingFenced
	case m.Cut:
		return cutOnly
	case f.Quorate && !f.suspectUntil(m).IsZero():
		return suspected
	case open && !failed && f.Quorate && f.isBack(m):
		return returned
	case open && !failed && !(f.Quorate && readiness.Overdue(s, m.Name, f.Time)): // without quorum its end may be unknown
		return beingFenced
	case f.Quorate && readiness.CountsOnWatchdog(s, m):
		return awaitsWatchdog
	case failed:
		return fencingFailed
	case open:
		return fencingOverdue
	case s.Agreed().Fencing && len(fencing.Configured(s, m.Name)) > 0:
		return fencingNotBegun
	}
	return unfenceable
}

// isBack reports whether a lost member is reachable, and may join when its fencing has ended.
func (f *facts) isBack(m *cluster.Member) bool {
	if m.Name == f.Node {
		return false
	}
	p := f.Peer(m.Name)
	return p.Rebooted || f.Member(m.Name).Reachable && f.State.MayBeReadmitted(m)
}

// stageTexts follow the name of the node. The text of a suspect has a deadline.
var stageTexts = map[lossStage]string{
	beingFenced:     " is lost and being fenced",
	returned:        " is reachable again, and cannot join while a call of its fence device may be in progress",
	awaitsWatchdog:  " is lost",
	fencingOverdue:  " is lost, and its fencing is overdue",
	fencingFailed:   " is lost, and every attempt to fence it has failed so far",
	fencingNotBegun: " is lost and not fenced yet",
	unfenceable:     " is lost and cannot be fenced",
	cutOnly:         " was fenced only from its storage or network",
}

func findLostNodes(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, n *client.Node) []problem {
		if m.State != cluster.NodeLost {
			return nil
		}
		if p, applies := f.lostWithoutFencing(m, n); applies {
			return []problem{p}
		}
		stage := f.stageOf(m)
		p := problem{text: m.Name + stageTexts[stage], fix: f.confirmation(m)}
		if m.Reason != "" {
			p.hint = "cause: " + m.Reason
		}
		switch {
		case stage == suspected:
			return []problem{{text: fmt.Sprintf("%s is suspect (%s): it keeps its services if it returns, and is otherwise fenced %s", m.Name, m.Reason, f.fencingBegins(m))}}
		case stage == awaitsWatchdog && f.State.Agreed().HasStateless():
			p.text += fmt.Sprintf(": its stateless services may keep running; any others are stopped, by its watchdog if necessary, and are recovered %s", f.watchdogEnd(m))
		case stage == awaitsWatchdog:
			p.text += fmt.Sprintf(": the wait for its watchdog ends %s, and then any services that it ran are recovered", f.watchdogEnd(m))
		case p.fix != nil:
			p.text, p.hint = p.text+": the state of its services is unknown", "once you have verified that it is off: "+p.fix.Command
			if stage == fencingNotBegun {
				p.hint = "fencing_max_nodes may delay that; to fence it now: ha fence " + m.Name + "; or, " + p.hint
			}
		}
		return []problem{p}
	})
}

// isIdleWitness is false for a node that became a witness before its services had stopped.
func (f *facts) isIdleWitness(m *cluster.Member) bool {
	return f.State.IsWitness(m) && !slices.ContainsFunc(f.State.Grants, func(g cluster.Grant) bool { return g.HeldBy(m.Name) })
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
	until := m.Since.Add(policy.Wait(suspicion.Evidence{Stake: suspicion.FencingStake(s, m.Name), Device: suspicion.LongestWait}) - policy.Dead)
	if f.Time.After(until.Add(fencingDelay)) {
		return time.Time{}
	}
	return until
}

// fencingBegins words when the fencing of a suspect begins.
func (f *facts) fencingBegins(m *cluster.Member) string {
	text := f.within(f.suspectUntil(m))
	if f.limitMayDelay(m) {
		text += ", or later if fencing_max_nodes delays it"
	}
	return text
}

// within words the time that is left until a deadline.
func (f *facts) within(until time.Time) string {
	if left := until.Sub(f.Time).Round(time.Second); left > 0 {
		return "within " + left.String()
	}
	return "shortly"
}

// watchdogEnd words when the wait for the watchdog of a lost member ends.
func (f *facts) watchdogEnd(m *cluster.Member) string {
	since := m.Since
	for _, e := range slices.Backward(f.State.Events) { // A new leader, or its restarted daemon, starts the wait again.
		if e.Kind == "quorum" && e.Node == f.Leader && e.Time.After(since) {
			since = e.Time
		}
	}
	return f.within(since.Add(m.WatchdogWait()))
}

// limitMayDelay reports whether other nodes exhaust fencing_max_nodes, or would if they were fenced first.
func (f *facts) limitMayDelay(m *cluster.Member) bool {
	others := 0
	for i := range f.State.Members {
		if o := &f.State.Members[i]; o.Name != m.Name && (f.State.CountsAsFenced(o) || f.Member(o.Name).Suspect) {
			others++
		}
	}
	return others >= f.State.FenceLimit()
}

// confirmation returns the fix for a lost node whose state only an administrator can establish, else nil.
func (f *facts) confirmation(m *cluster.Member) *client.Mend {
	if f.stageOf(m) >= fencingOverdue {
		return confirmOff(m.Name)
	}
	return nil
}

func confirmOff(node string) *client.Mend {
	return &client.Mend{Command: "ha fence confirm " + node, Order: "fence-confirm", Node: node}
}

func findSuspectPeer(f *facts) []problem {
	if f.Local.Suspect == "" || f.failedCall() != nil || f.JustRestarted() {
		return nil
	}
	peer := f.Local.Suspect
	p := problem{
		object: peer, text: fmt.Sprintf("%s is suspect: unless it returns first, %s fences it and continues alone", peer, f.Node),
		hint: "this needs no action unless the fencing fails",
	}
	if f.Local.Unmet {
		p.text = fmt.Sprintf("%s is suspect: %s has not reached it since the daemon restarted, and fences it only after a wait; if %[1]s is running, it may fence %[2]s first", peer, f.Node)
		p.hint = "check the links and 'ha status' on " + peer
	}
	if down := f.givenUp(); down != nil {
		p.hint = subject(down, "stays", "stay") + " down until then; if the fencing does not succeed, see 'ha quorum force --help'"
	}
	return []problem{p}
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
			return []problem{{text: failed(call), hint: forceAfterFailedFencing(m.Name)}}
		}
		x := lastFailedFencing(f.State, m)
		if stillDue := m.State == cluster.NodeLost || fencing.Escalates(f.State, m); x == nil || !stillDue {
			return nil
		}
		return []problem{{text: failed(x), hint: fmt.Sprintf("check the device; if you have verified that %[1]s is off, run: ha fence confirm %[1]s", m.Name), fix: f.confirmation(m)}}
	})
}

func forceAfterFailedFencing(node string) string {
	return "check the device; if you have verified that " + node + " is off, run: ha quorum force"
}

// lastFailedFencing returns the newest failed fencing of a member's incarnation, or nil.
func lastFailedFencing(s *cluster.State, m *cluster.Member) *cluster.Fencing {
	for i := range slices.Backward(s.Fencings) {
		x := &s.Fencings[i]
		if x.Target == m.Incarnation && x.Result == cluster.FencingFailed && x.Action != cluster.FenceOn && !x.Void {
			return x
		}
	}
	return nil
}

func findCutNodes(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		if !m.Cut || !f.State.Agreed().Fencing || f.stageOf(m) != cutOnly {
			return nil
		}
		var held []string
		for _, g := range f.State.Grants {
			if slices.ContainsFunc(g.Holders, func(h cluster.Incarnation) bool { return h.Node == m.Name }) {
				held = append(held, g.Instance)
			}
		}
		return when(len(held) > 0, problem{
			text: fmt.Sprintf("%s; it may still run %s, which is not recovered", m.Name+stageTexts[cutOnly], strings.Join(held, ", ")),
			hint: fmt.Sprintf("power it off, then run: ha fence confirm %s; for a resource that needs only its storage, set requires = \"unfencing\"", m.Name),
			fix:  confirmOff(m.Name),
		})
	})
}
