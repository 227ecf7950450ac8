package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

const stateDirectory = "/var/lib/ha"

// splitBrainHint is the one repair of diverged logs, whichever problem reports them.
const splitBrainHint = "split brain: choose the side to keep; on every node of the other one: systemctl stop ha (its services stop with it), empty " +
	stateDirectory + " and /etc/ha, then ha join with a token of the side that you keep (ha token there)"

func findTwoHistories(f *facts) []problem {
	return when(f.Local.Forked != "", problem{text: f.Local.Forked, hint: splitBrainHint})
}

func findRemoved(f *facts) []problem {
	return when(f.Local.Removed != "", problem{
		object: f.Node, text: fmt.Sprintf("%s was removed from the cluster, according to %s", f.Node, f.Local.Removed),
		hint: "to rejoin: systemctl stop ha, empty " + stateDirectory + " and /etc/ha, then ha join with a new token (ha token on a member)",
	})
}

func findNoState(f *facts) []problem {
	explained := slices.ContainsFunc(f.host, func(w client.Warning) bool { return w.Code == NoState })
	return when(len(f.State.Members) == 0 && !explained, problem{
		object: f.Node, checkCode: NoQuorum, text: f.Node + " has not loaded the cluster's state yet, so the state of the services is unknown",
		hint: "if this lasts, check 'journalctl -u ha' here, and run 'ha status' on another node",
	})
}

func findNoQuorum(f *facts) []problem {
	if f.Quorate {
		return nil
	}
	if why := f.briefLackOfQuorum(); why != "" {
		return []problem{{severity: warning, text: f.Node + " has no quorum while " + why, hint: "that stops no service, and needs no action"}}
	}
	if f.needsNoQuorum() {
		return []problem{f.withoutQuorum()}
	}
	text := f.Node + " has no quorum" + f.impendingStop() + ": "
	if down := f.givenUp(); down != nil {
		text += subject(down, "no longer serves", "no longer serve") + " here, and "
	}
	text += "nothing new is started here"
	if f.State.Agreed().HasStateless() {
		text += " except stateless services"
	}
	if !f.AsOf.IsZero() && len(f.Nodes) > 1 {
		text += "; the other nodes are shown as of " + f.AsOf.UTC().Format(time.DateTime) + " UTC"
	}
	return []problem{{text: text, hint: f.quorumHint(), causedBy: f.quorumCause()}}
}

// quorumCause returns the code of the problem that keeps this node from regaining quorum.
func (f *facts) quorumCause() string {
	_, missing := f.Voters()
	switch {
	case f.Local.Forked != "":
		return twoHistories
	case f.failedCall() != nil:
		return failedFencing
	case f.Local.Suspect != "" || len(missing) < 2: // The runbook of NoQuorum is about several dead hosts.
		return nodeLost
	}
	return NoQuorum
}

// briefLackOfQuorum names the routine event that explains the lack of quorum, or returns "". It must not
// hide an outage, which no other problem reports without quorum.
func (f *facts) briefLackOfQuorum() string {
	failed := func(p status.Primitive) bool {
		return p.Wanted && downUnplanned(f.State, p.ID)
	}
	if slices.ContainsFunc(f.Primitives, failed) || f.givenUp() != nil {
		return ""
	}
	if node := f.awaitedRestart(); node != "" {
		return "the daemon of " + node + " restarts"
	}
	if f.changesLeader() {
		return "the voters elect a leader"
	}
	return ""
}

// changesLeader reports whether an election is routine. After a crash it is not, because the voters that
// still count as reachable may have crashed too.
func (f *facts) changesLeader() bool {
	hasVanished := func(m cluster.Member) bool {
		isExpected := m.Voter && m.State == cluster.NodeOnline && m.Name != f.Node
		return isExpected && !f.Peer(m.Name).Heard
	}
	if f.Local.Suspect != "" || slices.ContainsFunc(f.State.Members, hasVanished) {
		return false
	}
	hasFreshLease := f.Local.Contact >= 0 && f.Local.Contact < f.State.Lease()/2
	return hasFreshLease && f.mayRegainQuorum()
}

// mayRegainQuorum reports whether nothing is known to keep this node from following a leader.
func (f *facts) mayRegainQuorum() bool {
	return f.HearsMajority() && f.Local.Forked == "" && len(f.Local.Awaited) == 0
}

// mayYetHearOthers reports whether this daemon is so new that its lack of quorum proves nothing.
func (f *facts) mayYetHearOthers() bool {
	return f.Local.Restarted && f.Local.Contact < 0 && f.Local.Age <= event.UsualRestart
}

// awaitedRestart returns the node whose restarting daemon explains the lack of quorum: this one, or
// another voter if no third one is missing.
func (f *facts) awaitedRestart() (node string) {
	if f.JustRestarted() || f.rejoinsAfterReboot() {
		return f.Node
	}
	for i := range f.Nodes {
		switch n := &f.Nodes[i]; {
		case !n.Voter:
		case status.RestartsAsUsual(n):
			node = n.Name
		case !n.Reachable:
			return ""
		}
	}
	return node
}

// impendingStop announces when this node will stop its services for lack of quorum. One of two voters
// keeps them, unless there is an active tie-breaker that it cannot take.
func (f *facts) impendingStop() string {
	self := f.Member(f.Node)
	left := f.State.Lease() + f.State.Config.QuorumGrace() - f.withoutQuorumFor()
	if self == nil || self.Voter && f.voters() == 2 && (f.State.Tiebreaker == nil || f.CannotTake(f.Node) == "") || f.State.Agreed().NoQuorum != "stop" || left <= 0 ||
		!slices.ContainsFunc(f.Services, func(x client.ServiceStatus) bool {
			return !x.Unmanaged && slices.Contains(x.On, f.Node) && !f.State.Agreed().Stateless(x.ID)
		}) {
		return ""
	}
	return ", and begins to stop its services " + f.within(f.Time.Add(left)) + " unless quorum returns"
}

// withoutQuorumFor is the age of this node's lease. A new daemon counts from its start.
func (f *facts) withoutQuorumFor() time.Duration {
	if f.Local.Contact < 0 {
		return f.Local.Age
	}
	return f.Local.Contact
}

// givenUp returns the services that this node ran when it last had quorum, and that serve here no more.
func (f *facts) givenUp() (names []string) {
	for _, x := range f.Services {
		v := f.State.Agreed().ServiceOf(x.ID)
		servedHere := !v.VRRP && slices.Contains(f.State.Facts.Service(v).On, f.Node)
		servesHere := slices.Contains(x.On, f.Node) && !f.gateIsClosed(x.ID)
		if servedHere && !servesHere && !slices.Contains(names, x.Name) {
			names = append(names, x.Name)
		}
	}
	return names
}

// gateIsClosed reports whether this node has cut the database of a resource off from the network.
func (f *facts) gateIsClosed(id string) bool {
	agreed := f.State.Agreed()
	return slices.Contains(f.Local.ClosedGates, agreed.BlockOf(agreed.ServiceOf(id)))
}

func (f *facts) quorumHint() string {
	all, missing := f.Voters()
	voters := len(all)
	s, self := f.State, f.State.Member(f.Node)
	switch {
	case f.Local.Forked != "":
		return "quorum does not return automatically after a split brain"
	case slices.ContainsFunc(f.host, func(w client.Warning) bool { return w.Code == otherAddress }):
		return "the other nodes cannot reach " + f.Node + " at its former address"
	case f.Local.AwaitingForce != nil:
		return subject(f.Local.AwaitingForce, "has", "have") + " no usable state; " + forceHint(f.Node, readiness.List(f.Local.AwaitingForce))
	case f.isBeingFenced():
		return "the others are fencing it: it rejoins when it has rebooted, or when that fails and it has stopped its services"
	case f.Local.Suspect != "" && f.failedCall() == nil:
		return "quorum returns automatically when " + f.Local.Suspect + " is back or has been fenced"
	case f.Local.AwaitedThird != "" && len(missing) == 1:
		return fmt.Sprintf("bring back %s or %s: this node can fence %[1]s only with the help of %[2]s", missing[0], f.Local.AwaitedThird)
	case f.tiebreakerHint() != "":
		return f.tiebreakerHint()
	case len(missing) == 0 && len(f.Local.Awaited) > 0:
		return f.awaitedHint()
	case len(missing) == 0:
		return "all voters are reachable: quorum should return in a moment"
	}
	if hint := f.thirdWasOffHint(missing); hint != "" {
		return hint
	}
	if self != nil && !self.Voter && voters == 1 || slices.Contains(missing, f.Local.SoleVoter) {
		return "bring back " + cmp.Or(f.Local.SoleVoter, missing[0]) + ": it is the only voter, and may have a newer state than this node, even if it has no power now; if that is impossible, see 'ha quorum force --help'"
	}
	if self != nil && voters == 2 && !s.Agreed().OnlyStateless() && self.Incarnation.Boot != f.Local.Incarnation.Boot {
		return "bring back " + missing[0] + ": it may have continued alone while this node was down, so this node does not fence it; if that is impossible, see 'ha quorum force --help'"
	}
	whom := strings.Join(missing, " or ")
	if needed := cluster.VotesMissing(voters-len(missing), voters); needed > 1 {
		whom = fmt.Sprintf("%d of the voters %s", needed, strings.Join(missing, ", "))
	}
	return "bring back " + whom + "; if that is impossible, see 'ha quorum force --help'"
}

// isBeingFenced reports whether the log shows that the others are fencing this node, or have tried to.
func (f *facts) isBeingFenced() bool {
	self := f.State.Member(f.Node)
	return self != nil && self.State == cluster.NodeLost && (f.State.OpenFencing(self.Name) != nil || f.State.FencingFailed(self))
}

// thirdWasOffHint explains why two of three hosts have no quorum after a blackout, or returns "".
func (f *facts) thirdWasOffHint(missing []string) string {
	s, self := f.State, f.State.Member(f.Node)
	if self == nil || self.Incarnation.Boot == f.Local.Incarnation.Boot || s.VoterCount() != 2 || len(missing) != 1 {
		return ""
	}
	for i := range s.Members {
		m := &s.Members[i]
		back := m == self || f.Peer(m.Name).Heard
		lostItsVote := m.Voted && !m.Voter && s.Config.MayVote(m.Name)
		if back && lostItsVote {
			return fmt.Sprintf("bring back %s: it may have continued alone, and %s has no vote because it was off before the outage; "+
				"if that is impossible, see 'ha quorum force --help'", missing[0], m.Name)
		}
	}
	return ""
}

// forceHint is the remedy on both sides when nodes without state cannot be readmitted.
func forceHint(on, asking string) string {
	return fmt.Sprintf("to readmit %s, leave it running, and run on %s: ha quorum force (changes that only %[1]s knew of are lost)", asking, on)
}

// awaitedHint is for a booted node that lacks no voter, and waits for members that may have continued without it.
func (f *facts) awaitedHint() string {
	var awaited, unconfirmed []string
	for _, a := range f.Local.Awaited {
		awaited = append(awaited, a.Node)
		if a.Sign == event.SignNone && a.Power == "" && !f.Peer(a.Node).Heard {
			unconfirmed = append(unconfirmed, a.Node)
		}
	}
	hint := "it waits for " + readiness.List(awaited) + ", which may have continued while this node was down"
	if unconfirmed != nil {
		hint += "; no fence device confirms that " + subject(unconfirmed, "has", "have") + " no power"
	}
	return hint
}

func findAwaited(f *facts) (out []problem) {
	if f.Quorate {
		return nil
	}
	for _, a := range f.Local.Awaited {
		if (f.needsNoQuorum() || f.State.Tiebreaker != nil) && a.Sign == event.SignNone && a.Power == "" && !a.OtherHistory && !f.Peer(a.Node).Heard {
			continue // no-quorum names the node, and no service waits or the tie-breaker decides
		}
		p := problem{object: a.Node, text: fmt.Sprintf("%s has booted, and waits for other nodes before it makes decisions: %s", f.Node, a.Why)}
		switch {
		case a.OtherHistory:
			p.hint = splitBrainHint
		case f.Peer(a.Node).Ahead:
			p.hint = fmt.Sprintf("%s has the newer state, so check 'ha status' there; if it needs this node's vote, as after a restore from a backup, power this node off and see 'ha quorum force --help' there", a.Node)
		case f.Peer(a.Node).Heard && f.Peer(a.Node).Reachable: // it has a newer log
			p.hint = "check 'ha status' on " + a.Node
		case a.Sign == event.SignRefuses:
			p.hint = "start it there: systemctl start ha"
		case a.Sign == event.SignIdle:
			p.hint = fmt.Sprintf("allow the heartbeats of %s through the firewall, or stop ha there", a.Node)
		case a.Sign == event.SignForeign:
			p.hint = "if that cluster has replaced this one, empty " + stateDirectory + " and /etc/ha here, and let this host join"
		case a.Sign == event.SignNone && a.Power == "on":
			p.hint = fmt.Sprintf("check the cables and switches between the two nodes, and 'ha status' on %s: it may be serving", a.Node)
		case a.Sign == event.SignNone:
			p.hint = fmt.Sprintf("power %s on; if it is gone permanently, see 'ha quorum force --help'", a.Node)
		}
		out = append(out, p)
	}
	return out
}

func findMayBeStale(f *facts) []problem {
	peer := f.Local.Unheard
	return when(f.Quorate && f.State.Member(peer) != nil, problem{
		object: peer,
		text:   fmt.Sprintf("%s has not reached %s since it booted: if quorum was forced on %s while %s was down, the configuration and data here are out of date", f.Node, peer, peer, f.Node),
		hint:   fmt.Sprintf("power %s on; if it is gone permanently: ha node remove %s", peer, peer),
	})
}

func findClusterStop(f *facts) []problem {
	if f.State.Stop == nil {
		return nil
	}
	hint := RestartHint(&f.Status)
	if f.Stop.Waits != "" {
		hint = "still waiting: " + f.Stop.Waits
	}
	return []problem{{text: f.State.Stop.String(), hint: hint}}
}

// RestartHint names the nodes that are needed to start a stopped cluster.
func RestartHint(s *client.Status) string {
	const start = "to start the cluster again, run 'systemctl start ha' on "
	if t := s.Tiebreaker; t != nil && t.Active && len(t.Listed) > 0 {
		return start + strings.Join(t.Listed, " or ") + "; one node is enough if it reaches the tie-breaker"
	}
	var voters []string
	for _, n := range s.Nodes {
		if n.Voter {
			voters = append(voters, n.Name)
		}
	}
	if len(voters) == len(s.Nodes) {
		return start + "a majority of the nodes"
	}
	return start + "a majority of the voters (" + strings.Join(voters, ", ") + ")"
}
