package cluster

import (
	"time"

	"linuxha/internal/cluster/settings"
)

// builtinTimeouts has the actions of the built-in agents that need more than the usual time, by the
// agent's type. The agents advise these same timeouts.
var builtinTimeouts = map[string]map[string]time.Duration{
	// A start waits for migrations and health checks, and a stop for each container's grace period.
	"compose": {"start": 10 * time.Minute, "stop": 5 * time.Minute, "monitor": 40 * time.Second},
	// Podman is slow when a whole node fails over.
	"container": {"start": time.Minute, "stop": time.Minute},
	// A mount may replay a journal, and an unmount writes out the page cache.
	"mount": {"start": 2 * time.Minute, "stop": 2 * time.Minute, "monitor": 40 * time.Second},
	// A large database has long checkpoints.
	"postgres": {"stop": 2 * time.Minute, "promote": 2 * time.Minute, "demote": 2 * time.Minute},
	"process":  {"start": 30 * time.Second, "stop": 30 * time.Second},
	"vm":       vmTimeouts,
	"volume":   {"start": time.Minute, "stop": time.Minute, "promote": time.Minute, "demote": time.Minute},
	"web":      {"start": 30 * time.Second, "stop": 30 * time.Second},
}

// DefaultTimeout is how long an action may take if the configuration sets no timeout.
func DefaultTimeout(a Agent, action string) time.Duration {
	if limit, own := builtinTimeouts[a.Type][action]; own && a.IsBuiltin() {
		return limit
	}
	return settings.OperationTimeout
}
