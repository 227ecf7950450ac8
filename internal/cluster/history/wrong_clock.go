package history

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// No span begins before the previous one. So after a leader's clock was far ahead, all later outages would
// have no length, until that date. A clock that is far behind looks the same to the history, and only the other
// nodes can tell the two cases apart.

// disputeTime is how long the other nodes may need to report that they disagree with the leader's clock.
const disputeTime = 10 * time.Second

// followClock pulls back what lies far in the future, once the leader's clock has proven right.
func (c *recorder) followClock() {
	if !c.endsInFuture() {
		c.BehindSince = time.Time{}
		return
	}
	if c.BehindSince.IsZero() || c.time.Before(c.BehindSince) {
		c.BehindSince = c.time
	}
	if c.isClockConfirmed() {
		c.pullBack()
		c.BehindSince = time.Time{}
	}
}

func (c *recorder) allRecords() []*[]*cluster.Record {
	return []*[]*cluster.Record{&c.Services, &c.Nodes, &c.Halts, &c.Sites}
}

func (c *recorder) isAhead(r *cluster.Record) bool {
	return cluster.IsFromWrongClock(r.Now().From, c.time)
}

func (c *recorder) isStatementAhead(x cluster.Statement) bool {
	return cluster.IsFromWrongClock(cluster.Later(x.From, x.To), c.time)
}

func (c *recorder) endsInFuture() bool {
	for _, statements := range c.Statements {
		if slices.ContainsFunc(statements, c.isStatementAhead) {
			return true
		}
	}
	for _, records := range c.allRecords() {
		if slices.ContainsFunc(*records, c.isAhead) {
			return true
		}
	}
	if n := len(c.Gaps); n > 0 && cluster.IsFromWrongClock(c.Gaps[n-1].To, c.time) {
		return true
	}
	return c.Upset != nil && cluster.IsFromWrongClock(c.Upset.From, c.time)
}

// isClockConfirmed reports whether the other nodes have ceased to dispute the leader's clock, or have had the
// time to dispute it. Of two nodes, either may be wrong. A lone node has nobody to wait for.
func (c *recorder) isClockConfirmed() bool {
	disagreeing, online := cluster.ClockDisputes(c.s)
	if 2*disagreeing >= online {
		return false
	}
	if online == 1 {
		return true
	}
	wasDisputed := cluster.IsMajority(cluster.ClockDisputes(c.before))
	return wasDisputed || c.time.Sub(c.BehindSince) >= disputeTime
}

// pullBack corrects the records that end far in the future.
func (c *recorder) pullBack() {
	for _, records := range c.allRecords() {
		if !slices.ContainsFunc(*records, c.isAhead) {
			continue
		}
		*records = slices.Clone(*records)
		for _, r := range *records {
			if c.isAhead(r) {
				editRecord(records, r.Name).endAt(c.BehindSince)
			}
		}
	}
	c.dropStatements(c.isStatementAhead)
	if c.Upset != nil && cluster.IsFromWrongClock(c.Upset.From, c.time) {
		c.Upset = nil
	}
	for n := len(c.Gaps); n > 0 && cluster.IsFromWrongClock(c.Gaps[n-1].To, c.time); n-- {
		c.Gaps = c.Gaps[:n-1]
	}
}

// endAt shifts the spans of the future, so that the newest begins now. They keep their lengths as far as
// the earlier spans leave room.
func (r record) endAt(now time.Time) {
	shift := r.Now().From.Sub(now)
	r.Spans = slices.Clone(r.Spans)
	var previous time.Time
	for i := range r.Spans {
		s := &r.Spans[i]
		if s.From.After(now) {
			s.From, s.OutageBegan = cluster.Later(previous, s.From.Add(-shift)), time.Time{}
		}
		previous = s.From
	}
	if r.Since.After(now) {
		r.Since, r.Sums = r.Spans[0].From, nil
	}
}
