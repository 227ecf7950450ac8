package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/membership"
)

// departure is a leaving member that the transition is done with.
type departure struct {
	of    cluster.Incarnation
	since time.Duration
	look  time.Duration // when to look again what it holds, and why
}

// offline commits that a leaving node has stopped everything, once the transition
// has said so, nothing is held any more, and its vote is not needed.
func (c *Core) offline(m *cluster.Member) {
	if c.state.Stop != nil {
		return // all become offline together
	}
	d := c.lead.departures[m.Name]
	detaches := c.detaches(m)
	if d.of != m.Incarnation && (c.state.IsWitness(m) || detaches) { // no plan need come to its shutdown
		d = departure{of: m.Incarnation, since: c.now.Mono}
		c.lead.departures[m.Name] = d
	}
	if d.of != m.Incarnation {
		return
	}
	why := ""
	switch held := c.state.HeldBy(m); {
	case len(held) > 0 && !detaches:
		if c.now.Mono < d.look {
			return
		}
		d.look = c.now.Mono + leavePatience
		c.lead.departures[m.Name] = d
		if alone := c.state.LeftAlone(m.Name, c.now.Wall); alone.Why() != "" {
			if c.state.MayDetach(m) {
				return // when the transition is over
			}
			why = alone.Why() + "; " + alone.Remedy()
			break
		}
		list := strings.Join(held, ", ")
		why = fmt.Sprintf("%s cannot leave: it still holds %s, which did not stop; stop it manually there, then run: ha resource cleanup", m.Name, list)
	case !c.mayLeave(m):
		return
	case c.raft.IsVoter(m.RaftID) && len(c.raft.Conf().GetVoters()) > 1 && !c.leavesWithVote(m):
		// It leaves the voters first, while it still helps to decide that.
		if c.now.Mono < d.look {
			return // a moment ago something still ran there
		}
		why = fmt.Sprintf("%s cannot leave yet: without its vote there is no majority until the lost nodes are confirmed off", m.Name)
	case c.soleVoter() && m.Name == c.self.Node && (c.raft.ConfPending() || len(c.confChanges(c.raft.Conf())) > 0):
		return // who is to decide when it is gone gets the vote before
	default:
		c.want(lifeKey(m.Incarnation, cluster.NodeOffline), cluster.Command{Node: &cluster.NodeChange{
			Incarnation: m.Incarnation, State: cluster.NodeOffline, Reason: cluster.HasLeft, Detached: detaches,
		}})
		return
	}
	if c.now.Mono-d.since >= leavePatience {
		c.alarm("leaves/"+m.Incarnation.Cause()+"/"+why, m.Name, why)
	}
}

// leavesWithVote reports whether a leaving member stays the third voter (SAFETY.md 5).
func (c *Core) leavesWithVote(m *cluster.Member) bool {
	conf := c.raft.Conf()
	if c.raft.ConfPending() || len(conf.GetVotersOutgoing()) > 0 {
		return false
	}
	candidates, _ := c.voteCandidates(conf)
	return membership.LeavesWithVote(m.RaftID, candidates, membership.NeedThird(c.state))
}

// detaches tells whether a leaving member goes with services running: people have told the
// cluster to leave some alone, and all has stopped that can stop beside them.
func (c *Core) detaches(m *cluster.Member) bool {
	atRest := c.settled() && !c.schedule.dirty && !c.schedule.waits && !c.schedule.deferred && !c.engine.Active() && !c.engine.Unseen() && !c.engine.Releasing()
	return atRest && c.state.MayDetach(m) && len(c.state.LeftAlone(m.Name, c.now.Wall).Instances) > 0
}

// mayLeave tells whether a leaving member has stopped all that it is to stop: until then it votes. One
// without which no majority is left waits a moment more: perhaps all are asked to stop.
func (c *Core) mayLeave(m *cluster.Member) bool {
	d := c.lead.departures[m.Name]
	stopped := d.of == m.Incarnation && (len(c.state.HeldBy(m)) == 0 || c.detaches(m))
	return stopped && c.votersHeardSince(d.since) && (c.now.Mono-d.since >= allAsked || c.majorityStays())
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

// majorityStays tells whether those who are up, and were not asked to stop, are a majority
// of all who have ever voted; or whether there is nobody else who could be asked.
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
