package core

import (
	"slices"
	"strconv"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

const (
	// startGrace is the least time that a node which this daemon has never heard
	// gets before it counts as lost: a whole site does not boot in lockstep.
	startGrace = 10 * time.Second
)

// firstGrace is that time under the detection in force.
func (c *Core) firstGrace() time.Duration { return max(startGrace, 10*c.detector.Times().Dead) }

// inFirstGrace tells whether this daemon is too new to take a member for lost that it has never heard.
func (c *Core) inFirstGrace(m *cluster.Member) bool {
	return c.inStartGrace() && m.Name != c.self.Node && !m.Off() && c.peer(m.Name).Packet.Counter < m.Incarnation.Counter
}

func (c *Core) inStartGrace() bool { return c.now.Mono-c.started < c.firstGrace() }

// reviewMembers turns what heartbeats show into committed states (SAFETY.md#one-log).
func (c *Core) reviewMembers() {
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.Name == c.self.Node {
			c.reviewSelf(m)
			continue
		}
		c.reviewMember(m, c.peer(m.Name))
	}
}

const rebooted = "the node has rebooted"

// reviewSelf looks at the leader's own member.
func (c *Core) reviewSelf(m *cluster.Member) {
	switch {
	case m.Incarnation != c.self:
		c.joinSelf(m)
	case c.shutsDown() && m.State == cluster.NodeOnline:
		c.want(stateKey(c.self, cluster.NodeLeaving), cluster.Command{Node: &cluster.NodeChange{
			Incarnation: c.self, State: cluster.NodeLeaving, Reason: "its daemon was asked to stop",
		}})
	case c.state.Suspect(m), m.State == cluster.NodeOffline && !c.leave.asked:
		c.join(c.self, "leads")
	case m.State == cluster.NodeJoining:
		c.askFor(m)
	case m.State == cluster.NodeLeaving:
		c.offline(m)
	}
}

// joinSelf admits the leader's own incarnation in place of the one that the log records.
func (c *Core) joinSelf(m *cluster.Member) {
	sameBoot := m.Incarnation.Boot == c.self.Boot
	if open := c.state.OpenFencing(m.Name); open != nil {
		if !sameBoot { // There may be no other voter to which this node could leave that.
			c.endNeedless(open, rebooted)
		}
		return
	}
	switch {
	case sameBoot && c.state.LossIsFinal(m):
		// Only another boot, or a readmission, brings this node back.
	case !sameBoot && m.Incarnation.Boot != "":
		c.join(c.self, cluster.Booted)
	default:
		c.join(c.self, "started")
	}
}

func stateKey(i cluster.Incarnation, s cluster.NodeState) string {
	return i.Node + "/" + strconv.FormatUint(i.Counter, 10) + "/" + string(s)
}

func (c *Core) join(i cluster.Incarnation, reason string) {
	change := &cluster.NodeChange{Incarnation: i, State: cluster.NodeJoining, Reason: reason}
	if i == c.self {
		change.Version, change.Format, change.Links = c.options.Version, c.options.Format, c.options.Links
	}
	commands := []cluster.Command{{Node: change}}
	if m := c.state.Member(i.Node); m != nil && m.Incarnation.Boot != i.Boot {
		ended := c.endedTickets(m)
		if restarts := func(o cluster.Member) bool { return c.restarts(o.Name) }; ended != nil && slices.ContainsFunc(c.state.Members, restarts) {
			return // that daemon may yet show that its host has stayed up
		}
		commands = slices.Concat(ended, commands, c.stagesOfBoot(m))
	} else if m != nil {
		for _, move := range c.state.Moves { // A new incarnation would end them, although the services keep running.
			if move.Stays() && move.Node == i.Node {
				commands = append(commands, cluster.Command{Move: &move})
			}
		}
	}
	c.want(stateKey(i, cluster.NodeJoining), commands...)
}

// reviewMember looks at another member.
func (c *Core) reviewMember(m *cluster.Member, v heartbeat.View) {
	if m.State != cluster.NodeLost || !c.timeCounts() {
		delete(c.lead.lostSince, m.Incarnation)
	}
	c.reviewOff(m, v)
	heard := cluster.Incarnation{Node: m.Name, Counter: v.Packet.Counter, Boot: v.Packet.Boot}
	switch {
	case c.returns(m, v):
		c.readmit(m, heard)
	case v.Reachable && heard.Counter > m.Incarnation.Counter:
		c.reviewNewIncarnation(m, heard, v)
	case v.Reachable && heard == m.Incarnation:
		delete(c.lead.disputed, m.Name)
		c.reviewSameIncarnation(m, v)
	case m.IsUp():
		c.reviewSilent(m, v)
	case m.State == cluster.NodeLost:
		c.countdown(m)
		return
	}
	if c.isLeftToWatchdog(m, v) {
		c.countdown(m)
	}
}

// isLeftToWatchdog reports whether the countdown runs for a member whose fencing has begun, although
// the node is reachable. Its recorded boot cannot return, so only the proof that it is off is missing.
func (c *Core) isLeftToWatchdog(m *cluster.Member, v heartbeat.View) bool {
	if !c.state.FencingTried(m) {
		return false
	}
	open := c.state.OpenFencing(m.Name)
	if open != nil && c.ending(open.ID) {
		return false
	}
	if hasRebooted(m.Incarnation, v) {
		return open != nil // Otherwise its new boot is admitted, which is a proof too.
	}
	return !c.state.MayBeReadmitted(m)
}

// reviewNewIncarnation admits a newer incarnation of a member (SAFETY.md#late-calls).
func (c *Core) reviewNewIncarnation(m *cluster.Member, heard cluster.Incarnation, v heartbeat.View) {
	sameBoot := heard.Boot == m.Incarnation.Boot
	if open := c.state.OpenFencing(m.Name); open != nil {
		if !sameBoot {
			c.endNeedless(open, rebooted)
		}
		return
	}
	if sameBoot {
		if !c.state.LossIsFinal(m) {
			c.join(heard, c.reasonOfRestart(m))
		}
		return
	}
	callMayHitIt := c.fences.Late(m.Name) || c.formerMayCall(m)
	if callMayHitIt || !c.bootIsSound(m, v) {
		return
	}
	c.fences.Forgive(m.Name)
	c.join(heard, cluster.Booted)
}

// reasonOfRestart says why a member has a new incarnation in the same boot. Adopting a new lineage begins one too.
func (c *Core) reasonOfRestart(m *cluster.Member) string {
	hasLostItsVote := !m.Voter && c.state.Config.MayVote(m.Name) && c.soleVoter()
	hadLeft := m.Reason == cluster.HasLeft || m.Detached
	if hasLostItsVote && !hadLeft {
		return "reachable again, after " + c.self.Node + " continued alone"
	}
	return "its daemon was started again"
}

// bootIsSound tells whether a new boot would not be lost, and fenced, right after its admission.
// The last call of a device may have hit it, and the fault that got the node fenced may still
// block TCP.
func (c *Core) bootIsSound(m *cluster.Member, v heartbeat.View) bool {
	called := c.fences.Answered(m.Name)
	outlivedCall := called == 0 || v.HeardAt > called+c.detector.Times().Interval
	tcpWorks := m.State != cluster.NodeFenced || c.lead.answers[m.Name] == v.Packet.Counter
	return outlivedCall && tcpWorks
}

// firstAnswer notes a Raft message, and tells whether it is the first from a fenced member's new boot.
func (c *Core) firstAnswer(from cluster.Incarnation) bool {
	if m := c.state.Member(from.Node); c.lead.term == 0 || m == nil || m.State != cluster.NodeFenced || c.lead.answers[from.Node] == from.Counter {
		return false
	}
	c.lead.answers[from.Node] = from.Counter
	return true
}

// reviewSameIncarnation looks at a member whose newest incarnation is heard.
func (c *Core) reviewSameIncarnation(m *cluster.Member, v heartbeat.View) {
	switch m.State {
	case cluster.NodeLost:
		if c.state.OpenFencing(m.Name) == nil && !c.state.LossIsFinal(m) {
			c.join(m.Incarnation, "it was not fenced")
		}
	case cluster.NodeOffline:
		if !v.Packet.Leaving {
			c.join(m.Incarnation, "reachable again after it had stopped all services")
		}
	case cluster.NodeJoining:
		c.askFor(m)
	case cluster.NodeLeaving:
		c.offline(m)
	}
	// A joining node reports first, because nothing can be stopped on it before.
	if v.Packet.Leaving && !c.restarts(m.Name) && m.State == cluster.NodeOnline {
		c.want(stateKey(m.Incarnation, cluster.NodeLeaving), cluster.Command{Node: &cluster.NodeChange{
			Incarnation: m.Incarnation, State: cluster.NodeLeaving, Reason: "its daemon was asked to stop",
		}})
	}
}

// silenceIsExcused reports whether it is too early to conclude anything from a member's missing heartbeats.
func (c *Core) silenceIsExcused(m *cluster.Member, v heartbeat.View) bool {
	if c.detector.InDoubt(c.now.Mono) {
		return true // This daemon itself has run late.
	}
	if c.restarts(m.Name) && !c.outlastsGate(m, v) {
		return true
	}
	return v.New || c.tooSoon(&v) || c.inFirstGrace(m)
}

// reviewSilent commits the loss of a member that the log records as up, and that is not reachable.
func (c *Core) reviewSilent(m *cluster.Member, v heartbeat.View) {
	if c.silenceIsExcused(m, v) {
		return
	}
	if c.handOver(m, v) {
		return
	}
	reason := v.Reason
	commands := []cluster.Command{{Node: &cluster.NodeChange{
		Incarnation: m.Incarnation, State: cluster.NodeLost, Reason: reason,
	}}}
	commands = append(commands, c.stagesOfLoss(m, reason, v.Lasted, 0)...)
	// Where there is nothing to wait for, the fencing begins with the same commit.
	if c.mustFence(m) {
		if begin := c.beginFencing(m, reason); begin != nil {
			commands = append(commands, cluster.Command{Fence: begin})
		}
	}
	if c.want(stateKey(m.Incarnation, cluster.NodeLost), commands...) {
		c.trace("%s is lost: %s", m.Name, reason)
	}
}

// handOver keeps the leader from declaring a member lost that another voter still hears. It gives that
// voter a moment to notice the same. If the voter then hears strictly more nodes, it becomes the
// leader. Heartbeats only count the satellites of a large cluster, so a voter that hears more nodes is
// assumed to hear this satellite.
func (c *Core) handOver(m *cluster.Member, v heartbeat.View) (wait bool) {
	now, t := c.now.Mono, c.detector.Times()
	better, heardBy := uint64(0), ""
	own := len(c.detector.Heard(now))
	for _, id := range c.raft.Conf().GetVoters() {
		p := c.peer(c.nodeOf(id))
		if id == c.identity.RaftID || !p.Reachable {
			continue
		}
		more := max(len(p.Packet.Heard), p.Packet.Hears) > own
		named := slices.ContainsFunc(p.Packet.Heard, func(h heartbeat.Heard) bool {
			return h.Node == m.Name && h.Counter == m.Incarnation.Counter && h.Links != 0
		})
		if named || more && c.fromCrowd(m.RaftID) {
			heardBy = p.Node
			if more && c.canLead(id) {
				better = id
			}
		}
	}
	if heardBy == "" {
		delete(c.lead.disputed, m.Name)
		return false
	}
	since, known := c.lead.disputed[m.Name]
	if !known {
		c.lead.disputed[m.Name] = now
		return true
	}
	if now-since < 3*t.Interval {
		return true
	}
	if better == 0 || c.isWithin(4*t.Dead, c.lead.handover) {
		return false
	}
	c.lead.handover = now
	c.trace("%s still hears %s and more than this node does: hands over to it", heardBy, m.Name)
	c.raft.Transfer(better)
	return true
}

// reporting is the leader's asking of joining members what they run.
type reporting struct {
	asked    map[string]asking
	recounts map[cluster.Incarnation]*recount
}

type asking struct {
	of     cluster.Incarnation
	before uint64
	at     time.Duration
	// answered is the incarnation that has answered this leader.
	answered cluster.Incarnation
}

// askFor asks a joining member for its report, now and then until it answers.
func (c *Core) askFor(m *cluster.Member) {
	if !c.settled() {
		return
	}
	if c.reports.asked == nil {
		c.reports.asked = map[string]asking{}
	}
	a := c.reports.asked[m.Name]
	if a.of == m.Incarnation && c.now.Mono-a.at < 2*c.detector.Times().Interval {
		return
	}
	c.reports.asked[m.Name] = asking{of: m.Incarnation, before: c.engine.LastOrder(), at: c.now.Mono}
	ask := event.Ask{Before: c.reports.asked[m.Name].before}
	if m.Name == c.self.Node {
		if report, ok := c.report(ask, c.raft.Term()); ok {
			c.reported(c.self, report)
		}
		return
	}
	c.send(m.Name, event.Message{For: m.Incarnation, Ask: &ask})
}

// reported takes a report: with its commit the member is online.
func (c *Core) reported(from cluster.Incarnation, r *event.NodeReport) {
	m := c.memberOf(from)
	if !c.settled() || m == nil || r.Report.Incarnation != from {
		return
	}
	a, wasAsked := c.reports.asked[from.Node]
	answersLastQuestion := wasAsked && a.of == from && a.before == r.Before
	if !answersLastQuestion {
		return
	}
	c.takeRecount(&r.Report)
	if a.answered != from {
		a.answered = from
		c.reports.asked[from.Node] = a
		c.engine.Reported(c.now, from, r)
		c.takeEngine()
		c.schedule.dirty, c.schedule.urgent = true, true // The grants that it does not use can be released now.
	}
	if m.State != cluster.NodeJoining {
		return
	}
	if c.want(stateKey(from, cluster.NodeOnline),
		cluster.Command{Report: &r.Report},
		cluster.Command{Node: &cluster.NodeChange{
			Incarnation: from, State: cluster.NodeOnline, Version: r.Version, Format: r.Format, Links: r.Links,
			WatchdogTimeout: r.WatchdogTimeout, Lease: r.Lease,
		}}) {
		c.trace("%s has reported: %d running", from.Node, len(r.Report.Running))
	}
}
