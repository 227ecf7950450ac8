package sim

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// detach has people put a node into maintenance and stop its daemon, or all daemons. They end
// the maintenance a little later, whether the daemon is back or not.
func (w *World) detach(f Fault, h *Host) {
	c := w.shape.config()
	if slices.ContainsFunc(c.Nodes, func(n cluster.Node) bool { return n.Name == h.name }) {
		return // a witness
	}
	onNode(&c, h.name, "maintenance")
	w.ask(h, apply(c))
	f.Kind = []string{"stop", "stop", "stop all"}[w.rng.IntN(3)]
	w.ending(w.between(0, 2*time.Second), func() { w.begin(f) })
	w.ending(w.between(time.Second, 30*time.Second), func() { w.ask(h, apply(w.shape.config())) })
}

// inMaintenance tells whether people have left some node in maintenance.
func inMaintenance(s *cluster.State) bool {
	return slices.ContainsFunc(s.Config.Nodes, func(n cluster.Node) bool { return cluster.Value(n.Attributes, "maintenance") != "" })
}

func onNode(c *cluster.Config, node, attribute string) {
	c.Nodes = append(c.Nodes, cluster.Node{Name: node, Attributes: attributes(node, attribute, "true")})
}

func apply(c cluster.Config) event.Request {
	return event.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: c}}}}
}
