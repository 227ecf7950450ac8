package core

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/suspicion"
	"linuxha/internal/core/transition"
)

// Stages of a failover, for the event log. State itself records "lost" and
// "fence"; the rest is noted here under the same cause.

// stagesOfLoss are the events that belong to the commit of a loss, for a reason that
// has lasted so long. One of two voters has spent some of that time on the fencing.
func (c *Core) stagesOfLoss(m *cluster.Member, reason string, lasted, fencing time.Duration) []cluster.Command {
	lasted = max(lasted-fencing, 0)
	cause := m.Incarnation.Cause()
	if lasted > 0 {
		reason = fmt.Sprintf("%s for %v", reason, lasted.Round(time.Millisecond))
	}
	commands := []cluster.Command{stageOf(m, "detect", reason, lasted)}
	if c.lead.elected > 0 {
		took := c.lead.elected
		c.lead.elected = 0
		commands = append(commands, stageOf(m, "elect", fmt.Sprintf("%s leads now", c.self.Node), took))
	}
	// Nodes that die together have one recovery. It is named after one that took a service with it.
	began := c.now.Mono - fencing - lasted
	if c.failover.cause == "" || began-c.failover.began > c.detector.Times().Dead {
		c.failover = failover{held: map[string]bool{}}
	}
	if c.failover.cause == "" || suspicion.StakeOf(c.state, m.Name).Exclusive {
		c.failover = failover{cause: cause, node: m.Name, began: began, held: c.failover.held}
	}
	for _, g := range c.state.Grants {
		if slices.Contains(g.Holders, m.Incarnation) {
			c.failover.held[g.Resource] = true
		}
	}
	return commands
}

// stagesOfBoot dates the end of a member whose next boot is heard before its loss was committed.
func (c *Core) stagesOfBoot(m *cluster.Member) []cluster.Command {
	former := c.peer(m.Name).Former
	if m.State != cluster.NodeOnline || former.ID != m.Incarnation.Boot {
		return nil
	}
	lasted := c.now.Mono - former.HeardAt
	text := fmt.Sprintf("it has booted, and its former boot was last heard %v ago", lasted.Round(time.Millisecond))
	return []cluster.Command{stageOf(m, "detect", text, lasted)}
}

func stageOf(m *cluster.Member, name, text string, took time.Duration) cluster.Command {
	e := cluster.Event{Kind: "node", Node: m.Name, Cause: m.Incarnation.Cause(), Stage: name, Took: took, Text: text}
	return cluster.Command{Event: &e}
}

// failover is the recovery whose stages are being noted.
type failover struct {
	cause   string
	node    string
	held    map[string]bool // the resources of this node, and of those that died with it
	began   time.Duration
	decided time.Duration // how long the plan took
	planned time.Duration // when it was made
	fenced  time.Duration // when the node was known to be off, or was revoked
	started time.Duration // when the last start or promotion of a service ended
	settled bool          // a transition without the node is complete

	address   string        // the last resource that announced one
	announced time.Duration // how long its start took until then
}

func (c *Core) stageDecided(took time.Duration) {
	if c.failover.cause != "" && c.failover.started == 0 {
		c.failover.decided, c.failover.planned = took, c.now.Mono
	}
}

// stageResult notes when a service had started, and when the agent of an address had told the neighbours.
func (c *Core) stageResult(r *event.OrderResult) {
	f, op := &c.failover, &r.Operation
	if !f.held[cluster.ConfiguredID(op.Name)] {
		return
	}
	bringsUp := op.Action == "start" || op.Action == "promote"
	serves := bringsUp && !op.Agent.IsFence() && r.Result.Code == cluster.CodeOK
	m := c.state.Member(f.node)
	isReleased := m != nil && (m.State != cluster.NodeLost || m.Revoked(op.Name))
	if serves && isReleased && f.planned > 0 {
		f.started = c.now.Mono
	}
	if r.Result.Announced > 0 {
		f.address, f.announced = op.Name, r.Result.Announced
	}
}

// stageSettled notes the end of a transition that was planned without the lost node.
func (c *Core) stageSettled(d *transition.Outcome) {
	f := &c.failover
	if f.cause == "" || max(f.planned, f.fenced) == 0 || d.Result != "complete" {
		return
	}
	if m := c.state.Member(f.node); m != nil && m.Incarnation.Cause() == f.cause && !m.Off() {
		return // Its loss may not even be committed, or it is not known what it runs.
	}
	f.settled = true
	c.stageRecovered()
}

// stageRecovered ends the failover once none of the node's services is down. A complete transition
// does not show that: its plan may have had no place for a service.
func (c *Core) stageRecovered() {
	f := c.failover
	down := func(resource string) bool {
		v := c.state.Agreed().ServiceOf(resource)
		return v != nil && !v.Stopped && c.state.Facts.Service(v).Down()
	}
	if !f.settled {
		return
	}
	held := slices.Collect(maps.Keys(f.held))
	if slices.ContainsFunc(held, down) {
		return
	}
	c.failover = failover{}
	started := cmp.Or(f.started, c.now.Mono) // first monitors and fence devices keep no client waiting
	stage := func(name, text string, took, ended time.Duration) cluster.Command {
		return cluster.Command{Event: &cluster.Event{
			Time: c.now.Wall.Add(ended - c.now.Mono), Kind: "transition", Node: f.node, Cause: f.cause, Stage: name, Took: took, Text: text,
		}}
	}
	start := "its services are running again"
	end := fmt.Sprintf("recovered from the loss of %s, %v after the first sign of it", f.node, (started - f.began).Round(time.Millisecond))
	givenUp := func(resource string) bool { v := c.state.Agreed().ServiceOf(resource); return v != nil && v.Stopped }
	if f.started == 0 || slices.ContainsFunc(held, givenUp) {
		start, end = "no service is left to start", fmt.Sprintf("the loss of %s needs no further action", f.node)
	}
	last := stage("announce", end, f.announced, started)
	if f.address != "" {
		announced := fmt.Sprintf("%s was announced %v into its start", f.address, f.announced.Round(10*time.Microsecond))
		last.Event.Text, last.Event.Details = announced+"; "+end, map[string]string{cluster.Announced: announced}
	}
	c.lead.batch = append(c.lead.batch,
		stage("decide", "the recovery was planned", f.decided, cmp.Or(f.planned, f.fenced)),
		stage("start", start, max(started-max(f.planned, f.fenced), 0), started),
		last)
}

// noteStages follows the stages of a failover in the applied state.
func (c *Core) noteStages(old *cluster.State) {
	if c.failover.cause == "" {
		return
	}
	if was, is := old.Member(c.failover.node), c.state.Member(c.failover.node); was != nil && is != nil {
		c.noteStagesOf(was, is)
	}
	c.stageRecovered()
}

// noteStagesOf follows a change of the lost member.
func (c *Core) noteStagesOf(was, is *cluster.Member) {
	if was.State == cluster.NodeLost && is.Off() {
		c.failover.fenced = c.now.Mono
	}
	if len(is.BarredGates()) > len(was.BarredGates()) && c.state.HoldsOnlyRevocable(is) {
		c.failover.fenced, c.failover.settled = c.now.Mono, true // The node may stay lost, so that no transition completes.
	}
	hasRejoined := was.State == cluster.NodeJoining && is.State == cluster.NodeOnline
	keepsItsServices := is.Incarnation.Cause() == c.failover.cause && len(is.BarredGates()) == 0
	if hasRejoined && keepsItsServices {
		c.failover = failover{}
	}
}

// forgetEndedFailover drops the failover whose end another leader has recorded in an entry, or may
// have in a snapshot (nil).
func (c *Core) forgetEndedFailover(entry *cluster.Entry) {
	ends := func(x cluster.Command) bool {
		return x.Event != nil && x.Event.Stage == "announce" && x.Event.Cause == c.failover.cause
	}
	if c.failover.cause != "" && (entry == nil || slices.ContainsFunc(entry.Commands, ends)) {
		c.failover = failover{}
	}
}

// startsFirst is for how long the starts after a fencing have the disks and CPUs to themselves.
const startsFirst = 30 * time.Millisecond

// recovering tells whether a node was fenced a moment ago, and what it ran is being started.
// The commits that take its vote away can wait that long.
func (c *Core) recovering() bool {
	f := &c.failover
	return f.fenced > 0 && c.now.Mono-f.fenced < startsFirst && c.engine.Active()
}
