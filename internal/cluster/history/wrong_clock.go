package history

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// No span begins before the previous one. So after a leader's clock was far ahead, all later outages would
// have no length, until that date.

// pullBack corrects the records that end far in the future.
func (c *recorder) pullBack() {
	for _, records := range []*[]*cluster.Record{&c.Services, &c.Nodes, &c.Halts, &c.Sites} {
		isAhead := func(r *cluster.Record) bool { return cluster.IsFromWrongClock(r.Now().From, c.time) }
		if !slices.ContainsFunc(*records, isAhead) {
			continue
		}
		*records = slices.Clone(*records)
		for _, r := range *records {
			if isAhead(r) {
				editRecord(records, r.Name).endAt(c.time)
			}
		}
	}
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
			s.From, s.OutageBegan = later(previous, s.From.Add(-shift)), time.Time{}
		}
		previous = s.From
	}
	if r.Since.After(now) {
		r.Since, r.Sums = r.Spans[0].From, nil
	}
}
