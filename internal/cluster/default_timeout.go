package cluster

import (
	"time"

	"linuxha/internal/cluster/settings"
)

// DefaultTimeout is how long an action may take if the configuration sets no timeout. The
// checkpoints of a large database need more than the usual time.
func DefaultTimeout(a Agent, action string) time.Duration {
	if a == PostgresAgent && (action == "stop" || action == "promote" || action == "demote") {
		return 2 * time.Minute
	}
	if limit, own := vmTimeouts[action]; own && a == VMAgent {
		return limit
	}
	if a == ContainerAgent && (action == "start" || action == "stop") { // podman is slow when a whole node fails over
		return time.Minute
	}
	return settings.OperationTimeout
}
