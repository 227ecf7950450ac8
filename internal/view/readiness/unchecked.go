package readiness

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// Unchecked returns the primitives that have no health check, and whose monitor is known to pass
// as long as the process exists or the file system is mounted.
func Unchecked(cfg *cluster.Config, primitives []string) (out []string) {
	for _, id := range primitives {
		r := cfg.FindResource(id)
		if r == nil || len(cfg.ChecksOf(r)) > 0 {
			continue
		}
		agent, _ := cfg.FenceParams(r)
		deep := func(op cluster.Operation) bool { return cluster.Value(op.Params, "OCF_CHECK_LEVEL") > "0" }
		switch {
		case agent.MayBeUnit(), agent.Class == "lsb", agent == builtin.Web.Agent,
			agent == builtin.Process.Agent && cfg.Param(r, "ready_command") == "",
			agent.Class == "ocf" && agent.Type == "Filesystem" && !slices.ContainsFunc(r.Operations, deep):
			out = append(out, id)
		}
	}
	return out
}
