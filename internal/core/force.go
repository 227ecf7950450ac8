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
	// askTime bounds the search for signs of life before quorum is forced.
	askTime = 8 * time.Second
	// switchTime bounds how long fence devices may take to switch off the excluded members.
	switchTime = 30 * time.Second
)

// forceRequest is an administrator's request to force quorum, until the new lineage begins.
type forceRequest struct {
	id      uint64 // of the request
	by      string
	dryRun  bool // the administrator only asks what it would mean
	since   time.Duration
	vouched []string // the only members that it may exclude; nil: any

	asked    bool          // the addresses of the unreachable members are being tried
	sought   []string      // those of them that the other nodes have yet to listen for
	soughtAt time.Duration // since when they listen for the first of those
	up       []string      // the members that have been reachable during the request

	begun    bool                  // no excluded member showed a sign of life, and devices switch them off
	off      []string              // the excluded members
	targets  []cluster.Incarnation // those whose device has not answered yet
	switched []string              // those that a device has switched off
}

// isForcing reports whether a request to force quorum was accepted, and is being carried out.
func (c *Core) isForcing() bool { return c.forcing != nil && c.forcing.begun }

// forceQuorum takes an administrator's request to continue with this node as the only voter
// (SAFETY.md#forced-quorum). Every member is first asked for a sign of life, at each of its addresses.
func (c *Core) forceQuorum(id uint64, r *event.Request) {
	refusal := c.checkForce()
	if refusal == nil && c.forcing != nil {
		refusal = event.Refuse(cluster.RefusedConflict, "it is already in progress")
	}
	if refusal != nil {
		c.out.Replies = append(c.out.Replies, event.Reply{ID: id, Err: refusal})
		return
	}
	c.forcing = &forceRequest{id: id, by: r.By, dryRun: r.Ask, vouched: r.Vouched, since: c.now.Mono}
}

// askSilent asks the unreachable members for a sign of life, and reports whether it has done so. A
// satellite of a large cluster first has to find out which members those are.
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

// checkForce returns the refusal that this node can give without asking other members, or nil.
func (c *Core) checkForce() *event.Refusal {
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
	case c.hasDiverged():
		return event.Refuse(cluster.RefusedUnsafe, "%s; decide which one to keep, and stop the other first", c.partedWhy)
	}
	if who, found := c.peerWithNewerLog(); found {
		return event.Refuse(cluster.RefusedConflict, "%s has a newer log than %s: force quorum there", who, c.self.Node)
	}
	return nil
}

// hearsFormerVoter reports whether this node, or one that it reaches, has ever voted. A booted voter
// waits only for such members.
func (c *Core) hearsFormerVoter() bool {
	return slices.ContainsFunc(c.state.Members, func(m cluster.Member) bool {
		return m.Voted && (m.Name == c.self.Node || c.peer(m.Name).Reachable)
	})
}

// peerWithNewerLog returns a node that this one hears, and whose log is newer.
func (c *Core) peerWithNewerLog() (name string, found bool) {
	isOurs := func(a heartbeat.Ancestor) bool { return a.Lineage == c.identity.Lineage.ID }
	for _, v := range c.detector.Peers(c.now.Mono) {
		if !v.Heard {
			continue
		}
		p := &v.Packet
		descendsFromOurs := slices.ContainsFunc(p.Ancestors, isOurs)
		isAhead := p.Lineage == c.identity.Lineage.ID && c.endOfLog().isBefore(position{p.LastTerm, p.LastIndex})
		if descendsFromOurs || isAhead {
			return p.Node, true
		}
	}
	return "", false
}

// keepForcing advances a request to force quorum.
func (c *Core) keepForcing() {
	switch o := c.forcing; {
	case o == nil:
	case o.begun:
		c.completeForcing(o)
	default:
		c.examineForcing(o)
	}
}

// examineForcing refuses the request as soon as a member that it would exclude shows a sign of life,
// and accepts it once all have been asked.
func (c *Core) examineForcing(o *forceRequest) {
	refusal := c.checkForce()
	done := false
	if refusal == nil && c.askSilent(o) {
		done, refusal = c.findExcluded(o)
		done = c.searchedAll(o) && done
	}
	if refusal == nil && done {
		done, refusal = c.tiebreakerSign()
	}
	if refusal != nil {
		c.answerForcing(event.Reply{Err: refusal})
		c.forcing = nil
	} else if done {
		c.answerForcing(event.Reply{Off: o.off, Text: c.mayBeLost(o.off)})
		c.beginForcing(o)
	}
}

// completeForcing begins the new lineage once the fence devices and the tie-breaker's store have answered.
func (c *Core) completeForcing(o *forceRequest) {
	if c.overtaken(o) {
		c.trace("quorum is not forced after all: an excluded node or a leader is reachable")
		c.forcing = nil
		return
	}
	awaitsDevices := len(o.targets) > 0 && c.now.Mono-o.since < switchTime
	if awaitsDevices || c.revokesRecord(o) {
		return
	}
	c.forcing = nil
	reason := event.Forced{Off: o.off, Result: cluster.FencingConfirmed, By: o.by, Switched: o.switched}
	hasUncommittedLineage := c.soleVoter() && c.state.Lineage.ID != c.identity.Lineage.ID
	if !hasUncommittedLineage {
		c.fork = &forking{reason: reason}
		return
	}
	// An earlier fork is only on this disk, and its first entry waits for this request. The node
	// continues with that lineage, because a further one could not state where it came from.
	if before := c.identity.Forced; before != nil {
		for _, name := range before.Off {
			if !slices.Contains(o.off, name) {
				reason.Off = append(reason.Off, name)
			}
		}
	}
	c.identity.Forced = &reason
	c.becomeSure("")
}

// overtaken reports whether the cluster has come back while the request waited for a device or the store.
func (c *Core) overtaken(o *forceRequest) bool {
	isBack := func(name string) bool { return c.peer(name).Reachable }
	return slices.ContainsFunc(o.off, isBack) || c.followsLeader()
}

// beginForcing has the excluded members switched off, as far as fence devices can.
func (c *Core) beginForcing(o *forceRequest) {
	if o.dryRun {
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

func (c *Core) answerForcing(r event.Reply) {
	r.ID = c.forcing.id
	c.out.Replies = append(c.out.Replies, r)
}

// findExcluded lists the members that show no sign of life in o.off, and reports whether all have been
// asked. It refuses if a member is up but could not take part in the new lineage.
func (c *Core) findExcluded(o *forceRequest) (done bool, refusal *event.Refusal) {
	done, o.off = true, nil
	for _, name := range c.appendPeers(nil) {
		v, _ := c.detector.Peer(c.now.Mono, name)
		canRejoin := v.Heard && c.follows(&v.Packet)
		if c.peer(name).Reachable || canRejoin {
			if !slices.Contains(o.up, name) {
				o.up = append(o.up, name)
			}
			continue
		}
		if who, isHeard := c.hearer(name); isHeard {
			return true, stillHeard(who, name)
		}
		s := c.boot.signs[name]
		if s == nil || s.at < o.since {
			if c.now.Mono-o.since < askTime {
				done = false
				continue
			}
			s = &sign{} // It was tried for long enough.
		}
		switch s.Sign {
		case event.SignAsks:
			continue // It is up and asks to rejoin, so it keeps its grants until it has reported.
		case event.SignRefuses:
			return true, event.Refuse(cluster.RefusedUnsafe, "%s is up, and ha is not running there: start it there first, it may have a newer log than %s; or power it off, and try again", name, c.self.Node)
		case event.SignForeign:
			return true, event.Refuse(cluster.RefusedUnsafe, "at the address of %s a node of another cluster answers, called %s: if the cluster was recreated, empty the state of %s and let it join; if not, power that node off, or give it another address, and try again", name, s.Cluster, c.self.Node)
		case event.SignOurs, event.SignIdle:
			return true, event.Refuse(cluster.RefusedUnsafe, "%s responds on its port, so it is not off; power it off and try again", name)
		}
		isUnconfirmed := o.vouched != nil && !slices.Contains(o.vouched, name)
		if slices.Contains(o.up, name) || isUnconfirmed {
			return true, event.Refuse(cluster.RefusedUnsafe, "%s was reachable a moment ago, so it may still be running; reconnect it or power it off, and try again", name)
		}
		o.off = append(o.off, name)
	}
	if done && len(o.off) == 0 && c.electsWithoutForce() {
		return true, event.Refuse(cluster.RefusedConflict, "every member is reachable: they will elect a leader automatically")
	}
	return done, nil
}

// electsWithoutForce reports whether members that are all up will find a leader by themselves. A booted
// sole voter may be waiting in vain, and a member without state cannot vote.
func (c *Core) electsWithoutForce() bool {
	if c.soleVoter() && !c.mayLeadSinceBoot() {
		return false
	}
	hasNoState := func(m cluster.Member) bool { return c.signOf(m.Name).Sign == event.SignAsks }
	return !slices.ContainsFunc(c.state.Members, hasNoState)
}

// mayBeLost describes what the administrator gives up with the excluded members.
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

// lastKnown returns the time of the newest change in this node's state.
func (c *Core) lastKnown() time.Time {
	newest := c.state.Facts.LastEvent
	for i := range c.state.Members {
		if since := c.state.Members[i].Since; since.After(newest) {
			newest = since
		}
	}
	return newest
}

// switchedOff takes the result of the fencing of an excluded member. If it has failed, the
// administrator's confirmation has to do.
func (c *Core) switchedOff(end cluster.FenceEnd) {
	o := c.forcing
	o.targets = slices.DeleteFunc(o.targets, func(t cluster.Incarnation) bool { return t == end.Target })
	if end.Result == cluster.FencingOK {
		o.switched = append(o.switched, end.Target.Node)
	}
}
