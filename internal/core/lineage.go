package core

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

// knowsLineage reports whether the applied state shows where this node's lineage comes from. The state
// of a node that is still catching up does not.
func (c *Core) knowsLineage() bool {
	own, applied := &c.identity.Lineage, c.state.Lineage.ID
	if applied == "" {
		return false
	}
	return applied == own.ID || applied == own.Parent
}

// ancestors returns the lineages that ours came from, newest first, each with the
// last index that it shares with ours; none while that is not known.
func (c *Core) ancestors() []heartbeat.Ancestor {
	if !c.knowsLineage() {
		return nil
	}
	var list []heartbeat.Ancestor
	branch := c.state.Lineage.Branch
	if own := &c.identity.Lineage; c.state.Lineage.ID != own.ID {
		// The fork is on the disk, and not in the applied state yet.
		list = append(list, heartbeat.Ancestor{Lineage: c.state.Lineage.ID, Branch: own.Branch})
		branch = min(branch, own.Branch)
	}
	for i := range c.state.Former {
		f := &c.state.Former[i]
		list = append(list, heartbeat.Ancestor{Lineage: f.ID, Branch: branch})
		branch = min(branch, f.Branch)
	}
	return list
}

// related reports whether a lineage is this node's, or one of its ancestors.
func (c *Core) related(lineage string) bool {
	return lineage == c.identity.Lineage.ID || slices.ContainsFunc(c.ancestors(), func(a heartbeat.Ancestor) bool { return a.Lineage == lineage })
}

// parting is what the heartbeats of one node show of a lineage that has diverged from this node's.
type parting struct {
	lineage string // of that node, if it has the diverged lineage itself
	why     string // how it has diverged
	told    bool   // that node has this node's lineage, and reaches a node with the diverged one
}

// relation is what follows from a comparison with another node's lineage.
type relation int

const (
	harmless   relation = iota // the other lineage has no leader or no commit of its own, or too little is known
	superseded                 // the other lineage has all of this node's commits, and continues
	diverged                   // the other lineage has a leader, and each lacks commits of the other
)

// meet compares the lineage in a heartbeat with this node's (SAFETY.md#diverged-logs). A superseded node
// rejoins. After a divergence both logs are kept, and neither side grants anything while they reach
// each other.
func (c *Core) meet(p *heartbeat.Packet) {
	own := c.identity.Lineage.ID
	known, parted := c.parted[p.Node]
	switch {
	case p.Lineage == own:
		if p.Parted {
			c.part(p.Node, parting{told: true})
		} else if parted {
			c.together(p.Node)
		}
		return
	case p.Lineage == "" || own == "":
		return
	case parted && known.lineage == p.Lineage:
		return // Lineages that have diverged never converge again.
	}
	switch r, how := c.compare(p); r {
	case superseded:
		c.exit(event.Exit{Code: 1, Rejoin: true, History: p.Lineage, Reason: "the cluster continued without this node, led by " + p.Node})
	case diverged:
		c.part(p.Node, parting{lineage: p.Lineage, why: how})
	}
}

// compare returns this node's relation to the sender of a packet with another lineage, and describes a
// divergence. A lineage without a leader never counts as diverged, so that it cannot block a working cluster.
func (c *Core) compare(p *heartbeat.Packet) (r relation, how string) {
	hasLeader := p.Leader != 0
	for _, a := range p.Ancestors {
		if a.Lineage != c.identity.Lineage.ID {
			continue
		}
		hasOurCommits := a.Branch >= c.raft.Commit()
		senderLeads := hasLeader && p.Leader == p.RaftID
		switch {
		case !hasOurCommits && hasLeader:
			return diverged, "it branched from ours and lacks what was committed here after that"
		case hasOurCommits && senderLeads:
			return superseded, ""
		case hasOurCommits && c.unfencedPair(): // The other node may be unable to lead until this one asks to rejoin.
			return superseded, ""
		}
		return harmless, ""
	}
	for _, a := range c.ancestors() {
		if a.Lineage != p.Lineage {
			continue
		}
		if a.Branch < p.Commit && hasLeader {
			return diverged, "ours branched from it and lacks what was committed there after that"
		}
		return harmless, ""
	}
	if c.knowsLineage() && p.Commit > 0 && hasLeader {
		return diverged, "neither came from the other"
	}
	return harmless, ""
}

// part notes that a node has a diverged lineage, or reaches one. From now on this side grants and fences
// nothing, because only an administrator can decide which log to keep.
func (c *Core) part(node string, x parting) {
	if c.parted[node] == x {
		return
	}
	c.parted[node] = x
	c.sayParted()
	c.trace("ALARM: %s", c.partedWhy)
	if c.hasDiverged() && c.lead.term != 0 {
		c.engine.Abort(c.now, "another history of this cluster is heard")
	}
}

// together notes that a node no longer shows a diverged lineage.
func (c *Core) together(node string) {
	delete(c.parted, node)
	c.sayParted()
	c.trace("no other history is heard by %s any more; left: %d", node, len(c.parted))
}

// hasDiverged reports whether this side must not grant or fence, because one of its nodes reaches a diverged lineage.
func (c *Core) hasDiverged() bool {
	return len(c.parted) > 0
}

// hearsParted reports whether this node itself reaches a diverged lineage.
func (c *Core) hearsParted() bool {
	for _, x := range c.parted {
		if !x.told {
			return true
		}
	}
	return false
}

// sayParted words the divergence for the administrator.
func (c *Core) sayParted() {
	c.partedWhy = ""
	if len(c.parted) == 0 {
		return
	}
	nodes := slices.SortedFunc(maps.Keys(c.parted), func(a, b string) int {
		return cmp.Or(compareBool(c.parted[a].told, c.parted[b].told), cmp.Compare(a, b))
	})
	first := c.parted[nodes[0]]
	what := fmt.Sprintf("%s has another history of this cluster (lineage %.8s, ours %.8s; %s)", nodes[0], first.lineage, c.identity.Lineage.ID, first.why)
	if first.told {
		what = fmt.Sprintf("%s can reach a node that has another history of this cluster", nodes[0])
	}
	c.partedWhy = what + ": split brain, each side has continued without the other; services keep running, but this side starts, moves and fences nothing while it can reach the other"
}

// reunite forgets each divergence whose node has become unreachable, or has rejoined this lineage.
func (c *Core) reunite() {
	for _, node := range slices.Sorted(maps.Keys(c.parted)) {
		v, _ := c.detector.Peer(c.now.Mono, node)
		hasRejoined := !c.parted[node].told && v.Packet.Lineage == c.identity.Lineage.ID
		if !v.Heard || hasRejoined {
			c.together(node)
		}
	}
}
