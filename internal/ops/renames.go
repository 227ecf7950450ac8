package ops

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// renameProblems rejects the renames whose restart the cluster could not complete. The former
// name would stop below its dependents, or those would stop and stay down.
func renameProblems(s *cluster.State, cfg *cluster.Config, now time.Time) (problems []config.Problem) {
	if !cfg.At(now).Cluster().StopRemoved {
		return nil
	}
	next := s.WithConfig(*cfg)
	removals := cluster.RemovalsOf(s.Grants, &s.Config, &next.Config)
	alone := map[string]*cluster.LeftAlone{}
	for _, g := range s.Grants {
		name, node := removals[g.Resource].RenamedTo, g.Holders[0].Node
		if name == "" || name == g.Removal.RenamedTo {
			continue
		}
		if alone[node] == nil {
			alone[node] = s.LeftAlone(node, now)
		}
		p := config.Problem{At: "resource " + name}
		if absent := next.BlocksRename(&g, name); absent != "" {
			p.Text = fmt.Sprintf("it has the agent and parameters of %s, which may still run on %s", g.Resource, absent)
			p.Hint = fmt.Sprintf("wait until %s is online or fenced; if it is powered off, run 'ha fence confirm %[1]s'", absent)
		} else if slices.Contains(alone[node].Instances, g.Instance) {
			p.Text = fmt.Sprintf("renaming %s needs a restart, but it is unmanaged or in maintenance on %s", g.Resource, node)
			p.Hint = "keep the name, or first run: " + strings.Join(alone[node].Undo, ", ")
		} else {
			continue
		}
		problems = append(problems, p)
		delete(removals, g.Resource) // one problem for all instances
	}
	return problems
}
