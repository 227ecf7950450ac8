package core

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"
)

// Whatever a voter of a large cluster does costs it something for each member. So it does
// things less often there, and more of them at a time.

// gatherNews is how long the news of satellites may wait for more. Each look at them costs
// a voter a pass over all members, and a thousand of them answer at the same moment.
const gatherNews = 5 * time.Millisecond

// fromCrowd tells whether a Raft id is that of a satellite in a large cluster whose voter this node is.
func (c *Core) fromCrowd(id uint64) bool {
	return !c.watch.narrow && c.large() && !c.raft.IsVoter(id)
}

const (
	// entryCost is the pause between two entries for each member, which receives and acknowledges them.
	entryCost = 100 * time.Microsecond
	// entryBurst is how many entries do not wait after a rest: more than a failover has.
	entryBurst = 16
)

// nextEntry returns when the leader may propose what it wants itself. Hundreds of hosts that
// boot together would otherwise leave it no time for their heartbeats.
func (c *Core) nextEntry() time.Duration { return c.lead.busy - entryBurst*c.entryTime() }

// noteEntry counts an entry that was proposed.
func (c *Core) noteEntry() { c.lead.busy = max(c.lead.busy, c.now.Mono) + c.entryTime() }

func (c *Core) entryTime() time.Duration {
	if !c.large() {
		return 0
	}
	return time.Duration(len(c.state.Members)) * entryCost
}

// sparesCrowd reports whether a Raft heartbeat is withheld from a satellite. The leader sends one to all
// members at every tick while any is behind, and for every confirmation. A satellite needs it only to
// have lost entries sent again.
func (c *Core) sparesCrowd(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgHeartbeat || !c.fromCrowd(m.GetTo()) {
		return false
	}
	if c.now.Mono-c.lead.crowdBeat >= c.detector.Times().Dead/2 {
		c.lead.crowdBeat = c.now.Mono
	}
	return c.lead.crowdBeat != c.now.Mono
}
