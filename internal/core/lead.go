package core

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/revocation"
)

// leadership is what a node keeps while Raft calls it the leader.
type leadership struct {
	term      uint64        // in which it leads; 0: it does not
	start     uint64        // the index of its first entry
	active    bool          // it reaches a majority, which has confirmed it since any pause
	paused    bool          // it has to be confirmed again
	round     uint64        // of the confirmation that it waits for
	suspended time.Duration // when it was last suspended
	nextTick  time.Duration
	crowdBeat time.Duration // when the satellites of a large cluster last got a tick
	since     time.Duration
	elected   time.Duration // how long the election took; 0: no leader was lost before it

	batch        []cluster.Command  // to be proposed at the end of this turn
	keys         []string           // the keys in pending of those commands
	walked       int                // how many of batch are the transition's
	due          time.Duration      // when batch is proposed at the latest; 0: it has not waited yet
	busy         time.Duration      // in a large cluster: until when the entries so far count as keeping it busy
	last         pending            // the newest proposed entry, until it is applied or that takes too long
	pending      map[string]pending // by key, what was proposed lately
	alarmed      map[string]bool    // the alarms of this term
	told         bool               // the log says that this node leads
	confAt       time.Duration      // when a change of voters was last proposed
	confIndex    uint64             // the configuration that was in force then
	seats        seats
	tiebreakerAt time.Duration     // before then, no change of the tie-breaker is proposed again
	rounds       map[uint64]func() // what waits for a majority's confirmation

	departures map[string]*departure                 // by leaving member
	lostSince  map[cluster.Incarnation]time.Duration // Boot: since when this leader knows of a committed loss
	off        map[cluster.Incarnation]time.Duration // by the clock of a fenced node, the latest time at which it may have sent a heartbeat
	asks       map[cluster.Incarnation]time.Duration // Mono: when a member without state last asked to rejoin
	alone      time.Duration                         // before then, an unmanaged resource keeps a stop of the cluster from beginning
	answers    map[string]uint64                     // by fenced member, the newest incarnation that has answered over TCP
	avoidAt    time.Duration                         // when to review next which nodes are avoided
	disputed   map[string]time.Duration              // by unreachable member, since when another voter still hears it
	handover   time.Duration                         // the last attempt to hand over
	without    *quorumLoss                           // the time without quorum before this term; nil: there was none
	inherited  []uint64                              // the fencings that were open when it began to lead
	fences     uint64                                // the first fencing that has begun since
	orders     []*deviceCall                         // the calls of fence devices that other nodes make
	unable     map[string]bool                       // the fence devices whose last call by this node failed
	limited    time.Duration                         // since when no more nodes may be fenced; 0: they may
	studies    []*study                              // of the fence devices
	studied    uint64                                // the revision of the configuration that studies belong to

	revocations revocation.Timer
}

// pending is a proposal that the leader does not repeat yet.
type pending struct {
	entry uint64        // the ID of the entry that carries it; 0: that is applied, or has failed
	until time.Duration // the end of the pause after that
}

// isPending reports whether the proposal with a key is on its way into the log, or was a moment ago.
func (c *Core) isPending(key string) bool {
	p := c.lead.pending[key]
	return p.entry != 0 || c.now.Mono < p.until
}

// tickInterval is how often a leader ticks Raft. While every replica that is heard
// has all of the log and knows what is committed, there is nothing to resend, and
// a tick would only cost: each is a message to every node, and an answer.
func (c *Core) tickInterval() time.Duration {
	t := c.detector.Times()
	if c.replicated() {
		return t.Dead
	}
	return min(t.Interval, 50*time.Millisecond)
}

// replicated tells whether no replica that is heard waits for anything of this
// leader: entries, the commit index, a snapshot, a hand-over, a confirmation.
func (c *Core) replicated() bool {
	if c.raft.Transferring() || len(c.lead.rounds) > 0 {
		return false
	}
	last, _ := c.raft.Last()
	commit := c.raft.Commit()
	if commit < last {
		return false
	}
	return c.raft.EachReplica(func(id, match uint64, flows bool) bool {
		p := c.peer(c.nodeOf(id))
		if id == c.identity.RaftID || !p.Reachable {
			return true
		}
		return flows && match >= last && p.Packet.Commit >= commit
	})
}

func (c *Core) electionTicks() int {
	d := c.state.Config.Detection.Resolve()
	return int(d.DeadTime/min(d.Interval, 50*time.Millisecond)) + 1
}

// watchLeadership begins, suspends and ends this node's leading.
func (c *Core) watchLeadership() {
	l := &c.lead
	if !c.raft.Leads() {
		if l.term != 0 {
			c.trace("leads no more, term %d", l.term)
			c.lead = leadership{}
			c.schedule = scheduling{}
			c.lease.nextAsk = 0
		}
		return
	}
	if l.term != c.raft.Term() {
		c.assume()
	}
	if c.now.Mono >= l.nextTick {
		c.raft.Tick()
		l.nextTick = c.now.Mono + c.tickInterval()
		c.drain()
	} else {
		l.nextTick = min(l.nextTick, c.now.Mono+c.tickInterval())
	}
	majority := c.mayLead()
	switch {
	case l.active && !majority:
		c.suspend()
		c.trace("no majority is heard: leading is suspended")
	case !l.active && majority && !c.detector.InDoubt(c.now.Mono):
		if !l.paused {
			l.active = true
		} else if l.round == 0 {
			l.round = c.raft.Confirm()
		}
	}
}

// mayLead reports whether the node that Raft calls the leader still reaches a majority. A delay of its
// own may nevertheless keep it from acting for a moment.
func (c *Core) mayLead() bool {
	return c.hearsMajority()
}

// assume begins to lead in a new term. The election counts as a majority's confirmation.
func (c *Core) assume() {
	last, _ := c.raft.Last()
	e := &c.election
	c.lead = leadership{
		term: c.raft.Term(), start: last, since: c.now.Mono,
		pending: map[string]pending{}, alarmed: map[string]bool{}, rounds: map[uint64]func(){},
		disputed: map[string]time.Duration{}, departures: map[string]*departure{},
		lostSince: map[cluster.Incarnation]time.Duration{}, off: map[cluster.Incarnation]time.Duration{},
		asks: map[cluster.Incarnation]time.Duration{}, answers: map[string]uint64{}, unable: map[string]bool{},
		without: c.withoutQuorum(),
	}
	if e.lost.node != "" {
		c.lead.elected = max(c.now.Mono-e.lost.at, 1)
		e.lost = lossOfLeader{}
	}
	c.lease.round, c.lease.waiting, c.lease.served, c.lease.nextAsk = false, nil, map[string]uint64{}, 0
	c.requests.asked = nil
	c.trace("leads, term %d, from %d", c.lead.term, last)
	c.engine.Lead(c.lead.term)
	c.engine.Applied(c.now, c.state)
	c.fences.Lead()
	c.reports = reporting{}
	if c.failover.settled { // another leader may have seen its end
		c.failover = failover{}
	}
	c.schedule = scheduling{dirty: true}
	c.lead.fences = c.state.NextFence
	for i := range c.state.Fencings {
		if f := &c.state.Fencings[i]; f.Open() {
			c.lead.inherited = append(c.lead.inherited, f.ID)
		}
	}
}

// ranLate notes that this daemon was paused or starved of CPU.
func (c *Core) ranLate(now event.Time, late time.Duration) {
	if late >= max(c.detector.Times().Dead, time.Second) {
		c.suspects.Disturb(now.Mono) // the others may have been paused as well
		c.lapses.Paused(now.Mono, late)
	}
	if c.detector.InDoubt(now.Mono) && c.lead.active && late > c.detector.Times().Interval {
		c.suspend()
		c.trace("ran %v late: leading is suspended until a majority confirms it", late)
	}
}

func (c *Core) suspend() {
	l := &c.lead
	l.active, l.paused, l.round, l.suspended = false, true, 0, c.now.Mono
	c.engine.Hold(true)
}

// confirmed takes a majority's confirmation that this node led when it asked.
func (c *Core) confirmed(round uint64) {
	l := &c.lead
	if l.term == 0 || l.term != c.raft.Term() {
		return
	}
	if l.paused && l.round != 0 && round >= l.round {
		l.active, l.paused, l.round = true, false, 0
		c.trace("leads again")
		c.engine.Hold(false)
		if c.now.Mono-l.suspended >= c.detector.Times().Dead {
			// For lack of quorum, nodes may have stopped the resources on which the next steps depend.
			c.engine.Abort(c.now, "leading was suspended")
			c.takeEngine()
			c.schedule.dirty, c.schedule.urgent = true, true
			c.beginRecounts()
		}
	}
	for _, r := range slices.Sorted(maps.Keys(l.rounds)) {
		if r <= round {
			then := l.rounds[r]
			delete(l.rounds, r)
			then()
		}
	}
	if len(c.raft.Conf().GetVoters()) > 1 && c.replicated() {
		l.nextTick = c.now.Mono + c.tickInterval() // the question has told every replica what a tick would
	}
}

// confirmThen calls a function once a majority has confirmed, after this moment, that this node leads.
// It is never called if the leadership ends first.
func (c *Core) confirmThen(then func()) {
	c.lead.rounds[c.raft.Confirm()] = then
}

// settled reports whether this node leads, and has applied an entry of its own term. Its state then has
// all that earlier leaders have committed.
func (c *Core) settled() bool { return c.lead.active && c.raft.Applied() >= c.lead.start }

// doLead is one turn of the leader's duties.
func (c *Core) doLead() {
	if c.writesLast() {
		c.transferToAny()
	}
	if c.raft.Applied()+1 < c.lead.start {
		return // former leaders' entries first
	}
	if commands := c.forkCommands(); commands != nil {
		c.want("fork", commands...)
		c.flush()
		return
	}
	if c.state.HasStopped() {
		c.leadAgain()
		c.flush()
		return
	}
	c.reviewMembers()
	if c.shouldHandOver() {
		c.transferToAny()
	}
	if c.settled() {
		if !c.lead.told {
			c.lead.told = true
			c.tellQuorum(fmt.Sprintf("%s leads (term %d)", c.self.Node, c.lead.term), c.lead.without)
		}
		c.leadStop()
		c.reviewTiebreaker()
		c.reviewVoters()
		c.reviewFormat()
		if c.hasDiverged() {
			c.alarm("histories/"+c.partedWhy, "", c.partedWhy)
		}
		c.reviewAvoided()
		c.reviewReclassified()
		c.reviewDoubts()
		c.leadRevocations()
		c.leadFencing()
		c.leadTransition()
		c.leadRequests()
	}
	c.flush()
}

// reviewFormat takes a newer format into use when every member knows it.
func (c *Core) reviewFormat() {
	inUse, known := c.state.FormatInUse(), min(c.state.FormatKnown(), c.options.Format)
	if known <= inUse {
		return
	}
	change := &cluster.FormatChange{Format: known}
	if inUse >= cluster.FormatFacts || known < cluster.FormatFacts {
		c.want("format", cluster.Command{Format: change})
		return
	}
	// The facts are those of the applied state, so no other entry may come between.
	if last, _ := c.raft.Last(); last == c.state.Index && !c.raft.HasOutput() && !c.raft.Transferring() {
		change.Facts = &c.state.Facts
		if _, err := c.propose([]cluster.Command{{Format: change}}, false); err != nil {
			c.trace("propose: %v", err)
		}
	}
}

// shouldHandOver tells whether another node had better lead.
func (c *Core) shouldHandOver() bool {
	if len(c.raft.Conf().GetVoters()) < 2 || !c.settled() {
		return false
	}
	m := c.state.Member(c.self.Node)
	switch {
	case c.leave.asked:
		return c.state.Stop == nil && !c.allLeave()
	case m == nil:
		return false
	case c.state.LossIsFinal(m): // Another node has to fence this one.
		return true
	case m.Off() && c.state.OpenFencing(m.Name) != nil: // it cannot join before another leader ends that
		return c.nodeCanLead(nil)
	case c.state.IsWitness(m), !c.state.Config.MayVote(m.Name): // it leads only until a regular voter can
		return c.nodeCanLead(nil)
	case c.state.Standby(c.self.Node): // a drained leader makes way
		return c.nodeCanLead(c.state.Standby)
	}
	return false
}

// nodeCanLead reports whether a regular online node could take over. excluded, if not nil, rules nodes out.
func (c *Core) nodeCanLead(excluded func(name string) bool) bool {
	for _, id := range c.raft.Conf().GetVoters() {
		m := c.state.Member(c.nodeOf(id))
		if m == nil || m.State != cluster.NodeOnline {
			continue
		}
		wouldHandBack := c.peer(m.Name).Packet.Leaving || c.state.IsWitness(m) || !c.state.Config.MayVote(m.Name)
		isExcluded := excluded != nil && excluded(m.Name)
		if !wouldHandBack && !isExcluded && c.canLead(id) {
			return true
		}
	}
	return false
}

// want adds commands to the next entry and reports true, unless a proposal with the same key is pending.
func (c *Core) want(key string, commands ...cluster.Command) bool {
	if c.isPending(key) {
		return false
	}
	c.lead.pending[key] = pending{entry: ^uint64(0)}
	c.lead.keys = append(c.lead.keys, key)
	c.lead.batch = append(c.lead.batch, commands...)
	return true
}

// alarm records something that an administrator must know, once in a term.
func (c *Core) alarm(key, node, text string) {
	if c.lead.alarmed[key] {
		return
	}
	c.lead.alarmed[key] = true
	c.trace("ALARM: %s", text)
	c.lead.batch = append(c.lead.batch, cluster.Command{Event: &cluster.Event{Kind: "alarm", Severity: "error", Node: node, Text: text}})
}

// holdBack is how long a large transition waits for its last entry before it proposes more.
const holdBack = 100 * time.Millisecond

// gatherFor is how long results wait for further ones while a transition goes on without
// their commit. So the disks are free when a grant is needed.
const gatherFor = 20 * time.Millisecond

// flush proposes what has come together as one entry.
func (c *Core) flush() {
	l := &c.lead
	if len(l.batch) == 0 || c.raft.Transferring() {
		return // Raft takes nothing while it hands over; if that fails, it goes on from here
	}
	if l.walked == len(l.batch) && c.engine.Large() && l.last.entry != 0 && c.now.Mono < l.last.until {
		return // all that comes until then makes one entry, and not hundreds
	}
	if l.walked == len(l.batch) && c.engine.Brisk() {
		if l.due = earlier(l.due, c.now.Mono+gatherFor); c.now.Mono < l.due {
			return
		}
	}
	if next := c.nextEntry(); c.now.Mono < next {
		l.due = next
		return
	}
	c.noteEntry()
	id, err := c.propose(l.batch, false)
	l.last = pending{entry: id, until: c.now.Mono + holdBack}
	for _, key := range l.keys {
		if err != nil {
			l.pending[key] = pending{until: c.now.Mono + c.detector.Times().Interval}
		} else {
			l.pending[key] = pending{entry: id}
		}
	}
	if err != nil {
		c.trace("propose: %v", err)
	}
	l.batch, l.keys, l.walked, l.due = nil, nil, 0, 0
}

// propose appends one entry to the log.
func (c *Core) propose(commands []cluster.Command, atomic bool) (id uint64, err error) {
	c.number++
	entry := &cluster.Entry{Version: c.state.FormatInUse(), Time: c.now.Wall, ID: c.number, Proposer: c.self, Atomic: atomic, Commands: commands}
	data, err := cluster.EncodeEntry(entry)
	if err != nil {
		return 0, err
	}
	if err := c.raft.Propose(data); err != nil {
		return 0, fmt.Errorf("%d commands: %w", len(commands), err)
	}
	return c.number, nil
}

// noteApplied starts the pause of the proposals that an applied entry has carried.
func (c *Core) noteApplied(entry *cluster.Entry) {
	if entry == nil || entry.Proposer != c.self || c.lead.term == 0 {
		return
	}
	if c.lead.last.entry == entry.ID {
		c.lead.last = pending{}
	}
	for key, w := range c.lead.pending {
		if w.entry == entry.ID {
			c.lead.pending[key] = pending{until: c.now.Mono + c.detector.Times().Interval}
		}
	}
}

// refusedGrants tells the transition what it has asked for and will not get.
func (c *Core) refusedGrants(entry *cluster.Entry, rejections []*cluster.Rejection) {
	if entry == nil || entry.Proposer != c.self {
		return
	}
	for i, r := range rejections {
		if g := entry.Commands[i].Grant; r != nil && g != nil {
			c.engine.Refused(g)
		}
	}
}
