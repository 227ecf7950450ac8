package api

import (
	"context"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/ops"
)

// resolver asks one node about each tag, because registries limit the rate of requests. It asks
// the others only where that node got no digest from a registry.
func (s *server) resolver(ctx context.Context, state *cluster.State) ops.Resolver {
	return func(uses []config.Use) map[string]map[string]cluster.ImageAnswer {
		found := map[string]map[string]cluster.ImageAnswer{}
		ask := func(nodesFor func(*config.Use) []string) {
			questions := map[string][]cluster.AgentUse{}
			for _, use := range uses {
				for _, node := range nodesFor(&use) {
					use.Resolve = true
					questions[node] = append(questions[node], use.AgentUse)
				}
			}
			for node, answer := range s.CheckAgents(ctx, questions) {
				for _, a := range answer.Images {
					if found[a.Resource] == nil {
						found[a.Resource] = map[string]cluster.ImageAnswer{}
					}
					found[a.Resource][node] = a
				}
			}
		}
		ask(func(use *config.Use) []string {
			nodes := eligible(state, use)
			return nodes[:min(len(nodes), 1)]
		})
		ask(func(use *config.Use) []string {
			if nodes := eligible(state, use); len(nodes) > 1 && found[use.Resource][nodes[0]].Digest == "" {
				return nodes[1:]
			}
			return nil
		})
		return found
	}
}

// eligible returns the online nodes that may run a resource, or all online nodes if none may.
func eligible(state *cluster.State, use *config.Use) (nodes []string) {
	for i := range state.Members {
		if m := &state.Members[i]; m.State == cluster.NodeOnline && !state.IsWitness(m) {
			nodes = append(nodes, m.Name)
		}
	}
	if !slices.ContainsFunc(nodes, use.MayRun) {
		return nodes
	}
	return slices.DeleteFunc(nodes, func(node string) bool { return !use.MayRun(node) })
}
