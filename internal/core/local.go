package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/core/event"
)

// refreshAges is how often this node's view is handed out though only ages have changed.
const refreshAges = 500 * time.Millisecond

// glance is what a new view is due for, as far as it can be told without making one.
type glance struct {
	role, leader   string
	term           uint64
	quorate        bool
	peers          uint64 // the detector's count of changes
	bulletins      uint64 // the board's
	replicas       uint64 // the keeper's
	begun, running int    // operations
	forked         string
	awaited        string
	removed        string
	store          tiebreaker.Reach
	closed         int // gates
	minority       bool
}

// viewLocal hands out this node's own view when it has changed, or now and then
// with fresh ages.
func (c *Core) viewLocal() {
	now := c.now
	g := glance{role: c.raft.Role(), leader: c.leaderName(), term: c.raft.Term(), quorate: c.quorate() && !c.catchesUp(), peers: c.detector.Changes(), bulletins: c.board.Changes(), replicas: c.replicas.Changes(), forked: c.partedWhy, removed: c.identity.RemovedBy}
	for _, a := range c.boot.awaited {
		g.awaited += a.Why + "\n"
	}
	g.begun, g.running = c.executor.Turnover()
	g.store = c.tie.keeper.Reach()
	closed := c.closedGates()
	g.closed, g.minority = len(closed), c.inMinority()
	if last := &c.lastGlance; c.lastLocal != nil {
		wait := max(c.detector.Times().Interval, refreshAges)
		if *last != g {
			wait = 0
			if last.role == g.role && last.term == g.term && last.leader == g.leader {
				wait = min(c.detector.Times().Interval/2, 50*time.Millisecond) // links can wait a little
			}
		}
		if now.Mono-c.lastLocalAt < wait {
			return
		}
	}
	l := &event.Local{
		Node: c.self.Node, Incarnation: c.self, Role: g.role, Term: g.term, Lineage: c.identity.Lineage.ID, Restarted: c.boot.restarted,
		Leader: g.leader, Quorate: g.quorate, Committed: c.raft.Commit(), InFlight: c.executor.InFlight(), Forked: g.forked, Awaited: c.boot.awaited, Removed: g.removed, Unheard: c.identity.Unheard, Large: c.large(),
		Disk: c.diskOf(c.self.Node), Calls: c.identity.Calls, Holds: c.remarks(), Isolated: c.raft.Pair() && c.two.surveys.Isolated(),
		Tiebreaker: c.tiebreakerReport(), RaftID: c.identity.RaftID, Unwritable: g.quorate && c.disksBlockCommits(), AwaitingForce: c.awaitingForce(),
	}
	l.ClosedGates, l.Minority = closed, g.minority
	if voters := c.raft.Conf().GetVoters(); len(voters) == 1 {
		l.SoleVoter = c.nodeOf(voters[0])
	}
	if third, _ := c.neededAbstention(); third != "" && !c.peer(third).Reachable {
		l.AwaitedThird = third
	}
	l.StandbyEnded = !l.CanCommit() && c.standbyEnded()
	if m := c.other(); m != nil && c.races() && !l.Disk.Stalled() { // the record of a call is synced first
		l.Suspect, l.Unmet = m.Name, c.two.unmet
	}
	if l.Behind = g.quorate && c.fallsBehind(); (!l.CanCommit() || l.Behind) && c.executor.Knows() {
		l.Own = append([]cluster.ResourceHistory{}, c.executor.Observed()...) // not nil
	}
	for i := range c.state.Members {
		m := &c.state.Members[i]
		isStarting := c.inFirstGrace(m) && !l.Unwatched(c.state, m)
		leaderWaits := g.quorate && c.silentToLeader(m)
		if isStarting || leaderWaits {
			l.Expected = append(l.Expected, m.Name)
		}
	}
	if !c.lead.active {
		l.Apart = c.lease.clockOffset
	}
	l.Age, l.Contact = now.Mono-c.started, -1
	if c.lease.everHeld {
		l.Contact = max(0, now.Boot-c.lease.askedAt)
	}
	news := c.board.Current()
	l.Endings = append(slices.DeleteFunc(slices.Clone(news.Endings), func(e event.Ending) bool { return e.Node == c.self.Node }), c.executor.Endings()...)
	l.Replicas = append(slices.DeleteFunc(slices.Clone(news.Replicas), func(r event.Replica) bool { return r.Node == c.self.Node }), c.replicas.Reports()...)
	l.Failing = slices.Concat(news.Failing, c.solo.calls.Failing())
	for _, v := range c.detector.Peers(now.Mono) {
		judged := c.peer(v.Node)
		p := event.PeerView{Node: v.Node, Counter: v.Packet.Counter, Reachable: judged.Reachable, Heard: v.Heard, Blocked: v.Blocked, Reason: judged.Reason, Disk: c.diskOf(v.Node)}
		if p.Restarting = c.restarts(v.Node); v.Heard {
			p.Boot = v.Packet.Boot
			p.Holds, p.Late = v.Packet.Holds, now.Mono-v.HeardAt > 2*c.detector.Times().Interval
		}
		if lost := c.state.OpenFencing(v.Node); lost != nil {
			p.Rebooted = hasRebooted(lost.Target, judged)
		}
		p.Ahead = v.Heard && c.isAheadInOtherLineage(&v.Packet)
		for _, x := range c.detector.Links(now.Mono, v.Node) {
			p.Links = append(p.Links, event.LinkView{Link: x.Link, Up: x.Up, Age: x.Age, Loss: x.Loss})
		}
		l.Peers = append(l.Peers, p)
	}
	c.lastLocal, c.lastLocalAt, c.lastGlance = l, now.Mono, g
	c.out.Local = l
}

// catchesUp reports whether this node has regained quorum, but has yet to apply what was committed meanwhile.
// Its view must not pass that state off as the cluster's. A stalled disk has its own report.
func (c *Core) catchesUp() bool {
	if c.lastGlance.quorate || c.lead.active {
		return false
	}
	return !c.diskOf(c.self.Node).Stalled() && c.hearsOfNewerCommits()
}

// silentToLeader tells whether neither this node nor its leader hears a member that the log holds
// for up. The leader may await a restart whose announcement this node has missed.
func (c *Core) silentToLeader(m *cluster.Member) bool {
	if m.Name == c.self.Node || c.peer(m.Name).Heard || c.restarts(m.Name) {
		return false
	}
	if c.lead.active { // Its first bulletin waits for a commit.
		return m.IsUp()
	}
	return slices.Contains(c.board.Current().Silent, m.Incarnation)
}

// leaderName returns the leader as far as one is heard, "" if none is.
func (c *Core) leaderName() string {
	if !c.leaderHeard() {
		return ""
	}
	return c.nodeOf(c.raft.Leader())
}

// quorate tells whether this node takes part in a cluster with quorum.
func (c *Core) quorate() bool {
	if c.lead.active {
		return true
	}
	return c.leaderHeard() && c.holdsConfirmedLease()
}
