package core

import (
	"cmp"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"linuxha/internal/cluster"
	"linuxha/internal/core/heartbeat"
)

// fullMesh is the number of members up to which every node watches all others.
const fullMesh = 16

// watching is the set of nodes with which this one exchanges heartbeats. It sends them to the nodes that
// it watches, and answers those that watch it. So two nodes hear each other as soon as one of them
// wants to, even if they disagree about the voters.
//
// In a large cluster the voters watch all members, and a satellite watches only the voters.
type watching struct {
	narrow  bool          // this node watches only those in named
	widened time.Duration // when that last ended; 0: it never was so
	named   []string      // the voters and the sought members, sorted; nil in a small cluster
	seeks   []string      // the members for which this node asks the others to listen

	voters []string // by the state and the configuration below
	state  *cluster.State
	conf   *raftpb.ConfState
}

// members are those of the applied state, or those that a joining node was told of.
func (c *Core) members() []cluster.Member {
	if len(c.state.Members) == 0 {
		return c.options.Peers
	}
	return c.state.Members
}

// isPeer tells whether name is that of another member.
func (c *Core) isPeer(name string) bool {
	if len(c.state.Members) == 0 {
		return name != c.self.Node && slices.ContainsFunc(c.options.Peers, func(m cluster.Member) bool { return m.Name == name })
	}
	return name != c.self.Node && c.state.Member(name) != nil
}

// large tells whether satellites do without each other's heartbeats.
func (c *Core) large() bool {
	return len(c.members()) > cmp.Or(c.options.FullMesh, fullMesh)
}

// mayDecide reports whether this node votes or leads, or is about to do so alone.
func (c *Core) mayDecide() bool {
	return c.raft.IsVoter(c.identity.RaftID) || c.raft.Leads() || c.forcing != nil || c.fork != nil
}

// keepWatching follows the voters and the searches. A node that may decide watches all members.
func (c *Core) keepWatching() {
	w := &c.watch
	narrow := c.large() && !c.mayDecide()
	if w.narrow && !narrow {
		w.widened = c.now.Mono
	}
	w.narrow = narrow
	if !c.large() {
		w.named, w.seeks = nil, nil
		return
	}
	w.seeks = c.seeks()
	w.named = c.detector.AppendSought(append(append(w.named[:0], c.voterNames()...), w.seeks...), c.now.Mono)
	slices.Sort(w.named)
	w.named = slices.Compact(w.named)
	if narrow {
		c.detector.Retire(c.now.Mono, w.watches)
	}
}

// voterNames returns the voters of both halves of a joint configuration.
func (c *Core) voterNames() []string {
	w := &c.watch
	if conf := c.raft.Conf(); w.state != c.state || w.conf != conf {
		w.voters, w.state, w.conf = nil, c.state, conf
		for _, id := range slices.Concat(conf.GetVoters(), conf.GetVotersOutgoing()) {
			w.voters = append(w.voters, c.nodeOf(id))
		}
		slices.Sort(w.voters)
	}
	return w.voters
}

func (w *watching) names(node string) bool {
	_, found := slices.BinarySearch(w.named, node)
	return found
}

func (w *watching) watches(node string) bool { return !w.narrow || w.names(node) }

// appendPeers appends the members that this node sends heartbeats to.
func (c *Core) appendPeers(names []string) []string {
	if c.watch.narrow {
		few := c.detector.AppendNames(slices.Clone(c.watch.named))
		slices.Sort(few)
		return append(names, slices.DeleteFunc(slices.Compact(few), func(name string) bool { return !c.isPeer(name) })...)
	}
	members := c.members()
	for i := range members {
		if members[i].Name != c.self.Node {
			names = append(names, members[i].Name)
		}
	}
	return names
}

// watchedFor returns for how long this node has watched all members.
func (c *Core) watchedFor() time.Duration { return c.now.Mono - max(c.started, c.watch.widened) }

// tooSoon tells whether a member's silence may only mean that this node, a satellite until a
// moment ago, has not watched it. Nor was it told then if that member's daemon restarts.
func (c *Core) tooSoon(v *heartbeat.View) bool {
	if c.watch.widened == 0 {
		return false
	}
	hasNotAnswered := v.HeardAt < c.watch.widened
	if hasNotAnswered && c.watchedFor() < c.firstGrace() {
		return true
	}
	return c.watchedFor() < c.detector.Times().Dead
}
