package forecast

import (
	"context"

	"linuxha/internal/cluster"
)

// Validate has the online nodes run the validate commands of a resource's service, or with "" of
// all services. The state then has the results of the nodes that have answered.
func Validate(ctx context.Context, d Source, resource string) {
	state, local := d.State()
	var uses []cluster.AgentUse
	for id := range state.Config.Validations() {
		if resource == "" || state.Agreed().ServiceOf(id) == state.Agreed().ServiceOf(resource) {
			uses = append(uses, cluster.AgentUse{Resource: id, Validate: true})
		}
	}
	if uses == nil || !local.Quorate {
		return
	}
	questions := map[string][]cluster.AgentUse{}
	for _, m := range state.Members {
		if m.State == cluster.NodeOnline && !m.Detached {
			questions[m.Name] = uses
		}
	}
	d.CheckAgents(ctx, questions)
}
