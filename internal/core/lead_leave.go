package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/membership"
)

// departure is what the leader knows of a leaving member.
type departure struct {
	of      cluster.Incarnation
	planned bool          // the transition is done with it
	since   time.Duration // of planned
	look    time.Duration // when to look again what it holds, and why

	ignoresLost bool // it has stopped waiting for the fencing of lost nodes
}

// departureOf returns the departure of a member's present incarnation.
func (c *Core) departureOf(m *cluster.Member) *departure {
	d := c.lead.departures[m.Name]
	if d == nil || d.of != m.Incarnation {
		d = &departure{of: m.Incarnation}
		c.lead.departures[m.Name] = d
	}
	return d
}

// reachShutdown notes that no plan has anything left to stop on a leaving member.
func (c *Core) reachShutdown(m *cluster.Member) {
	if d := c.departureOf(m); !d.planned {
		d.planned, d.since = true, c.now.Mono
	}
}

// offline commits that a leaving node has stopped everything, once the transition has said so,
// nothing is held any more, and its vote is settled.
func (c *Core) offline(m *cluster.Member) {
	c.replanAfterWait(m)
	d, held, detaches := c.departureOf(m), c.state.HeldBy(m), c.detaches(m)
	if c.state.IsWitness(m) || detaches { // no plan need come to its shutdown
		c.reachShutdown(m)
	}
	if !d.planned {
		return
	}
	if c.state.Stop != nil && !c.ignoresLostNodes(m) {
		return // all become offline together
	}
	switch {
	case len(held) > 0 && !detaches:
		c.sayWhatIsHeld(m, held)
	case !c.mayLeave(m), !c.voteIsSettled(m):
	default:
		c.want(stateKey(m.Incarnation, cluster.NodeOffline), cluster.Command{Node: &cluster.NodeChange{
			Incarnation: m.Incarnation, State: cluster.NodeOffline, Reason: cluster.HasLeft, Detached: detaches,
		}})
	}
}

// sayWhatIsHeld raises an alarm about a leaving member whose services do not stop.
func (c *Core) sayWhatIsHeld(m *cluster.Member, held []string) {
	d := c.departureOf(m)
	if c.engine.WorksOn(m.Name) { // A start that was under way at the plan gets its stop from a later one.
		d.look = c.now.Mono + leavePatience
	}
	if c.now.Mono < d.look || c.now.Mono-d.since < leavePatience {
		return
	}
	d.look = c.now.Mono + leavePatience
	why := fmt.Sprintf("%s cannot leave: it still holds %s, which did not stop; stop it manually there, then run: ha resource cleanup", m.Name, strings.Join(held, ", "))
	if alone := c.state.LeftAlone(m.Name, c.now.Wall); alone.Why() != "" {
		if c.state.MayDetach(m) {
			return // when the transition is over
		}
		why = alone.Why() + "; " + alone.Remedy()
	}
	c.alarm("leaves/"+m.Incarnation.Cause()+"/"+why, m.Name, why)
}

// voteIsSettled reports whether a leaving member has given up its vote, or takes it along (SAFETY.md#leaving).
// It gives the vote up where it can, while it still helps to decide that.
func (c *Core) voteIsSettled(m *cluster.Member) bool {
	if !c.raft.IsVoter(m.RaftID) {
		return true
	}
	conf := c.raft.Conf()
	if c.raft.ConfPending() || len(conf.GetVotersOutgoing()) > 0 {
		return false
	}
	votersStay := c.state.Stop != nil
	if !votersStay && len(c.confChanges(conf)) > 0 {
		return false
	}
	if c.soleVoter() {
		return true
	}
	if candidates, _ := c.voteCandidates(conf); membership.MajorityStays(candidates) {
		return m.Name != c.self.Node || votersStay // a leader hands over first
	}
	return c.mayEndQuorum(m)
}

// detaches reports whether a leaving member goes with services running. That is the case if some are
// unmanaged or in maintenance, and everything else there has stopped.
func (c *Core) detaches(m *cluster.Member) bool {
	planIsDue := c.schedule.dirty || c.schedule.waits || c.schedule.deferred
	resultsPending := c.engine.Unseen() || c.engine.Releasing()
	if !c.settled() || planIsDue || resultsPending || !c.state.MayDetach(m) {
		return false
	}
	if c.engine.Active() { // one that waits for a failing fence device never ends
		if !c.departureOf(m).ignoresLost || c.engine.StopsOn(m.Name) {
			return false
		}
	}
	return len(c.state.LeftAlone(m.Name, c.now.Wall).Instances) > 0
}

// mayLeave reports whether a leaving member has stopped all that it is to stop. Until then it votes. If
// no majority would remain without it, it waits a moment longer, in case all nodes are asked to stop.
func (c *Core) mayLeave(m *cluster.Member) bool {
	d := c.departureOf(m)
	hasStopped := d.planned && (len(c.state.HeldBy(m)) == 0 || c.detaches(m))
	if !hasStopped || !c.votersHeardSince(d.since) {
		return false
	}
	return c.now.Mono-d.since >= allAsked || c.majorityStays()
}

// votersHeardSince reports whether every voter that counts as reachable has been heard since a moment.
// One that crashed just before still counts for a dead time, and no vote must be given up on that.
func (c *Core) votersHeardSince(since time.Duration) bool {
	since += c.detector.Times().Interval / 2 // a heartbeat may have waited that long to be read
	return !slices.ContainsFunc(c.raft.Conf().GetVoters(), func(id uint64) bool {
		v := c.peer(c.nodeOf(id))
		return id != c.identity.RaftID && v.Reachable && v.HeardAt < since
	})
}

// majorityStays reports whether the online members are a majority of all that have ever voted, or no
// other node is up that could be asked to stop.
func (c *Core) majorityStays() bool {
	voted, stay, up := 0, 0, 0
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if !m.Off() {
			up++
		}
		if m.Voted {
			voted++
			if m.State == cluster.NodeOnline {
				stay++
			}
		}
	}
	return cluster.IsMajority(stay, voted) || up <= 1
}
