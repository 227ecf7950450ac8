package core

import (
	"slices"
	"strings"

	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

// beat hands new content to the heartbeat thread, if there is any.
func (c *Core) beat() {
	t := c.detector.Times()
	index, term := c.raft.Last()
	p := heartbeat.Packet{
		Node: c.self.Node, Counter: c.self.Counter, Boot: c.self.Boot, RaftID: c.identity.RaftID,
		Leaving: c.shutsDown(), Lineage: c.identity.Lineage.ID, Term: c.raft.Term(), Leader: c.raft.Leader(),
		LastIndex: index, LastTerm: term, Interval: t.Interval,
		Heard: c.detector.AppendHeard(c.scratch.heard[:0], c.now.Mono), Parted: c.hearsParted(),
		Yielded: c.hasYielded(), DiskFailed: c.disk.failed != nil, Watchful: c.raft.Pair() && c.two.surveys.Watchful(),
		Unreported: c.state.Reclassified != nil && c.hasUnreported(), Holds: c.remarks(),
		Tiebreaker: c.tie.keeper.Reach(),
	}
	p.Ancestors = c.ancestors()
	p.Ancestors = p.Ancestors[:min(len(p.Ancestors), heartbeat.MaxAncestors)]
	p.Commit, _ = c.raft.Synced()
	p.Voters = c.raft.Settled()
	lacksMajority := c.raft.Leads() && !c.mayLead()
	if lacksMajority || c.state.Lineage.ID != c.identity.Lineage.ID {
		p.Leader = 0
	}
	peers := c.appendPeers(c.scratch.peers[:0])
	c.scratch.heard, c.scratch.peers = p.Heard, peers
	var notes []event.Note
	if c.large() {
		notes = c.shorten(&p, peers)
	}
	if l := c.lastPacket; l != nil && l.Packet.Equal(&p) && slices.Equal(l.Peers, peers) && slices.Equal(l.Notes, notes) {
		return
	}
	c.scratch.heard, c.scratch.peers = nil, nil // they are given away
	c.lastPacket = &event.Heartbeat{Packet: p, Peers: peers, Notes: notes}
	c.out.Heartbeat = c.lastPacket
}

// shorten keeps a heartbeat from growing with the cluster. That a satellite is heard is told only to
// that satellite, in its note.
func (c *Core) shorten(p *heartbeat.Packet, peers []string) []event.Note {
	notes := make([]event.Note, len(peers))
	for i, name := range peers {
		if c.watch.names(name) {
			continue
		}
		notes[i].Answer = c.watch.narrow
		if at, ok := slices.BinarySearchFunc(p.Heard, name, func(h heartbeat.Heard, name string) int { return strings.Compare(h.Node, name) }); ok {
			notes[i].Heard = p.Heard[at]
		}
	}
	p.Hears, p.Sought = len(p.Heard), c.watch.seeks
	p.Heard = slices.DeleteFunc(p.Heard, func(h heartbeat.Heard) bool { return !c.watch.names(h.Node) })
	return notes
}

// remarks returns what a heartbeat says for the status. It allocates only while the node states something.
func (c *Core) remarks() []heartbeat.Address { return append(slices.Clip(c.holds), c.stated...) }
