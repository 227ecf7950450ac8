package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/consensus"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/core/suspicion"
)

// pairing is what a node of two voters needs to go on alone: fencing is the vote
// (SAFETY.md 6). Who has booted fences by it, too, whom it has to be sure of (SAFETY.md 7).
type pairing struct {
	// seen is the newest change of voters that the other one has reported applied
	// and synced since this host booted, or that this node made as sole voter.
	seen uint64
	conf uint64 // index of the configuration last looked at
	// held is how long the other one's log was when it first reported conf, while one
	// of the two led: so much may have been committed by the voters of before, without
	// this node. Zero: no such report yet.
	held  position
	unmet bool // held is what an earlier daemon has stored, and this one has not reached the other yet
	sole  bool // it had this node as the only voter

	vote   *fencing.Coordinator
	open   []cluster.Fencing // votes under way, by target
	nextID uint64
	began  time.Duration // of the newest vote, after its priority delay
	reason string        // why its target was not reachable
	why    string        // what keeps this node from voting, as last traced

	surveys  suspicion.Surveys
	hitAt    time.Duration // when a call last ended that may have hit a newer boot than it was meant for
	submitAt time.Duration // before which no records of calls are submitted again

	order *order
	force *forcing
}

// position is the end of a log.
type position struct{ term, index uint64 }

// localFence marks the ids of calls that belong to a vote.
const localFence = uint64(1) << 62

// forcing is a decision to go on as sole voter, until it is on the disk.
type forcing struct {
	reason event.Forced
	out    bool // the transaction is with the disk
}

// other returns the other one of two voters, nil if there are not two.
func (c *Core) other() *cluster.Member {
	if !c.raft.Pair() {
		return nil
	}
	for _, id := range c.raft.Conf().GetVoters() {
		if id == c.identity.RaftID {
			continue
		}
		return c.state.Member(c.nodeOf(id))
	}
	return nil
}

// followVoters notes who is known to have the applied configuration.
func (c *Core) followVoters() {
	p := &c.two
	if at := c.raft.ConfIndex(); at != p.conf {
		made := p.sole && c.raft.Leads()
		p.conf, p.sole, p.held, p.unmet = at, c.soleVoter(), position{}, false
		if kept := c.identity.Pair; kept.Boot == c.self.Boot && kept.Lineage == c.identity.Lineage.ID && kept.Voters <= at && at <= kept.Through {
			p.held, p.unmet = position{kept.Term, kept.Index}, true
		}
		if made {
			p.held = position{c.raft.Term(), at}
		}
	}
	if m := c.other(); p.unmet && m != nil && c.peer(m.Name).Reachable {
		p.unmet = false
	}
	if m := c.other(); m != nil && p.held == (position{}) {
		v := c.peer(m.Name)
		same := v.Packet.Lineage == c.identity.Lineage.ID && v.Packet.RaftID == m.RaftID
		led := v.Packet.Leader != 0 && (v.Packet.Leader == m.RaftID || v.Packet.Leader == c.identity.RaftID)
		if v.Heard && same && led && v.Packet.Voters >= p.conf && c.namesUs(&v.Packet) {
			p.held = position{v.Packet.LastTerm, v.Packet.LastIndex}
		}
	}
	// A log that is as new by Raft's order has all that was committed in the other
	// (Raft paper, 5.4); what is committed after the report needs this node.
	index, term := c.raft.Last()
	newer := term > p.held.term || term == p.held.term && index >= p.held.index
	if p.held == (position{}) || !newer || p.seen == p.conf {
		return
	}
	p.seen = p.conf
	c.keepConfirmation()
}

// keepConfirmation stores what the other voter has confirmed, for the next daemon of this boot. It
// is repeated with each snapshot, whose index that daemon takes for the index of the voters.
func (c *Core) keepConfirmation() {
	p := &c.two
	if !c.raft.Pair() || p.seen != c.raft.ConfIndex() {
		return
	}
	c.identity.Pair = event.PairConfirmed{
		Boot: c.self.Boot, Lineage: c.identity.Lineage.ID, Voters: p.conf, Through: max(p.conf, c.raft.Applied()), Term: p.held.term, Index: p.held.index,
	}
	c.disk.identity = true
}

// namesUs tells whether a packet says that its sender hears this very incarnation:
// one that was under way since before, or is replayed, does not.
func (c *Core) namesUs(p *heartbeat.Packet) bool {
	return slices.ContainsFunc(p.Heard, func(h heartbeat.Heard) bool { return h.Node == c.self.Node && h.Counter == c.self.Counter })
}

// keepPair goes for the vote when the other one of two voters is lost, and for
// certainty when a sole voter has booted.
func (c *Core) keepPair() {
	p := &c.two
	c.followVoters()
	if p.force != nil {
		c.tryForce()
		return
	}
	c.makeSure()
	c.keepSurveys()
	if c.keepOrder(); p.force != nil {
		c.tryForce()
		return
	}
	targets := c.voteTargets()
	c.withdrawVotes(targets)
	for _, end := range c.fences.Ended() {
		// One that was committed while there still was a majority is as good a vote.
		f := c.fencingByID(end.ID)
		if end.Result == cluster.FencingOK && !end.Cut && f != nil && f.Action != cluster.FenceOn && slices.Contains(targets, end.Target) {
			p.began, p.reason = c.now.Mono-max(c.now.Wall.Sub(f.Begun), 0), f.Reason
			c.voted(end, targets)
			return
		}
	}
	for _, t := range targets {
		if f := c.state.OpenFencing(t.Node); f != nil {
			if busy, _ := c.fences.Busy(f.ID); busy {
				continue // its answer may be the vote
			}
		}
		if f := c.state.OpenOn(t.Node); f != nil {
			if busy, _ := c.fences.Busy(f.ID); busy {
				continue // it could switch on again what the vote switches off
			}
		}
		if slices.ContainsFunc(p.open, func(f cluster.Fencing) bool { return f.Target.Node == t.Node }) {
			continue
		}
		// An administrator who forces quorum waits neither for a back-off nor for this node's turn.
		if ordered := p.order != nil && p.order.begun; !ordered {
			if m := c.other(); !p.vote.MayBegin(c.now.Mono, t.Node, c.fenceAction()) || m != nil && c.sure() && !c.hasTurn(m) {
				continue
			}
		}
		p.nextID++
		p.began, p.reason = c.now.Mono+c.state.PriorityDelay(c.self.Node, t.Node), c.peer(t.Node).Reason
		f := cluster.Fencing{ID: localFence | p.nextID, Target: t, Action: c.voteAction(), Reason: p.reason, Caller: c.self.Node, Begun: c.now.Wall}
		p.open = append(p.open, f)
		c.recordIntent(f) // it is synced before the call
		c.trace("goes for the vote: fences %s", t.Node)
	}
	for _, t := range p.vote.Review(c.now.Mono, &cluster.State{Fencings: p.open}, c.voteRoutes, c.pairHeadStart) {
		c.trace("%s", t)
	}
	if c.disk.identity || c.disk.out {
		return
	}
	for _, id := range p.vote.Due(c.now.Mono, onlySelf) {
		if call := p.vote.Call(id); call != nil {
			c.trace("calls %s to %s %s, attempt %d", call.Device, call.Action, call.Target.Node, call.Attempt)
			c.out.Fences = append(c.out.Fences, *call)
		}
	}
	for _, end := range p.vote.Ended() {
		c.voted(end, targets)
	}
}

// withdrawVotes ends the fencings whose target this node may not fence any more. A call that is
// under way is waited for, and cancelled if its target is back.
func (c *Core) withdrawVotes(targets []cluster.Incarnation) {
	p := &c.two
	p.open = slices.DeleteFunc(p.open, func(f cluster.Fencing) bool {
		if slices.Contains(targets, f.Target) {
			return false
		}
		v, why := c.peer(f.Target.Node), "given up"
		if v.Reachable {
			why = "the node is reachable again"
		}
		if busy, _ := p.vote.Busy(f.ID); busy {
			if v.Reachable {
				if call := p.vote.Cancel(f.ID); call != nil {
					c.out.CancelFences = append(c.out.CancelFences, *call)
				}
			}
			return false
		}
		end := p.vote.Outcome(f.ID, why)
		if end.Result != cluster.FencingAbandoned && v.Packet.Boot != f.Target.Boot {
			p.hitAt = c.now.Mono
		}
		c.recordEnd(end)
		return true
	})
}

// voted takes the end of a vote.
func (c *Core) voted(end cluster.FenceEnd, targets []cluster.Incarnation) {
	p := &c.two
	name := end.Target.Node
	p.open = slices.DeleteFunc(p.open, func(f cluster.Fencing) bool { return f.ID == end.ID })
	c.trace("vote: fencing of %s: %s %s", name, end.Result, end.Error)
	counts := end.Result == cluster.FencingOK && c.sure() && (p.order == nil || !p.order.begun) && slices.Contains(targets, end.Target)
	if counts {
		c.forgetRecord(end.ID) // the first entry of the new lineage tells of it
	} else {
		c.recordEnd(end)
	}
	if p.order != nil && p.order.begun {
		c.switchedOff(end)
		return
	}
	if end.Result != cluster.FencingOK {
		p.vote.Failed(c.now.Mono, name, c.fenceAction())
		return
	}
	p.vote.Succeeded(name, c.fenceAction())
	if !c.sure() {
		c.formerFenced(name)
		return
	}
	if !slices.Contains(targets, end.Target) {
		c.trace("%s is off, but the conditions have changed meanwhile: not going on alone", name)
		return
	}
	c.two.force = &forcing{reason: event.Forced{
		Off: []string{name}, Result: cluster.FencingOK, Device: end.Device, Took: c.now.Mono - p.began, Reason: p.reason,
		Error: end.Error, Failed: end.Failed,
	}}
	c.tryForce()
}

// mayFenceAlone tells whether this node is in a state to fence without a majority.
func (c *Core) mayFenceAlone() bool { return !c.leave.asked && !c.frozen() && c.boot.removed == "" }

// voteTargets returns whom this node may fence by itself now.
func (c *Core) voteTargets() []cluster.Incarnation {
	if c.lead.active || c.detector.InDoubt(c.now.Mono) || !c.mayFenceAlone() {
		return nil
	}
	if o := c.two.order; o != nil && o.begun {
		return o.targets
	}
	if !c.sure() {
		return c.formerToFence()
	}
	var targets []cluster.Incarnation
	if m := c.other(); m != nil {
		why := c.mayNotVote(m)
		if why != c.two.why {
			c.two.why = why
			if why != "" && !c.peer(m.Name).Reachable {
				c.trace("cannot go for the vote: %s", why)
			}
		}
		if why == "" {
			targets = append(targets, c.newestOf(m))
		}
	}
	return targets
}

// voteAction is what this node has done to them: who is left out on people's order
// stays off until they switch it on.
func (c *Core) voteAction() cluster.FencingAction {
	if c.two.order != nil {
		return cluster.FenceOff
	}
	return c.fenceAction()
}

// newestOf returns the newest incarnation of m that is known.
func (c *Core) newestOf(m *cluster.Member) cluster.Incarnation {
	if v, ok := c.detector.Peer(c.now.Mono, m.Name); ok && v.Packet.Counter > m.Incarnation.Counter {
		return cluster.Incarnation{Node: m.Name, Counter: v.Packet.Counter, Boot: v.Packet.Boot}
	}
	return m.Incarnation
}

// mayNotVote returns what forbids to fence the other voter and go on alone, ""
// if nothing does (SAFETY.md 6).
func (c *Core) mayNotVote(m *cluster.Member) string {
	v := c.peer(m.Name)
	self := c.state.Member(c.self.Node)
	_, synced := c.raft.Synced()
	switch {
	case c.state.HasStopped():
		return "the whole cluster has stopped"
	case v.Reachable, v.New:
		return fmt.Sprintf("%s is heard", m.Name)
	case v.Heard && v.Packet.Lineage != c.identity.Lineage.ID:
		return fmt.Sprintf("%s is heard, with another history", m.Name)
	case c.restarts(m.Name):
		return fmt.Sprintf("the daemon of %s restarts", m.Name)
	// Only the leader knows that the other one has not applied its own departure either.
	case c.votersChange(m) || c.raft.ConfPending() && !c.raft.Leads():
		return "a change of voters is under way"
	case synced != c.raft.ConfIndex():
		return "this node has not synced the voters"
	case c.two.seen != c.raft.ConfIndex():
		return fmt.Sprintf("%s has not confirmed, since this host booted, who votes", m.Name)
	case self == nil || c.state.LossIsFinal(self):
		return "this node is to be fenced itself"
	case !c.state.Agreed().Fencing:
		return "fencing is switched off"
	case len(c.endingRoutes(m.Name, c.fenceAction())) == 0:
		return fmt.Sprintf("no fence device can cut the power of %s", m.Name)
	}
	return ""
}

// endingRoutes returns the ways of fencing that end a node's boot.
func (c *Core) endingRoutes(name string, action cluster.FencingAction) []fencing.Route {
	return fencing.EndingBoot(fencing.Routes(c.state, name, action))
}

func (c *Core) voteRoutes(f *cluster.Fencing) []fencing.Route {
	return c.endingRoutes(f.Target.Node, f.Action)
}

// onlySelf: nobody else can be asked to call a device for a vote.
func onlySelf(string, fencing.Step) []string { return []string{""} }

// pairHeadStart is the delay before the first call: what the device has, and what
// priority_fencing_delay gives a target that runs what matters more.
func (c *Core) pairHeadStart(f *cluster.Fencing) time.Duration {
	if c.two.order != nil {
		return 0
	}
	routes := c.voteRoutes(f)
	base, extra := fencing.Delay(c.state, routes, f.Target.Node)
	if open := c.state.OpenOn(f.Target.Node); open != nil && open.Device != "" && len(routes) > 0 && !routes[0].Alone() {
		base += c.longestCall(open) // A call under way could switch one supply on again before the next is off.
	}
	return base + c.random.upTo(extra) + c.state.PriorityDelay(c.self.Node, f.Target.Node)
}

// soleVoter tells whether this node alone decides.
func (c *Core) soleVoter() bool {
	conf := c.raft.Conf()
	return len(conf.GetVoters()) == 1 && conf.GetVoters()[0] == c.identity.RaftID && len(conf.GetVotersOutgoing()) == 0
}

// tryForce makes this node the sole voter of a new lineage, in one transaction,
// as soon as the disk is idle.
func (c *Core) tryForce() {
	f := c.two.force
	if f.out || c.disk.out || c.disk.identity || !c.raft.Idle() {
		return
	}
	start, branch, err := c.raft.Alone()
	if err != nil {
		c.trace("%v", err)
		return
	}
	f.out = true
	c.identity.Lineage = cluster.Lineage{
		ID: fmt.Sprintf("%016x%016x", c.random.next(), c.random.next()), Parent: c.identity.Lineage.ID, Branch: branch,
	}
	c.identity.Peers = nil // positions in the former history
	c.identity.Forced = &f.reason
	c.becomeSure("")
	start.ElectionTicks = c.electionTicks()
	c.disk.forced = &start
	c.trace("goes on alone: lineage %s from %d", c.identity.Lineage.ID[:8], branch)
}

// goOn begins the new lineage, once it is on the disk.
func (c *Core) goOn() {
	raft, err := consensus.New(*c.disk.forced)
	c.disk.forced = nil
	if err != nil {
		c.exit(event.Exit{Code: 1, Reason: fmt.Sprintf("go on alone: %v", err)})
		return
	}
	c.raft = raft
	c.lead, c.schedule, c.reports, c.election = leadership{}, scheduling{}, reporting{}, election{}
	c.contact.since, c.contact.had = c.now.Boot, true // the vote counts as contact
	for _, f := range c.two.open {
		c.recordEnd(c.two.vote.Outcome(f.ID, "given up: this node goes on alone"))
	}
	c.two.force, c.two.open, c.contact.round, c.contact.waiting = nil, nil, false, nil
	clear(c.parted) // who is heard is compared with the new lineage
	c.sayParted()
}

// forkCommands are the first of a forced lineage: what the disk knows and the
// log does not yet. Nil if there is nothing to say.
func (c *Core) forkCommands() []cluster.Command {
	if c.state.Lineage.ID == c.identity.Lineage.ID {
		return nil
	}
	lineage := c.identity.Lineage
	commands := []cluster.Command{
		{Fork: &lineage},
		{Voters: &cluster.Voters{IDs: []uint64{c.identity.RaftID}}},
	}
	f := c.identity.Forced
	if f == nil {
		return commands
	}
	reason := cmp.Or(f.Reason, "lost by the other of two voters")
	if f.Result == cluster.FencingConfirmed {
		reason = "quorum was forced"
		commands = append(commands, cluster.Command{Event: &cluster.Event{Kind: "quorum", Severity: "error", Node: c.self.Node,
			Text: fmt.Sprintf("%s forced quorum on %s: %s", f.By, c.self.Node, f.Say())}})
		commands = append(commands, c.doubts(lineage.ID)...)
	}
	for _, name := range f.Off {
		m := c.state.Member(name)
		if m == nil || m.Off() && !m.Detached {
			continue
		}
		if v, ok := c.detector.Peer(c.now.Mono, name); ok {
			commands = append(commands, c.stagesOfLoss(m, cmp.Or(f.Reason, v.Reason), v.Lasted, f.Took)...)
		}
		if c.state.OpenFencing(name) == nil {
			begin := cluster.FenceBegin{Target: m.Incarnation, Action: c.fenceAction(), Reason: reason, Requested: f.By}
			if f.Result != cluster.FencingConfirmed { // else no device was called
				begin.Caller = c.self.Node
			}
			if c.state.FormatInUse() >= cluster.FormatSuspects {
				begin.Begun = c.now.Wall.Add(-f.Took)
			}
			commands = append(commands, cluster.Command{Fence: &begin})
		}
		commands = append(commands, cluster.Command{FenceDone: &cluster.FenceEnd{
			Target: m.Incarnation, Result: f.Result, Device: f.Device, Error: f.Error, Failed: c.storable(f.Failed),
		}})
		if back := c.powerBack(&cluster.Fencing{Target: m.Incarnation, Action: c.fenceAction()}, &cluster.FenceEnd{Result: f.Result, Device: f.Device}); back != nil {
			commands = append(commands, cluster.Command{Fence: back})
		}
		if f.Result != cluster.FencingConfirmed {
			commands = append(commands, cluster.Command{Event: &cluster.Event{Kind: "fencing", Node: name, Cause: m.Incarnation.Cause(), Stage: "fence", Took: f.Took,
				Text: fmt.Sprintf("%s was fenced: that was the vote, %s goes on alone", name, c.self.Node)}})
		}
	}
	return commands
}
