package judge

import (
	"maps"
	"slices"
	"time"
)

// Comparison is a round of requests that also went to each node's own address.
type Comparison struct {
	At      time.Duration
	Answers map[string]Answers // by the name of the client
}

// Answers are the errors of one request. That of a success is empty.
type Answers struct {
	Cluster string
	Nodes   map[string]string
}

// owed returns the requests that the cluster failed, although they succeeded on a node that was
// at least as good as the others for every request.
func (c Comparison) owed() (requests []string) {
	worse, nodes := map[string]bool{}, 0
	for name, answers := range c.Answers {
		if !slices.Contains(slices.Collect(maps.Values(answers.Nodes)), "") {
			continue
		}
		nodes = len(answers.Nodes)
		for node, failure := range answers.Nodes {
			if failure != "" {
				worse[node] = true
			}
		}
		if answers.Cluster != "" {
			requests = append(requests, name)
		}
	}
	if len(worse) == nodes {
		return nil
	}
	return requests
}

// trafficLag is how long the cluster may take to prefer another node, beyond the check's timeout.
const trafficLag = 10 * time.Second

// Lag is how long the cluster may take to find the best node.
func (r *Record) Lag() time.Duration { return trafficLag + r.CheckTimeout }

// ToBestNode is how long the cluster may take to find the best node, and to move there.
func (r *Record) ToBestNode() time.Duration { return r.Lag() + oneFailover }

// OwesMove reports whether the cluster has lately been worse than its best node.
func (r *Record) OwesMove() bool {
	return slices.ContainsFunc(r.Comparisons, func(c Comparison) bool { return c.At >= r.End-trafficLag && c.owed() != nil })
}

// judgeAgainstBestNode adds up the time, so that traffic which moves back and forth fails too.
func (v *verdict) judgeAgainstBestNode() {
	lost := map[string]time.Duration{}
	until := v.Held
	for _, c := range slices.Backward(v.Comparisons) {
		if c.At < v.Begin || c.At > v.Held {
			continue
		}
		for _, name := range c.owed() {
			lost[name] += until - c.At
		}
		until = c.At
	}
	for _, name := range slices.Sorted(maps.Keys(lost)) {
		if lost[name] > v.ToBestNode() {
			v.find(BestNode, "", "for %s the best node served the %s, and the cluster did not; %v are allowed", seconds(lost[name]), name, v.ToBestNode())
		}
	}
}
