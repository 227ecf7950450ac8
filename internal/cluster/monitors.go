package cluster

import (
	"slices"
	"time"

	"linuxha/internal/settings"
)

// MonitorIntervals returns the shortest interval of the enabled monitors of each primitive that
// is monitored on a node. Maintenance suspends monitors.
func (e *Evaluation) MonitorIntervals(node string) map[string]time.Duration {
	intervals := map[string]time.Duration{}
	if e.Cluster().Maintenance || e.config.inMode(node, "maintenance") {
		return intervals
	}
	var look func(path []*Resource)
	look = func(path []*Resource) {
		r := path[len(path)-1]
		for i := range r.Children {
			look(append(slices.Clip(path), &r.Children[i]))
		}
		if every := e.monitorInterval(r); every > 0 && !e.Resource(path).Maintenance {
			intervals[r.ID] = every
		}
	}
	for i := range e.config.Resources {
		look([]*Resource{&e.config.Resources[i]})
	}
	return intervals
}

func (e *Evaluation) monitorInterval(r *Resource) (shortest time.Duration) {
	for _, op := range e.references.OperationsOf(r) {
		said := e.references.Operation(&op)
		if said == nil || said.Name != "monitor" || !settings.ReadOperation(said.Attrs, nil).Enabled {
			continue
		}
		every := time.Duration(settings.Milliseconds(said.Interval)) * time.Millisecond
		if every > 0 && (shortest == 0 || every < shortest) {
			shortest = every
		}
	}
	return shortest
}
