package redact

import (
	"reflect"
	"slices"
	"sync"

	"linuxha/internal/cluster"
)

// Past remembers the secrets of former configurations, which old events and failures may quote.
// It is a source for New. The zero value is ready, and safe for concurrent use.
type Past struct {
	values sync.Map // a set of pastValue
}

// pastValue is a secret or, with an agent, a parameter that the agent may declare private.
type pastValue struct {
	agent       cluster.Agent
	name, value string
}

// Add remembers those of a configuration. Metadata is consulted later, since it may not be read yet.
func (p *Past) Add(cfg *cluster.Config) {
	nothingPrivate := func(cluster.Agent) *cluster.AgentMetadata { return &cluster.AgentMetadata{} }
	walk(reflect.ValueOf(cfg), func(part any) {
		secretsIn(part, nothingPrivate, func(value *string) { p.values.Store(pastValue{value: *value}, true) })
		if r, is := part.(*cluster.Resource); is {
			if agent, params := cfg.ParamsOf(r); declaresPrivate(agent) {
				for _, param := range params {
					p.values.Store(pastValue{agent, param.Name, param.Value}, true)
				}
			}
		}
	})
}

// Agents returns those whose metadata decides what is secret.
func (p *Past) Agents() (agents []cluster.Agent) {
	for key := range p.values.Range {
		if agent := key.(pastValue).agent; declaresPrivate(agent) && !slices.Contains(agents, agent) {
			agents = append(agents, agent)
		}
	}
	return agents
}

func (p *Past) secrets(metadata Metadata) (secrets []string) {
	declared := map[cluster.Agent]*cluster.AgentMetadata{{}: nil}
	for key := range p.values.Range {
		v := key.(pastValue)
		if _, asked := declared[v.agent]; !asked {
			declared[v.agent] = metadata(v.agent)
		}
		if m := declared[v.agent]; m == nil || slices.ContainsFunc(m.Parameters, func(x cluster.AgentParameter) bool { return x.Name == v.name && x.Private }) {
			secrets = append(secrets, v.value)
		}
	}
	return secrets
}

// declaresPrivate reports whether an agent is of a kind that can declare private parameters.
func declaresPrivate(agent cluster.Agent) bool { return agent.Class == "ocf" || agent.IsFence() }
