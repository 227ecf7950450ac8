package acceptance

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

type span struct{ begin, end time.Time }

func (s span) length() time.Duration { return s.end.Sub(s.begin) }

// covered is for how much of the whole at least one of the parts lasted.
func covered(whole span, parts []span) (sum time.Duration) {
	slices.SortFunc(parts, func(a, b span) int { return a.begin.Compare(b.begin) })
	var counted time.Duration // from the beginning of the whole
	for _, p := range parts {
		from, to := max(p.begin.Sub(whole.begin), counted), min(p.end.Sub(whole.begin), whole.length())
		if to > from {
			sum, counted = sum+to-from, to
		}
	}
	return sum
}

var operationLine = regexp.MustCompile(`(?m)^time=(\S+) .*msg="operation ended".* took=(\S+s)$`)

// operations returns when agents were at work, monitors aside, by the daemons' logs.
func (r *trial) operations() (spans []span) {
	for _, node := range r.lab.Nodes() {
		log, err := shell(r.t.Context(), r.lab, node, `cat /var/log/ha.log`)
		if err != nil {
			r.t.Fatal(err)
		}
		for _, m := range operationLine.FindAllStringSubmatch(log, -1) {
			end, badTime := time.Parse(time.RFC3339, m[1])
			took, badDuration := time.ParseDuration(m[2])
			if err := errors.Join(badTime, badDuration); err != nil {
				r.t.Fatalf("log of %s: %v", node, err)
			}
			spans = append(spans, span{end.Add(-took), end})
		}
	}
	if len(spans) == 0 {
		r.t.Fatal("the daemons' logs tell of no operation")
	}
	return spans
}

// outcome is what came of one fault.
type outcome struct {
	fault     string
	from, to  string        // the primary's host
	outage    time.Duration // the longest time without an answered write
	agents    time.Duration // the part of it in which an agent was at work
	redundant time.Duration // from the fault until a replica was ready again
}

func (o outcome) String() string {
	return fmt.Sprintf("%s on %s, primary on %s: outage %.1f s, in agents %.1f s, redundant after %.0f s",
		o.fault, o.from, o.to, o.outage.Seconds(), o.agents.Seconds(), o.redundant.Seconds())
}

// table sums the outcomes up by fault, as docs/internals/lab.md describes.
func table(outcomes []outcome) string {
	var b strings.Builder
	b.WriteString("| fault | take-overs | outage, median | in agents | outage, longest | redundant after |\n|---|---|---|---|---|---|\n")
	for _, f := range faults {
		var outages, agents, redundant []float64
		takeOvers := 0
		for _, o := range outcomes {
			if o.fault != f.name {
				continue
			}
			outages, agents, redundant = append(outages, o.outage.Seconds()), append(agents, o.agents.Seconds()), append(redundant, o.redundant.Seconds())
			if o.from != o.to {
				takeOvers++
			}
		}
		fmt.Fprintf(&b, "| %s | %d of %d | %.1f s | %.1f s | %.1f s | %.0f s |\n",
			f.name, takeOvers, len(outages), median(outages), median(agents), slices.Max(outages), median(redundant))
	}
	return b.String()
}

func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
