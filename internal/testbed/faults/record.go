// Package faults runs tables of ordinary faults on lab hosts. Each fault strikes a cluster
// and an unclustered reference host, a client uses both, and one judge applies the same rules
// to every row. The package knows no service: the tests supply one, with its client and its table.
package faults

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// record is what one trial observed. Times count from the beginning of the fault.
type record struct {
	checkTimeout time.Duration // of the service's health check
	requests     map[string]series
	checks       []report // of 'ha check'
	readies      []report // of 'ha ready'
	lost         string   // what an audit of the data has found
	comparisons  []comparison
	unstable     string // how the row's Stability was exceeded
	listed       bool   // the broken part is named as not verified
	// besideDeadHost: the cluster cannot become ready for a further failure.
	besideDeadHost bool

	held    time.Duration   // until then the fault was left alone
	moved   []time.Duration // when load reached another node
	undone  time.Duration   // when the undo had completed; 0: there was none
	crashed time.Duration   // when the serving node lost power; 0: it did not
	end     time.Duration
}

// sample is one request, sent to the cluster and to the reference host at the same time.
type sample struct {
	at                 time.Duration
	cluster, reference error
	nodes              []error // at their own addresses, in a comparison
}

// series holds the samples of one kind of request, in order.
type series []sample

// report is the result of 'ha check' or 'ha ready' on a node.
type report struct {
	at, returned time.Duration
	node         string
	green        bool
	text         string
}

func served(s sample) bool          { return s.cluster == nil }
func unserved(s sample) bool        { return s.cluster != nil }
func referenceServed(s sample) bool { return s.reference == nil }

func (s series) between(from, to time.Duration) series {
	return slices.DeleteFunc(slices.Clone(s), func(x sample) bool { return x.at < from || x.at > to })
}

// through is between, extended to the next sample: only that shows that an outage has lasted until to.
func (s series) through(from, to time.Duration) series {
	if i := slices.IndexFunc(s, func(x sample) bool { return x.at >= to }); i >= 0 {
		to = s[i].at
	}
	return s.between(from, to)
}

// all is false without samples: missing evidence proves nothing.
func (s series) all(holds func(sample) bool) bool {
	return len(s) > 0 && !slices.ContainsFunc(s, func(x sample) bool { return !holds(x) })
}

// always reports whether the condition holds for all requests of a period.
func (r record) always(from, to time.Duration, holds func(sample) bool) bool {
	for _, s := range r.requests {
		if !s.between(from, to).all(holds) {
			return false
		}
	}
	return len(r.requests) > 0
}

// referenceWorks reports whether the reference host has lately served each kind of request.
func (r record) referenceWorks() bool {
	for _, s := range r.requests {
		if !slices.ContainsFunc(s.between(r.end-steady, r.end), referenceServed) {
			return false
		}
	}
	return true
}

// latest counts the nodes by their last report of a period.
func latest(reports []report, from, to time.Duration) (green, red int) {
	seen := map[string]bool{}
	for _, r := range slices.Backward(reports) {
		if r.at < from || r.at > to || seen[r.node] {
			continue
		}
		seen[r.node] = true
		if r.green {
			green++
		} else {
			red++
		}
	}
	return green, red
}

func allGreen(reports []report, from, to time.Duration) bool {
	green, red := latest(reports, from, to)
	return green > 0 && red == 0
}

// timeline lists the steps of the trial, and every change that was observed.
func (r record) timeline(nodes []string) string {
	type line struct {
		at   time.Duration
		text string
	}
	lines := []line{{0, "BEGIN"}, {r.end, "END"}}
	for _, step := range []line{{r.undone, "UNDONE"}, {r.crashed, "SERVING NODE CRASHED"}} {
		if step.at != 0 {
			lines = append(lines, step)
		}
	}
	last := map[string]string{}
	note := func(at time.Duration, subject, state string) {
		if at >= 0 && last[subject] != state {
			lines = append(lines, line{at, subject + ": " + state})
			last[subject] = state
		}
	}
	for name, samples := range r.requests {
		for _, s := range samples {
			note(s.at, "cluster, "+name, outcome(s.cluster))
			note(s.at, "reference, "+name, outcome(s.reference))
			for i, err := range s.nodes {
				note(s.at, nodes[i]+", "+name, outcome(err))
			}
		}
	}
	for _, c := range r.checks {
		note(c.at, "ha check on "+c.node, cmp.Or(c.text, "no answer"))
	}
	for _, c := range r.readies {
		note(c.at, "ha ready on "+c.node, fmt.Sprint("green=", c.green))
	}
	slices.SortFunc(lines, func(a, b line) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.text, b.text)) })
	var text strings.Builder
	for _, l := range lines {
		fmt.Fprintf(&text, "%6.1f s  %.200s\n", l.at.Seconds(), l.text)
	}
	return text.String()
}

func outcome(err error) string {
	if err == nil {
		return "served"
	}
	return err.Error()
}
