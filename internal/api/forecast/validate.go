package forecast

import (
	"context"
	"maps"
	"slices"

	"linuxha/internal/cluster"
)

// Validate has the online nodes run the validate commands of a resource's service, or with "" of
// all services, and look again at what they could not start of it. The state then has the results
// of the nodes that have answered.
func Validate(ctx context.Context, d Source, resource string) {
	state, local := d.State()
	if !local.Quorate {
		return
	}
	validated := slices.Collect(maps.Keys(state.Config.Validations()))
	questions := map[string][]cluster.AgentUse{}
	for _, m := range state.Members {
		if m.State != cluster.NodeOnline || m.Detached {
			continue
		}
		for _, id := range slices.Concat(validated, m.Unprepared()) {
			if resource == "" || state.Agreed().ServiceOf(id) == state.Agreed().ServiceOf(resource) {
				questions[m.Name] = append(questions[m.Name], cluster.AgentUse{Resource: id, Validate: true})
			}
		}
	}
	if len(questions) > 0 {
		d.CheckAgents(ctx, questions)
	}
}
