package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

const (
	// askTime bounds the question, before quorum is forced, who gives a sign of life.
	askTime = 8 * time.Second
	// switchTime bounds how long fence devices may take to switch off who gives none.
	switchTime = 30 * time.Second
)

// forceRequest is an administrator's request to force quorum, until the new lineage begins.
type forceRequest struct {
	id    uint64 // of the request
	by    string
	only  bool // they only ask what it would mean
	since time.Duration

	vouched []string // the only members that it may leave out; nil: any

	asked    bool          // the silent members are tried at their addresses
	sought   []string      // those of them that the others have yet to listen for
	soughtAt time.Duration // since when they do so for the first ones
	up       []string      // the members that have been reachable meanwhile

	begun    bool                  // nobody gave a sign: the rest is switched off where a device can
	off      []string              // who is left out
	targets  []cluster.Incarnation // of whom a device is still to say so
	switched []string              // of whom one has
}

// forceQuorum takes an administrator's order to go on with this node as the only voter
// (SAFETY.md 7). Every member is asked for a sign of life first, at each of its addresses.
func (c *Core) forceQuorum(id uint64, r *event.Request) {
	refusal := c.mayNotForce()
	if refusal == nil && c.forcing != nil {
		refusal = event.Refuse(cluster.RefusedConflict, "it is already in progress")
	}
	if refusal != nil {
		c.out.Replies = append(c.out.Replies, event.Reply{ID: id, Err: refusal})
		return
	}
	c.forcing = &forceRequest{id: id, by: r.By, only: r.Ask, vouched: r.Vouched, since: c.now.Mono}
}

// askSilent asks the silent members for a sign of life, and tells whether it has. A satellite
// of a large cluster has to find out first who they are.
func (c *Core) askSilent(o *forceRequest) bool {
	if o.asked || c.watchedFor() < c.answerTime() {
		return o.asked
	}
	o.asked, o.since, o.soughtAt = true, c.now.Mono, c.now.Mono
	for _, name := range c.appendPeers(nil) {
		if !c.peer(name).Reachable {
			c.lookAt(name)
			if c.large() {
				o.sought = append(o.sought, name)
			}
		}
	}
	return true
}

// mayNotForce returns what forbids to force quorum on this node, as far as it knows by itself.
func (c *Core) mayNotForce() *event.Refusal {
	switch {
	case c.lead.active || c.leaderHeard():
		return event.Refuse(cluster.RefusedConflict, "the cluster has quorum: there is nothing to force")
	case c.identity.RemovedBy != "" || c.removed(c.identity.RaftID) || c.state.Member(c.self.Node) == nil:
		return event.Refuse(cluster.RefusedConflict, "%s is no longer a member: empty its state, and join it again", c.self.Node)
	case c.fork != nil:
		return event.Refuse(cluster.RefusedConflict, "it is already in progress")
	case !c.state.Config.MayVote(c.self.Node) && !c.hearsFormerVoter():
		return event.Refuse(cluster.RefusedUnsafe, "%s has vote = false and reaches no node that has voted: force quorum on one of those. "+
			"If all are gone, erase the cluster state here, run 'ha init', and adopt this node's database or restore a backup; "+
			"erase the former hosts' cluster state before they are connected again. "+
			"Follow \"Taking over with a distant copy\" in docs/operate/recovery.md", c.self.Node)
	case c.frozen():
		return event.Refuse(cluster.RefusedUnsafe, "%s; decide which one to keep, and stop the other first", c.partedWhy)
	}
	if who := c.knowsMore(); who != "" {
		return event.Refuse(cluster.RefusedConflict, "%s has a newer log than %s: force quorum there", who, c.self.Node)
	}
	return nil
}

// hearsFormerVoter tells whether this node, or one that it reaches, has ever voted. A booted voter
// waits only for those.
func (c *Core) hearsFormerVoter() bool {
	return slices.ContainsFunc(c.state.Members, func(m cluster.Member) bool {
		return m.Voted && (m.Name == c.self.Node || c.peer(m.Name).Reachable)
	})
}

// knowsMore returns who is heard and has a newer log than this node, "" if nobody has.
func (c *Core) knowsMore() string {
	index, term := c.raft.Last()
	for _, v := range c.detector.Peers(c.now.Mono) {
		p := &v.Packet
		if !v.Heard {
			continue
		}
		descends := slices.ContainsFunc(p.Ancestors, func(a heartbeat.Ancestor) bool { return a.Lineage == c.identity.Lineage.ID })
		if descends || p.Lineage == c.identity.Lineage.ID && (p.LastTerm > term || p.LastTerm == term && p.LastIndex > index) {
			return p.Node
		}
	}
	return ""
}

// keepOrder goes on with the order: it is refused as soon as anyone that would be left
// out gives a sign of life, and carried out when nobody does.
func (c *Core) keepOrder() {
	o := c.forcing
	if o == nil {
		return
	}
	if !o.begun {
		refusal := c.mayNotForce()
		done := false
		if refusal == nil && c.askSilent(o) {
			done, refusal = c.leftOut(o)
			done = c.searchedAll(o) && done
		}
		if refusal == nil && done {
			done, refusal = c.tiebreakerSign()
		}
		if refusal != nil {
			c.answerOrder(event.Reply{Err: refusal})
			c.forcing = nil
		} else if done {
			c.answerOrder(event.Reply{Off: o.off, Text: c.mayBeLost(o.off)})
			c.beginForcing(o)
		}
		return
	}
	if c.overtaken(o) {
		c.trace("quorum is not forced after all: an excluded node or a leader is reachable")
		c.forcing = nil
		return
	}
	if len(o.targets) > 0 && c.now.Mono-o.since < switchTime || c.revokesRecord(o) {
		return // the devices, or the store, are at work
	}
	c.forcing = nil
	reason := event.Forced{Off: o.off, Result: cluster.FencingConfirmed, By: o.by, Switched: o.switched}
	if c.soleVoter() && c.state.Lineage.ID != c.identity.Lineage.ID {
		// Its forced lineage is on this disk only, and its first entry waits for this very
		// word: another one could not say where it comes from.
		if before := c.identity.Forced; before != nil {
			for _, name := range before.Off {
				if !slices.Contains(o.off, name) {
					reason.Off = append(reason.Off, name)
				}
			}
		}
		c.identity.Forced = &reason
		c.becomeSure("")
		return
	}
	c.fork = &forking{reason: reason}
}

// overtaken tells whether the cluster has come back while the order waited for a device or the store.
func (c *Core) overtaken(o *forceRequest) bool {
	isBack := func(name string) bool { return c.peer(name).Reachable }
	return slices.ContainsFunc(o.off, isBack) || c.leaderHeard() && !c.raft.Leads()
}

// beginForcing has whoever is left out switched off, where a fence device can.
func (c *Core) beginForcing(o *forceRequest) {
	if o.only {
		c.forcing = nil
		return
	}
	c.trace("quorum is forced by %s; left out: %v", o.by, o.off)
	o.begun, o.since = true, c.now.Mono
	for _, name := range o.off {
		if m := c.state.Member(name); m != nil && c.canEnd(name) {
			o.targets = append(o.targets, c.newestOf(m))
		}
	}
}

func (c *Core) answerOrder(r event.Reply) {
	r.ID = c.forcing.id
	c.out.Replies = append(c.out.Replies, r)
}

// leftOut finds who gives no sign at all: done tells whether all have been asked. Whoever
// gives one is up, and is not left out.
func (c *Core) leftOut(o *forceRequest) (done bool, refusal *event.Refusal) {
	done, o.off = true, nil
	for _, name := range c.appendPeers(nil) {
		v, _ := c.detector.Peer(c.now.Mono, name)
		if c.peer(name).Reachable || v.Heard && c.follows(&v.Packet) {
			if !slices.Contains(o.up, name) {
				o.up = append(o.up, name)
			}
			continue // it will vote, or be let in
		}
		if who := c.hearer(name); who != "" {
			return true, event.Refuse(cluster.RefusedUnsafe, "%s still receives heartbeats from %s, so it is not off; power it off and try again", who, name)
		}
		s := c.boot.signs[name]
		if s == nil || s.at < o.since {
			if c.now.Mono-o.since < askTime {
				done = false
				continue
			}
			s = &sign{} // it was tried for long enough
		}
		switch s.Sign {
		case event.SignAsks:
			continue // it is up, and wants to be let in: what it holds stays its own until it has reported
		case event.SignRefuses:
			return true, event.Refuse(cluster.RefusedUnsafe, "%s is up, and ha is not running there: start it there first, it may have a newer log than %s; or power it off, and try again", name, c.self.Node)
		case event.SignForeign:
			return true, event.Refuse(cluster.RefusedUnsafe, "at the address of %s a node of another cluster answers, called %s: if the cluster was recreated, empty the state of %s and let it join; if not, power that node off, or give it another address, and try again", name, s.Cluster, c.self.Node)
		case event.SignOurs, event.SignIdle:
			return true, event.Refuse(cluster.RefusedUnsafe, "%s responds on its port, so it is not off; power it off and try again", name)
		}
		if slices.Contains(o.up, name) || o.vouched != nil && !slices.Contains(o.vouched, name) {
			return true, event.Refuse(cluster.RefusedUnsafe, "%s was reachable a moment ago, so it may still be running; reconnect it or power it off, and try again", name)
		}
		o.off = append(o.off, name)
	}
	if !done || len(o.off) > 0 || c.soleVoter() && !c.sure() {
		return done, nil
	}
	if slices.ContainsFunc(c.state.Members, func(m cluster.Member) bool { return c.signOf(m.Name).Sign == event.SignAsks }) {
		return done, nil
	}
	return done, event.Refuse(cluster.RefusedConflict, "every member is reachable: they will elect a leader automatically")
}

// mayBeLost says what people give up with those who are left out.
func (c *Core) mayBeLost(off []string) string {
	if len(off) == 0 {
		return ""
	}
	self := c.state.Member(c.self.Node)
	since := "since " + c.lastKnown().Format(time.DateTime)
	if self != nil && (self.State == cluster.NodeOffline || self.State == cluster.NodeLeaving) {
		since = fmt.Sprintf("since %s left at %s", c.self.Node, self.Since.Format(time.DateTime))
	}
	return fmt.Sprintf("the changes that %s committed, and the data that services wrote there, %s", strings.Join(off, " and "), since)
}

// lastKnown is the time of the newest thing that this node's state knows of.
func (c *Core) lastKnown() time.Time {
	newest := c.state.Facts.LastEvent
	for i := range c.state.Members {
		if since := c.state.Members[i].Since; since.After(newest) {
			newest = since
		}
	}
	return newest
}

// switchedOff notes how a device's call for one of those ended: where it failed,
// people's word has to do.
func (c *Core) switchedOff(end cluster.FenceEnd) {
	o := c.forcing
	o.targets = slices.DeleteFunc(o.targets, func(t cluster.Incarnation) bool { return t == end.Target })
	if end.Result == cluster.FencingOK {
		o.switched = append(o.switched, end.Target.Node)
	}
}
