package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

const repeatResults = time.Second

// sentResults is what the leader was last told of ended operations.
type sentResults struct {
	version uint64
	leader  uint64
	term    uint64
	at      time.Duration // when it was told of all that it has not taken
	newest  int           // number of the newest
}

// takeExecutor carries out what this node's executor wants.
func (c *Core) takeExecutor() {
	out := c.executor.Take()
	for _, op := range out.Operations {
		op.Abrupt = op.Abrupt || c.mayBeDeposed(&op)
		c.replicas.Pass(c.now.Mono, op)
	}
	c.takeReplicas()
	c.out.Cancels = append(c.out.Cancels, out.Cancels...)
	c.out.Trace = append(c.out.Trace, out.Trace...)
	c.executor.Refuse(c.raft.Term())
	results := c.executor.Results()
	leader := c.raft.Leader()
	if len(results) == 0 || leader == 0 {
		return
	}
	if leader == c.identity.RaftID && !c.settled() {
		return
	}
	s := &c.sent
	leaderHasEarlierOnes := s.leader == leader && s.term == c.raft.Term() && c.now.Mono-s.at < repeatResults
	if leaderHasEarlierOnes && s.version == c.executor.ResultsVersion() {
		return
	}
	after := 0
	if leaderHasEarlierOnes {
		for len(results) > 0 && results[0].Entry.CallID <= s.newest {
			results = results[1:]
		}
		if len(results) == 0 {
			return
		}
		after = results[0].Entry.CallID - 1
	} else {
		*s = sentResults{leader: leader, term: c.raft.Term(), at: c.now.Mono}
	}
	s.version, s.newest = c.executor.ResultsVersion(), results[len(results)-1].Entry.CallID
	results = c.withWaits(results)
	if leader == c.identity.RaftID {
		if c.missed(c.self, &event.Results{After: after}) { // one came before this node's report was committed
			results = c.withWaits(c.executor.Results())
		}
		// What follows is proposed at once: others' results come with an event that has
		// the leader's duties done after it, its own come after them.
		c.results(c.self, results)
		c.takeEngine()
		c.flush()
		return
	}
	c.send(c.nodeOf(leader), event.Message{Results: &event.Results{Done: results, After: after}})
}

// withWaits notes in results that come late for how long they have waited, so that the
// availability history can date an outage without comparing clocks.
func (c *Core) withWaits(results []event.OrderResult) []event.OrderResult {
	if c.now.Boot-results[0].Ended < repeatResults || c.state.FormatInUse() < cluster.FormatLateResults {
		return results
	}
	results = slices.Clone(results)
	for i := range results {
		results[i].Waited = c.now.Boot - results[i].Ended
	}
	return results
}
