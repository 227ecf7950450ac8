package timeline

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// instanceFailures finds the times in which all instances of a clone have failed.
type instanceFailures struct {
	all    []cluster.Statement
	merged map[failureKind][]cluster.Statement
}

// failureKind selects the failures of a node for one site. Those in doubt confirm only another doubt.
type failureKind struct {
	node, site string
	withDoubts bool
}

func (k failureKind) includes(x cluster.Statement) bool {
	isOwnFailure := !x.Serves && x.Node == k.node && x.Site == k.site
	return isOwnFailure && (k.withDoubts || !x.InDoubt)
}

// whileAllFail returns the parts of an instance's failure that it shares with all nodes on which the log has the
// clone serve at the time. While the log has none, it has the outage already.
func (f instanceFailures) whileAllFail(x cluster.Statement, spans []Span) (parts []cluster.Statement) {
	longest := periodOf(x, most)
	for i := spanAt(spans, longest.From); i < len(spans); i++ {
		span := period{From: spans[i].From, To: endOf(spans, i, time.Time{})}
		if !longest.To.IsZero() && span.From.After(longest.To) {
			break
		}
		if !slices.Contains(spans[i].On, x.Node) {
			continue
		}
		shared := []cluster.Statement{x}
		for _, node := range spans[i].On {
			shared = overlaps(shared, f.of(failureKind{node, x.Site, x.InDoubt}))
		}
		for _, part := range shared {
			if part, remains := within(part, span); remains {
				parts = append(parts, part)
			}
		}
	}
	return parts
}

// of returns some failures as disjoint periods, so that their intersections do not multiply.
func (f instanceFailures) of(kind failureKind) (merged []cluster.Statement) {
	if known, isKnown := f.merged[kind]; isKnown {
		return known
	}
	selected := slices.DeleteFunc(slices.Clone(f.all), func(x cluster.Statement) bool {
		return !kind.includes(x)
	})
	slices.SortStableFunc(selected, func(a, b cluster.Statement) int { return a.From.Compare(b.From) })
	for _, x := range selected {
		x.Earliest, x.Latest = periodOf(x, most).From, periodOf(x, most).To
		last := len(merged) - 1
		if last < 0 || !merged[last].To.IsZero() && merged[last].To.Before(x.From) {
			merged = append(merged, x)
			continue
		}
		m := &merged[last]
		m.Earliest = cluster.Earlier(m.Earliest, x.Earliest)
		m.To, m.Latest = laterEnd(m.To, x.To), laterEnd(m.Latest, x.Latest)
	}
	f.merged[kind] = merged
	return merged
}

// laterEnd is zero if either end is open.
func laterEnd(a, b time.Time) time.Time {
	if a.IsZero() || b.IsZero() {
		return time.Time{}
	}
	return cluster.Later(a, b)
}

// overlaps returns the times that some failures have in common with others.
func overlaps(failures, others []cluster.Statement) (common []cluster.Statement) {
	for _, x := range failures {
		for _, other := range others {
			longest := intersection(periodOf(x, most), periodOf(other, most))
			shortest := intersection(periodOf(x, least), periodOf(other, least))
			if shortest.To.IsZero() || !shortest.To.Before(shortest.From) {
				part := x
				part.Earliest, part.From, part.To, part.Latest = longest.From, shortest.From, shortest.To, longest.To
				common = append(common, part)
			}
		}
	}
	return common
}

// intersection ends before it begins if two periods lie apart.
func intersection(p, q period) period {
	return period{From: cluster.Later(p.From, q.From), To: cluster.Earlier(cmp.Or(p.To, q.To), cmp.Or(q.To, p.To))}
}

// within cuts a failure down to a period, and reports whether anything remains of it.
func within(x cluster.Statement, p period) (part cluster.Statement, remains bool) {
	longest := intersection(periodOf(x, most), p)
	clamp := func(moment time.Time) time.Time {
		if moment.IsZero() {
			return longest.To
		}
		return cluster.Later(longest.From, cluster.Earlier(moment, cmp.Or(longest.To, moment)))
	}
	x.Earliest, x.From, x.To, x.Latest = longest.From, clamp(x.From), clamp(x.To), longest.To
	return x, longest.To.IsZero() || longest.To.After(longest.From)
}
