package core

import (
	"cmp"
	"fmt"

	"linuxha/internal/cluster"
	"linuxha/internal/core/consensus"
	"linuxha/internal/core/event"
)

// forking is a decision to continue as the sole voter of a new lineage, until it is on the disk. Its cause is
// a deciding vote, the tie-breaker, the readmission of the only peer, or forced quorum.
type forking struct {
	reason event.Forced
	out    bool // the transaction is with the disk
}

// soleVoter reports whether this node is the only voter.
func (c *Core) soleVoter() bool {
	conf := c.raft.Conf()
	return len(conf.GetVoters()) == 1 && conf.GetVoters()[0] == c.identity.RaftID && len(conf.GetVotersOutgoing()) == 0
}

// beginFork decides to continue as the sole voter of a new lineage.
func (c *Core) beginFork(reason event.Forced) {
	c.fork = &forking{reason: reason}
	c.tryFork()
}

// tryFork makes this node the sole voter of a new lineage, in one transaction,
// as soon as the disk is idle.
func (c *Core) tryFork() {
	f := c.fork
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
		ID: c.random.id(), Parent: c.identity.Lineage.ID, Branch: branch,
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
	c.lease.askedAt, c.lease.everHeld = c.now.Boot, true // The deciding vote counts as a lease.
	for _, f := range c.solo.open {
		c.recordEnd(c.solo.calls.Outcome(f.ID, "given up: this node goes on alone"))
	}
	c.fork, c.solo.open, c.lease.round, c.lease.waiting = nil, nil, false, nil
	clear(c.parted) // The next heartbeats are compared with the new lineage.
	c.sayParted()
}

// forkCommands returns the first commands of a new lineage, which record why it began. It returns nil
// once the log has them.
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
	if f.Tiebreaker { // That proves nothing about the other node: the leader declares it lost like any other.
		return append(commands, c.tiebreakerEvent(f))
	}
	if f.Readmits != "" {
		return append(commands, cluster.Command{Event: &cluster.Event{Kind: "quorum", Severity: "warning", Node: c.self.Node,
			Text: fmt.Sprintf("the state of %s is stale or damaged, so %s continues alone to readmit it", f.Readmits, c.self.Node)}})
	}
	reason := cmp.Or(f.Reason, "the other node of two lost its heartbeats")
	if f.Result == cluster.FencingConfirmed {
		reason = "quorum was forced"
		commands = append(commands, cluster.Command{Event: &cluster.Event{Kind: "quorum", Severity: "error", Node: c.self.Node,
			Text: fmt.Sprintf("%s forced quorum on %s: %s", f.By, c.self.Node, f.Say())}})
		commands = append(commands, c.doubts(lineage.ID)...)
		commands = append(commands, cluster.ForceVolumes(c.state, f.Off)...)
	}
	for _, name := range f.Off {
		m := c.state.Member(name)
		if m == nil {
			continue
		}
		if holdsNothing := m.Off() && !m.Detached; holdsNothing {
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
				Text: fmt.Sprintf("%s was fenced, so %s has quorum and continues alone", name, c.self.Node)}})
		}
	}
	return commands
}
