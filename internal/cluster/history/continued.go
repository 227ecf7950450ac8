package history

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// recentSpans is how many spans can follow the first part of an outage before the second is recorded.
const recentSpans = 3

// linkOutages notes where the halt of an address and its move are one outage. They are in different
// records, which are folded into sums at different times.
func (c *recorder) linkOutages() {
	for _, halts := range c.Halts {
		v := c.s.Agreed().ServiceOf(halts.Name)
		if c.Service(v) == nil || v.Promotable || v.ID != halts.Name {
			continue
		}
		if spans := linked(c.Service(v).Spans, halts.Spans); spans != nil {
			c.editService(v.ID).Spans = spans
		}
		if spans := linked(halts.Spans, c.Service(v).Spans); spans != nil {
			c.editHalts(v.ID).Spans = spans
		}
	}
}

// linked returns spans with a mark on the newest one if that continues an outage of the others, or else nil.
func linked(spans, others []cluster.Span) []cluster.Span {
	last := len(spans) - 1
	if last < 0 || !spans[last].OutageBegan.IsZero() {
		return nil
	}
	began := outageBefore(spans[last], others)
	if began.IsZero() {
		return nil
	}
	spans = slices.Clone(spans)
	spans[last].OutageBegan = began
	return spans
}

// outageBefore returns the beginning of the outage among the others that s continues, or zero.
func outageBefore(s cluster.Span, others []cluster.Span) time.Time {
	for i := max(1, len(others)-recentSpans); i < len(others); i++ {
		earlier, end := others[i-1], others[i].From
		if cluster.SameOutage(earlier, s) && earlier.From.Before(s.From) && !end.Before(s.From) {
			return cmp.Or(earlier.OutageBegan, earlier.From)
		}
	}
	return time.Time{}
}
