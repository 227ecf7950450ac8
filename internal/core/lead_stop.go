package core

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/membership"
)

// In a stop of the whole cluster the voters stay unchanged, so that any majority of them can start it
// again (SAFETY.md#cluster-stop).

// leadStop advances such a stop. It begins one if all running nodes were asked to stop, because the last
// ones could not leave one by one without each other's votes. In a format without detaching, it does
// not while a resource is unmanaged: the stop would never end, and no change is accepted meanwhile.
func (c *Core) leadStop() {
	switch {
	case c.state.Stop == nil:
		if c.now.Mono < c.lead.alone || !c.allLeave() {
			return
		}
		if c.state.FormatInUse() < cluster.FormatDetach && c.leftAlone() != nil {
			c.lead.alone = c.now.Mono + c.detector.Times().Interval
		} else {
			c.want("stop", cluster.Command{Stop: &cluster.StopStep{Step: cluster.StopAsked, By: cluster.StopByDaemons}})
		}
	case c.state.Stop.By == cluster.StopByDaemons && c.hasDaemonsThatStay():
		// The daemons that asked were killed before the end, or another node has come. New daemons are to run services.
		c.want("start", cluster.Command{Stop: &cluster.StopStep{Step: cluster.StopOver}})
	case c.votesAreBack():
		var detached []string
		for i := range c.state.Members {
			if m := &c.state.Members[i]; c.detaches(m) {
				detached = append(detached, m.Name)
			}
		}
		if c.state.CheckStopped(detached...) == nil {
			c.want("stopped", cluster.Command{Stop: &cluster.StopStep{Step: cluster.StopDone, Detached: detached}})
		}
	}
}

// hasDaemonsThatStay reports whether a majority of the voters, or an online node, was not asked to stop.
func (c *Core) hasDaemonsThatStay() bool {
	return c.raft.HasQuorum(c.stays) || slices.ContainsFunc(c.state.Members, c.canTakeOver)
}

// stays reports whether a member's daemon runs, and was not asked to stop.
func (c *Core) stays(id uint64) bool {
	if id == c.identity.RaftID {
		return !c.leave.asked
	}
	v := c.peer(c.nodeOf(id))
	return v.Reachable && !v.Packet.Leaving
}

// canTakeOver tells whether a node has joined that was not asked to stop.
func (c *Core) canTakeOver(m cluster.Member) bool {
	return m.State == cluster.NodeOnline && !c.state.IsWitness(&m) && c.stays(m.RaftID)
}

// allLeave reports whether more than one node is up, and all of them were asked to stop.
func (c *Core) allLeave() bool {
	if c.state.FormatInUse() < cluster.FormatClusterStop || !c.shutsDown() {
		return false
	}
	up := 1
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.Name == c.self.Node || m.Off() {
			continue
		}
		if v := c.peer(m.Name); !v.Reachable || !v.Packet.Leaving {
			return false
		}
		up++
	}
	return up > 1
}

// leftAlone refuses a stop of the cluster while a node runs an unmanaged resource, and cannot detach.
func (c *Core) leftAlone() *event.Refusal {
	if r := c.state.CannotStop(c.now.Wall); r != nil {
		return event.Refuse(r.Kind, "%s", r.Text)
	}
	return nil
}

// votesAreBack returns their votes to the nodes that have left gracefully, as far as the running nodes
// remain a majority. Any majority of them all can then start the cluster. It reports whether that is done.
func (c *Core) votesAreBack() bool {
	conf := c.raft.Conf()
	if len(conf.GetVotersOutgoing()) > 0 || c.raft.ConfPending() {
		return false
	}
	if !c.votersRecorded(conf) {
		c.want("voters", cluster.Command{Voters: &cluster.Voters{IDs: slices.Clone(conf.GetVoters())}})
		return false
	}
	voters, heard := len(conf.GetVoters()), 0
	for _, id := range conf.GetVoters() {
		if id == c.identity.RaftID || c.peer(c.nodeOf(id)).Reachable {
			heard++
		}
	}
	left := c.formerVoters()
	add := membership.Target(voters+len(left)) - voters
	for add > 0 && !cluster.IsMajority(heard, voters+add) {
		add--
	}
	if add <= 0 {
		return true
	}
	var changes []*raftpb.ConfChangeSingle
	for _, id := range left[:add] {
		changes = append(changes, &raftpb.ConfChangeSingle{Type: raftpb.ConfChangeAddNode.Enum(), NodeId: &id})
	}
	if err := c.raft.ProposeConf(&raftpb.ConfChangeV2{Changes: changes}); err != nil {
		c.trace("%v", err)
	}
	return false
}

// formerVoters returns the nodes that have given up their votes by leaving, and last a witness that has
// lost its vote to that. The witness thus gets it back only if all of them do, and they are even in number.
func (c *Core) formerVoters() []uint64 {
	var nodes []uint64
	var witness *cluster.Member
	witnessVotes := false
	for i := range c.state.Members {
		m := &c.state.Members[i]
		hasLostItsVote := m.Voted && !m.Voter && c.state.Config.MayVote(m.Name)
		switch {
		case c.state.IsWitness(m) && m.Voter:
			witnessVotes = true
		case !hasLostItsVote:
		case c.state.IsWitness(m):
			witness = m
		case m.State == cluster.NodeOffline:
			nodes = append(nodes, m.RaftID)
		}
	}
	if nodes == nil || witness == nil || witnessVotes {
		return nodes
	}
	return append(nodes, witness.RaftID)
}

// leadAgain ends the stop when a majority of the voters are daemons that have started since. A single
// daemon that systemd has restarted, while the others are about to exit, therefore starts nothing.
func (c *Core) leadAgain() {
	majorityIsNew := c.raft.HasQuorum(func(id uint64) bool {
		m := c.state.Member(c.nodeOf(id))
		switch {
		case m == nil:
			return false
		case id == c.identity.RaftID:
			return c.self.Counter > m.Incarnation.Counter
		}
		v := c.peer(m.Name)
		return v.Reachable && v.Packet.Counter > m.Incarnation.Counter
	})
	if c.settled() && majorityIsNew {
		c.want("start", cluster.Command{Stop: &cluster.StopStep{Step: cluster.StopOver}})
	}
}
