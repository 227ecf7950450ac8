package agent

import (
	"context"

	"linuxha/internal/agent/postgres"
	"linuxha/internal/cluster"
)

// ReloadDatabase has this node's server of a database read its files again.
func (r *Runner) ReloadDatabase(ctx context.Context, resource string) (running bool, faults []string, err error) {
	return r.builtins[cluster.PostgresAgent].(*postgres.Agent).Reload(ctx, resource)
}
