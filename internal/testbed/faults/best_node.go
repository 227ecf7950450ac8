package faults

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// comparison is a round whose requests also went to each node's own address.
type comparison struct {
	at      time.Duration
	samples map[string]*sample
}

// owed returns the requests that the cluster failed, although they succeeded on a node that was
// at least as good as the others for every request.
func (c comparison) owed() (requests []string) {
	worse, nodes := map[int]bool{}, 0
	for name, s := range c.samples {
		if !slices.Contains(s.nodes, nil) {
			continue
		}
		nodes = len(s.nodes)
		for node, err := range s.nodes {
			if err != nil {
				worse[node] = true
			}
		}
		if unserved(*s) {
			requests = append(requests, name)
		}
	}
	if len(worse) == nodes {
		return nil
	}
	return requests
}

// owes reports whether the cluster was worse than its best node at any time since a moment.
func (r record) owes(since time.Duration) bool {
	return slices.ContainsFunc(r.comparisons, func(c comparison) bool { return c.at >= since && c.owed() != nil })
}

// toBestNode is how long the cluster may take to notice a fault, and to move.
func (r record) toBestNode() time.Duration { return r.lag() + oneFailover }

// worseThanBestNode adds up the time, so that traffic which moves back and forth fails too.
func (r record) worseThanBestNode() string {
	lost := map[string]time.Duration{}
	until := r.held
	for _, c := range slices.Backward(r.comparisons) {
		if c.at < 0 || c.at > r.held {
			continue
		}
		for _, name := range c.owed() {
			lost[name] += until - c.at
		}
		until = c.at
	}
	for _, name := range slices.Sorted(maps.Keys(lost)) {
		if lost[name] > r.toBestNode() {
			return fmt.Sprintf("for %.1f s the best node served the %s, and the cluster did not; %v are allowed", lost[name].Seconds(), name, r.toBestNode())
		}
	}
	return ""
}
