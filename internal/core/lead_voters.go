package core

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"linuxha/internal/cluster"
	"linuxha/internal/core/membership"
)

// nearlyAll is how many entries a node may lack and still count as caught up.
const nearlyAll = 64

// reviewVoters brings Raft's configuration in line with the members (SAFETY.md#voters). Every member that
// was heard gets the log, and some of them vote.
func (c *Core) reviewVoters() {
	conf := c.raft.Conf()
	if len(conf.GetVotersOutgoing()) > 0 {
		return // a change is under way
	}
	if c.recovering() {
		return
	}
	if !c.votersRecorded(conf) {
		c.want("voters", cluster.Command{Voters: &cluster.Voters{IDs: slices.Clone(conf.GetVoters())}})
		return
	}
	if c.lead.confIndex == c.raft.ConfIndex() && c.isWithin(5*c.detector.Times().Interval, c.lead.confAt) {
		return // The last proposal may still be committed.
	}
	if c.lead.seats == (seats{c.state, c.raft.ConfIndex()}) || c.now.Mono < c.lead.confAt+4*c.entryTime() {
		return
	}
	changes := c.confChanges(conf)
	if c.state.Stop != nil || c.allLeave() {
		// Any majority of the voters is to start the cluster again, so they stay. A node that has joined
		// still gets the log, because it has to report what runs there.
		changes = slices.DeleteFunc(changes, func(x *raftpb.ConfChangeSingle) bool {
			return x.GetType() != raftpb.ConfChangeAddLearnerNode || slices.Contains(conf.GetVoters(), x.GetNodeId())
		})
	}
	if len(changes) == 0 {
		if c.votersAreFinal(conf) {
			c.lead.seats = seats{c.state, c.raft.ConfIndex()}
		}
		return
	}
	c.lead.confAt, c.lead.confIndex = c.now.Mono, c.raft.ConfIndex()
	if err := c.raft.ProposeConf(&raftpb.ConfChangeV2{Changes: changes}); err != nil {
		c.trace("%v", err)
	}
}

// votersAreFinal reports whether only a change of the state can call for other voters.
func (c *Core) votersAreFinal(conf *raftpb.ConfState) bool {
	voters := len(conf.GetVoters())
	if voters+len(conf.GetLearners()) != len(c.state.Members) {
		return false
	}
	hasFreeSeat := !c.large() || voters != membership.MaxVoters
	return !slices.ContainsFunc(c.state.Members, func(m cluster.Member) bool {
		mayVote := c.state.Config.MayVote(m.Name)
		resigns := m.Voter && !mayVote
		mayGetSeat := !m.Voter && mayVote && hasFreeSeat
		return m.State != cluster.NodeOnline || resigns || mayGetSeat
	})
}

// seats is the newest state and configuration in which every member is online, and no seat is
// left to give: as long as both stand, nothing else can change who votes.
type seats struct {
	state *cluster.State
	conf  uint64
}

// votersRecorded tells whether State has the voters that Raft has.
func (c *Core) votersRecorded(conf *raftpb.ConfState) bool {
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.Voter != slices.Contains(conf.GetVoters(), m.RaftID) {
			return false
		}
	}
	return true
}

// voteCandidates returns all members and the voters that were removed, and the Raft IDs of reachable members
// that Raft does not know yet.
func (c *Core) voteCandidates(conf *raftpb.ConfState) (candidates []membership.Candidate, newcomers []uint64) {
	members, near, commit := memberIDs(c.state), map[uint64]bool{}, c.raft.Commit()
	c.raft.EachReplica(func(id, match uint64, flows bool) bool {
		near[id] = flows && match+nearlyAll > commit
		return true
	})
	for i := range c.state.Members {
		m := &c.state.Members[i]
		_, known := near[m.RaftID]
		v := c.peer(m.Name)
		self := m.Name == c.self.Node
		if !known && v.Reachable && v.Packet.RaftID == m.RaftID {
			newcomers = append(newcomers, m.RaftID)
		}
		voter := slices.Contains(conf.GetVoters(), m.RaftID)
		caughtUp := self || voter // of voters it does not matter
		if known && !caughtUp && v.Reachable {
			caughtUp = near[m.RaftID] && v.Packet.Voters >= c.raft.ConfIndex() && c.mayAddVoter()
		}
		candidates = append(candidates, membership.Candidate{
			ID: m.RaftID, Name: m.Name, Voter: voter, Witness: c.state.IsWitness(m), NoVote: !c.state.Config.MayVote(m.Name), Leader: self, CaughtUp: caughtUp,
			Online: m.State == cluster.NodeOnline, Heard: self || v.Reachable, Off: m.Off(),
			HasLog:   known && m.Incarnation.Counter > 0,
			Stopping: m.State == cluster.NodeLeaving,
			Leaving:  m.State == cluster.NodeLeaving && len(c.state.Members) > 1 && c.mayLeave(m),
		})
	}
	for _, id := range conf.GetVoters() {
		if !members[id] { // of a member that was removed, or came back with an empty disk
			candidates = append(candidates, membership.Candidate{ID: id, Voter: true, Off: true})
		}
	}
	return candidates, newcomers
}

func memberIDs(s *cluster.State) map[uint64]bool {
	ids := make(map[uint64]bool, len(s.Members))
	for i := range s.Members {
		ids[s.Members[i].RaftID] = true
	}
	return ids
}

func (c *Core) confChanges(conf *raftpb.ConfState) []*raftpb.ConfChangeSingle {
	var changes []*raftpb.ConfChangeSingle
	change := func(t raftpb.ConfChangeType, id uint64) {
		changes = append(changes, &raftpb.ConfChangeSingle{Type: t.Enum(), NodeId: &id})
	}
	candidates, newcomers := c.voteCandidates(conf)
	for _, id := range newcomers {
		change(raftpb.ConfChangeAddLearnerNode, id)
	}
	members := memberIDs(c.state)
	next := membership.Next(candidates, membership.NeedThird(c.state))
	for _, id := range next {
		if !slices.Contains(conf.GetVoters(), id) {
			change(raftpb.ConfChangeAddNode, id)
		}
	}
	for _, id := range conf.GetVoters() {
		switch {
		case slices.Contains(next, id):
		case members[id]:
			change(raftpb.ConfChangeAddLearnerNode, id)
		default:
			change(raftpb.ConfChangeRemoveNode, id)
		}
	}
	for _, id := range conf.GetLearners() {
		if !members[id] {
			change(raftpb.ConfChangeRemoveNode, id)
		}
	}
	return changes
}
