package status

import (
	"fmt"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// BenchmarkOf derives the status of 1,000 resources that were probed on three nodes.
func BenchmarkOf(b *testing.B) {
	s := &cluster.State{Format: cluster.Format, Members: []cluster.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}}}
	var cfg cluster.Config
	for i := range 1000 {
		id := fmt.Sprintf("r%04d", i)
		cfg.Resources = append(cfg.Resources, cluster.Resource{ID: id, Kind: cluster.Primitive, Agent: cluster.Agent{Class: "ha", Type: "process"}})
		for j := range s.Members {
			m, h := &s.Members[j], done(id, "monitor", cluster.CodeNotRunning)
			if i%3 == j {
				h = done(id, "start", 0)
			}
			m.State, m.History = cluster.NodeOnline, append(m.History, h)
		}
	}
	s = s.WithConfig(cfg)
	b.Run("new state", func(b *testing.B) {
		for b.Loop() {
			Of(s, &event.Local{Node: "a", Quorate: true}, noon)
		}
	})
	b.Run("new local view", func(b *testing.B) {
		var c Cache
		for b.Loop() {
			c.Of(s, &event.Local{Node: "a", Quorate: true}, noon)
		}
	})
}
