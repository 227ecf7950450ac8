package history

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// What the history keeps at most.
const (
	spansInAll  = 10_000 // shared evenly by the services, within the next two
	mostSpans   = 400
	fewestSpans = 4
	mostStages  = 700
	mostDrills  = 200
)

// record is a copy of a Record that may be changed.
type record struct{ *cluster.Record }

// editNode returns the record of a node for changing.
func (c *recorder) editNode(name string) record {
	c.Nodes = slices.Clone(c.Nodes)
	return editRecord(&c.Nodes, name)
}

// editService returns the record of a service for changing.
func (c *recorder) editService(name string) record {
	if !c.ownServices {
		c.Services, c.ownServices = slices.Clone(c.Services), true
	}
	return editRecord(&c.Services, name)
}

func editRecord(records *[]*cluster.Record, name string) record {
	r := &cluster.Record{Name: name}
	if i, found := cluster.FindRecord(*records, name); found {
		*r = *(*records)[i]
		(*records)[i] = r
	} else {
		*records = slices.Insert(*records, i, r)
	}
	return record{r}
}

// pruneRemoved drops the records of what was removed, but for the newest of them.
func pruneRemoved(records []*cluster.Record) []*cluster.Record {
	gone := slices.DeleteFunc(slices.Clone(records), func(r *cluster.Record) bool { return r.Now().State != cluster.SpanRemoved })
	slices.SortStableFunc(gone, func(a, b *cluster.Record) int { return b.Now().From.Compare(a.Now().From) })
	kept := gone[:min(len(gone), cluster.MostRemoved)]
	return slices.DeleteFunc(slices.Clone(records), func(r *cluster.Record) bool { return r.Now().State == cluster.SpanRemoved && !slices.Contains(kept, r) })
}

// begin adds a span and keeps at most limit of them.
func (r record) begin(s cluster.Span, limit int) {
	s.From = cluster.Later(s.From, r.Now().From) // leaders' clocks differ
	s.OutageBegan = time.Time{}                  // s may be a copy from another record
	if len(r.Spans) == 0 || r.Now().State == cluster.SpanRemoved {
		r.Since, r.Sums = s.From, nil
	}
	r.Spans = append(slices.Clip(r.Spans), s)
	r.trim(limit)
}

// doubt makes a part of the open span uncertain.
func (r record) doubt(part time.Duration) {
	r.Spans = slices.Clone(r.Spans)
	r.Spans[len(r.Spans)-1].Uncertain = part
}

// trim folds the oldest outages into a sum for each day, and the oldest days into one.
func (r record) trim(limit int) {
	for ; len(r.Spans) > limit; r.Spans = r.Spans[1:] {
		if !r.Spans[0].Away() || r.Spans[0].From.Before(r.Since) {
			continue
		}
		sum, n := r.Spans[0].Sum(r.Spans[1].From), len(r.Sums)
		if n > 0 && sum.From.Sub(r.Sums[n-1].From) < 24*time.Hour {
			sum, n = r.Sums[n-1].Plus(sum), n-1
		}
		r.Sums = append(r.Sums[:n:n], sum)
	}
	for len(r.Sums) > limit {
		r.Sums = append([]cluster.OutageSum{r.Sums[0].Plus(r.Sums[1])}, r.Sums[2:]...)
	}
}

// appendWithin returns a new list with x at its end, and without the oldest beyond limit.
func appendWithin[T any](list []T, limit int, x ...T) []T {
	list = append(slices.Clip(list), x...)
	return list[max(0, len(list)-limit):]
}
