package postgres

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// mostFindings bounds those of one topic, because every node receives the report several times a second.
const mostFindings = 5

// findings collects the faults that the parts of the agent have found, for the next report.
type findings struct {
	mu      sync.Mutex
	byTopic map[string][]replication.Finding
}

// set replaces the findings of a topic.
func (f *findings) set(topic string, found ...replication.Finding) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byTopic == nil {
		f.byTopic = map[string][]replication.Finding{}
	}
	if more := len(found) - mostFindings; more > 0 {
		found = slices.Clone(found[:mostFindings])
		found[mostFindings-1].Text += fmt.Sprintf(" (and %d more)", more)
	}
	f.byTopic[topic] = found
}

func (f *findings) all() (found []replication.Finding) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, topic := range slices.Sorted(maps.Keys(f.byTopic)) {
		found = append(found, f.byTopic[topic]...)
	}
	return found
}

// peers returns the other nodes' reports by node. They may be seconds old, and omit lost nodes.
func (in *instance) peers() map[string]replication.Report {
	if in.agent.host.Daemon == nil {
		return nil
	}
	_, local := in.agent.host.Daemon.State()
	if !local.Quorate { // the reports are outdated
		return nil
	}
	reports := map[string]replication.Report{}
	for _, r := range local.Replicas {
		if r.Resource == cluster.ConfiguredID(in.name) && r.Node != in.agent.host.Node {
			reports[r.Node] = r.Report
		}
	}
	return reports
}
