package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/revocation"
	"linuxha/internal/core/suspicion"
	"linuxha/internal/core/transition"
	"linuxha/internal/policy/placement"
)

// scheduling is the leader's loop from State to Plan to transition.
type scheduling struct {
	dirty    bool                  // the State has changed in a way that may need a new plan
	urgent   bool                  // ... and that the transition under way should not be finished before
	since    time.Duration         // of dirty
	id       uint64                // of the newest request
	waits    bool                  // its answer is awaited
	asked    time.Duration         // when
	number   uint64                // of the newest transition
	recheck  time.Duration         // when time alone may change the decision (Mono)
	blamed   []cluster.NodeOutcome // of the newest plan: for whose failure a node is to be fenced
	awaited  []string              // of the newest plan: the nodes for whose fencing other work waits
	deferred bool                  // that plan was dropped, or most of it, since a suspect may return
	pause    time.Duration         // before which nothing is planned: an order was refused (Mono)
}

// patience is how long a transition goes on though the state has changed, if that
// was good news.
const patience = 5 * time.Second

// stateChanged notes that the applied state has changed in a way that may need
// another plan. What a transition does is not wrong because a node has come, so
// that does not interrupt it.
func (c *Core) stateChanged(old *cluster.State) {
	s := &c.schedule
	if !s.dirty {
		s.since = c.now.Mono
	}
	s.dirty = true
	better := false
	for i := range c.state.Members {
		m := &c.state.Members[i]
		o := old.Member(m.Name)
		if o == nil || o.State == m.State && o.Incarnation == m.Incarnation {
			continue
		}
		if o.HasJoined() || m.State == cluster.NodeLost || m.State == cluster.NodeLeaving {
			s.urgent = true
		}
		better = true
	}
	if !better || old.Revision != c.state.Revision {
		s.urgent = true
	}
}

// leadTransition asks for a plan when something has changed, walks it, and hands
// on what the walk wants.
func (c *Core) leadTransition() {
	s := &c.schedule
	now := c.now.Mono
	if s.recheck > 0 && now >= s.recheck {
		s.recheck, s.dirty = 0, true
	}
	if s.deferred && !c.suspectMayReturn() {
		s.deferred, s.dirty, s.urgent = false, true, true
	}
	c.engine.Tick(c.now)
	c.takeEngine()
	if c.hasDiverged() {
		c.engine.Abort(c.now, "another history of this cluster is heard")
		c.takeEngine()
		s.dirty, s.urgent = true, true // A new plan follows when that has ended.
		return
	}
	allReported := c.allReported() // This also asks the members that were unreachable at the last plan.
	wouldDisplaceKeeper := c.keeper != nil && c.disksBlockCommits()
	if !s.dirty || s.waits || wouldDisplaceKeeper {
		return
	}
	mustAbort := s.urgent || now-s.since >= patience
	if c.engine.Active() && mustAbort {
		c.engine.Abort(c.now, "the state has changed")
		c.takeEngine()
	}
	if c.engine.Active() || now < s.pause {
		return
	}
	stateIsComplete := allReported && !c.engine.Unseen() && !c.prerequisiteInDoubt()
	if stateIsComplete {
		c.planAfterRules()
	}
}

// planAfterRules asks for a plan once the log has what rules now say of maintenance. That entry makes
// the plan look for services that were started by hand (SAFETY.md#unsure-resources).
func (c *Core) planAfterRules() {
	change := cluster.RuledMaintenanceChange(c.state, c.now.Wall)
	if change != nil {
		c.want("ruled maintenance", cluster.Command{RuledMaintenance: change})
		return
	}
	c.askSchedule()
}

func (c *Core) askSchedule() {
	s := &c.schedule
	s.dirty, s.urgent, s.waits, s.asked = false, false, true, c.now.Mono
	c.number++
	s.id = c.number
	c.out.Schedule = event.NewScheduleRequest(s.id, c.now.Wall, func() (*cluster.Config, *cluster.Status) {
		status := placement.Status(c.state, c.now.Wall)
		status.Quorate, status.Coordinator = true, c.self.Node
		status.Unmigratable = c.unmigratable()
		c.engine.Decorate(status)
		c.engine.ShowHandovers(c.state, status, c.now.Wall)
		return placement.Config(c.state), status
	})
}

// allReported reports whether every reachable online member has told this leader what runs there, and
// asks those that have not. Nothing is planned before (SAFETY.md#addressed-requests).
func (c *Core) allReported() bool {
	all := true
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.State == cluster.NodeJoining && c.lead.pending[stateKey(m.Incarnation, cluster.NodeOnline)].entry != 0 {
			all = false // its report is on its way into the log
		}
		switch {
		case !m.HasJoined() || !c.reaches(m.Name):
		case c.reports.asked[m.Name].answered != m.Incarnation:
			all = false
			c.askFor(m)
		case !c.recounted(m):
			all = false
		}
	}
	return all
}

// reportTime is how long planning waits for the report of a joining member that holds a prerequisite or a primary.
func (c *Core) reportTime(m *cluster.Member) time.Duration {
	if c.ticketIsLost() || !transition.DependedOn(c.state, m) {
		return 10 * time.Second
	}
	return 30 * time.Second // outlasts a probe that hangs until the default timeout
}

// prerequisiteInDoubt reports whether the state of a resource that others are ordered after is
// about to be known, so that planning waits. A member that is unreachable, but not lost yet, may
// have stopped it for lack of quorum; a daemon that restarts stops nothing. On a joining member
// the scheduler takes it for unavailable, and would stop what depends on it. If it is a primary,
// the scheduler would announce a second one, whose grant is then refused.
func (c *Core) prerequisiteInDoubt() bool {
	for i := range c.state.Members {
		m := &c.state.Members[i]
		unreachable := m.HasJoined() && !c.reaches(m.Name) && !c.restarts(m.Name)
		joins := m.State == cluster.NodeJoining && c.now.Wall.Sub(m.Since).Abs() < c.reportTime(m)
		givesUp := m.Name == c.self.Node && c.executor.GivesUp() // The other members are asked, in recounted.
		isUncertain := unreachable || joins || givesUp
		if isUncertain && transition.HoldsPrerequisite(c.state, m) {
			return true
		}
		if joins && transition.HoldsPrimary(c.state, m) {
			return true
		}
	}
	return false
}

// scheduled takes a plan, unless the state has moved on.
func (c *Core) scheduled(e event.Scheduled) {
	s := &c.schedule
	if e.ID != s.id || !s.waits {
		return
	}
	s.waits = false
	if !c.settled() || c.hasDiverged() {
		s.dirty = true
		return
	}
	if e.Err != nil || e.Plan == nil {
		c.trace("no plan: %v", e.Err)
		s.recheck = c.now.Mono + time.Second
		return
	}
	if s.dirty || c.engine.Active() || c.engine.Unseen() {
		s.dirty = true
		return // The next plan is requested at once, or when these results are committed.
	}
	if !e.Plan.Recheck.IsZero() {
		s.recheck = c.now.Mono + max(e.Plan.Recheck.Sub(c.now.Wall), time.Millisecond)
	}
	c.stageDecided(c.now.Mono - s.asked)
	s.blamed, s.awaited = e.Plan.Nodes, suspicion.Awaited(e.Plan)
	if c.awaitsRevocation() { // only the next plan tells what needs a fencing
		s.blamed, s.awaited = nil, nil
	}
	c.blockCulprits()
	var only []string
	if s.deferred = c.suspectMayReturn(); s.deferred {
		if only = revocation.Urgent(c.state, e.Plan); only == nil {
			return
		}
	}
	s.number = max(s.number, c.state.Transition) + 1
	plan := transition.PassLostNodes(e.Plan, c.state, c.leavingBesideLostNodes())
	c.engine.Begin(c.now, s.number, plan, c.state, only...)
	c.takeEngine()
}

// takeEngine carries out what the transition wants.
func (c *Core) takeEngine() {
	out := c.engine.Take()
	for _, t := range out.Trace {
		c.trace("%s", t)
	}
	if len(out.Commands) > 0 {
		c.lead.batch = append(c.lead.batch, out.Commands...)
		c.lead.walked += len(out.Commands)
	}
	for _, commands := range out.Together {
		if _, err := c.propose(commands, true); err != nil { // the next transition does it
			c.schedule.recheck = earlier(c.schedule.recheck, c.now.Mono+time.Second)
		}
	}
	for _, d := range out.Dispatch {
		if d.To == c.self {
			c.executor.Dispatch(c.now, c.raft.Term(), &d.Dispatch)
			continue
		}
		c.send(d.To.Node, event.Message{For: d.To, Dispatch: &d.Dispatch})
	}
	for _, f := range out.Fence {
		c.fenceForPlan(f)
	}
	for _, name := range out.Shutdown {
		if m := c.state.Member(name); m != nil && m.State == cluster.NodeLeaving {
			c.reachShutdown(m)
		}
	}
	if out.Done != nil {
		c.transitionDone(out.Done)
	}
}

// fenceForPlan begins a fencing that a plan asks for, unless one is open already.
func (c *Core) fenceForPlan(f transition.Fence) {
	m := c.state.Member(f.Node)
	if m == nil || m.Off() {
		return
	}
	if isSpared := m.State == cluster.NodeLost && !c.mustFence(m); isSpared {
		return
	}
	if c.state.OpenFencing(f.Node) != nil || !c.fences.MayBegin(c.now.Mono, f.Node, f.Action) {
		return
	}
	if m.State == cluster.NodeJoining && f.Action != cluster.FenceOn {
		return // it has come back since the plan was made
	}
	if f.Action == "poweroff" {
		f.Action = cluster.FenceOff
	}
	if f.Action == cluster.FenceOn {
		if m.State == cluster.NodeOnline && c.state.OpenOn(f.Node) == nil && c.devicesAsked() {
			c.want("unfence/"+f.Node, cluster.Command{Fence: &cluster.FenceBegin{
				Target: m.Incarnation, Action: f.Action, Reason: f.Reason, Caller: c.self.Node,
			}})
		}
		return
	}
	byWatchdog := len(fencing.Routes(c.state, f.Node, f.Action)) == 0
	if byWatchdog {
		if !c.mayOrderReset(m) {
			c.trace("a plan wants %s fenced, but no device can", f.Node)
			return
		}
		f.Action = cluster.FenceReboot
	}
	if f.Node == c.self.Node {
		// A node does not fence itself. The next leader's plan has the same fencing.
		if !c.transferToAny() {
			c.trace("a plan wants this node fenced, but nobody can take over to do it")
		}
		return
	}
	if c.tooMany(f.Node) {
		return
	}
	if m.State == cluster.NodeLost {
		f.Reason = m.Reason // the scheduler knows only that it is gone
	}
	c.want("fence/"+f.Node, cluster.Command{Fence: &cluster.FenceBegin{
		Target: m.Incarnation, Action: f.Action, Reason: f.Reason, Caller: c.self.Node, For: c.blamedOn(f.Node), Watchdog: byWatchdog,
	}})
}

// blockCulprits gives up the resources for whose failure a node would be fenced, if nothing can do
// that. Otherwise the node would stay unclean, and nothing on it would be managed (SAFETY.md#mistakes).
func (c *Core) blockCulprits() {
	if c.state.FormatInUse() < cluster.FormatBlock {
		return
	}
	for _, n := range c.schedule.blamed {
		m := c.state.Member(n.Name)
		if len(n.For) == 0 || m == nil || isLostOrOff(m) {
			continue
		}
		if len(fencing.Routes(c.state, n.Name, c.fenceAction())) == 0 && !c.mayOrderReset(m) {
			c.want("block/"+n.Name, cluster.Command{Block: &cluster.Block{Target: m.Incarnation, For: n.For}})
		}
	}
}

// blamedOn returns the resources for whose failure the plan under way wants a node fenced.
func (c *Core) blamedOn(node string) []string {
	i := slices.IndexFunc(c.schedule.blamed, func(n cluster.NodeOutcome) bool { return n.Name == node })
	if i < 0 || c.state.FormatInUse() < cluster.FormatCulprits {
		return nil
	}
	return c.schedule.blamed[i].For
}

func (c *Core) transitionDone(d *transition.Outcome) {
	c.stageSettled(d)
	if d.Refused { // the same order at once would be refused once more
		c.schedule.pause = c.now.Mono + max(c.detector.Times().Interval, 50*time.Millisecond)
	}
	switch {
	case d.Result == "aborted", d.Result == "failed" && d.Backoff <= 0, d.Pinned && d.Result != "failed",
		d.Forgot && d.Result != "failed":
		c.schedule.dirty = true
	case d.Backoff > 0:
		c.schedule.recheck = earlier(c.schedule.recheck, c.now.Mono+d.Backoff)
	}
	if c.engine.Doubtful() || d.Result == "blocked" && c.engine.Releasing() {
		c.schedule.recheck = earlier(c.schedule.recheck, c.now.Mono+time.Second)
	}
	c.trace("transition %d: %s %s", d.Number, d.Result, d.Reason)
}

// earlier returns the earlier of two times, of which 0 is never.
func earlier(a, b time.Duration) time.Duration {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}
