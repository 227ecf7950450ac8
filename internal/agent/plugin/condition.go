package plugin

import "linuxha/internal/cluster"

// Reporter is an Agent that knows more about its resources than a monitor's result can express.
type Reporter interface {
	// Conditions returns, from memory and without blocking, the condition of each resource on this
	// node that has one, by Operation.Resource. The caller keeps the result.
	Conditions() map[string]cluster.ResourceCondition
}
