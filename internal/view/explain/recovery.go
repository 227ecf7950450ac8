package explain

import (
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// Step is one command of a recovery that needs an administrator.
type Step struct {
	Command string
	Effect  string // what it achieves, and what it risks
}

// Recovery is how a cluster continues without its missing nodes.
type Recovery struct {
	Missing []string
	Steps   []Step // in the order in which they are run
}

// RecoveryOf lists all commands that are still needed until the databases take commits without the
// nodes that are missing. Each of them is refused, or changes nothing, before the previous one has
// run, so that an administrator would otherwise learn of them one at a time.
func RecoveryOf(state *cluster.State, s *client.Status) Recovery {
	var r Recovery
	for _, n := range s.Nodes {
		isMissing := n.State != "online" && n.State != "pending"
		if !s.Quorate {
			isMissing = n.Name != s.Node && !n.Reachable
		}
		if isMissing {
			r.Missing = append(r.Missing, n.Name)
		}
	}
	if len(r.Missing) == 0 {
		return r
	}
	if !s.Quorate {
		r.Steps = append(r.Steps, Step{"ha quorum force", "continues without a majority; services run twice if " + anyOf(r.Missing) + " still runs"})
	}
	for _, d := range s.Databases {
		if needsAction(s, d.ID) {
			r.Steps = append(r.Steps, databaseSteps(state, s, d, r.Missing)...)
		}
	}
	return r
}

// needsAction is false while the cluster recovers a resource by itself, when no lossy step must be advised.
func needsAction(s *client.Status, id string) bool {
	return slices.ContainsFunc(s.NamedServices, func(x client.NamedService) bool { return x.NeedsAction && slices.Contains(x.Resources, id) })
}

func databaseSteps(state *cluster.State, s *client.Status, d client.Database, missing []string) []Step {
	record, context := state.Replicated(d.Resource), state.ReplicationContext(d.Resource)
	candidates := without(without(context.Nodes, missing), context.NeverPrimary)
	if len(candidates) == 0 || record.System == "" {
		return nil
	}
	// After a forced quorum every copy must answer, because the log may lack a failover.
	awaited := context.Nodes
	if s.Quorate {
		awaited = d.Needs
	}
	absent := slices.DeleteFunc(slices.Clone(awaited), func(node string) bool { return !slices.Contains(missing, node) })
	successor := successorOf(record, context, candidates, s.Quorate)
	var steps []Step
	switch {
	case len(absent) > 0 && successor != "" && (!s.Quorate || d.State == client.DatabaseBlocked):
		steps = append(steps, Step{
			fmt.Sprintf("ha postgres promote %s %s --accept-loss", d.ID, successor),
			fmt.Sprintf("gives %s a primary; commits that only %s has are lost", d.ID, anyOf(absent)),
		})
	case s.Quorate && d.State != client.DatabaseWaiting:
		return nil // it serves, or the missing nodes are not what it waits for
	}
	if replicas := len(candidates) - 1; replicas < context.SynchronousMin {
		steps = append(steps, Step{
			fmt.Sprintf("ha config set postgres.%s.synchronous_min=%d", d.ID, replicas),
			fmt.Sprintf("lets %s commit with fewer copies; set it to %d again when the replicas are back", d.ID, context.SynchronousMin),
		})
	}
	return steps
}

// successorOf returns the node to promote, or "" if none can be advised. Without quorum the record may
// be outdated, so a choice among several nodes is left to 'ha status' after the first step.
func successorOf(record replication.Record, context replication.Context, candidates []string, quorate bool) string {
	switch {
	case !quorate && len(candidates) == 1:
		return candidates[0]
	case !quorate:
		return "NODE"
	case record.Verdict(context).Reason == replication.Diverged: // the amount of WAL does not show which commits matter
		return ""
	}
	node, _ := status.LeastLoss(record, context)
	return node
}

func anyOf(nodes []string) string {
	if len(nodes) == 2 {
		return nodes[0] + " or " + nodes[1]
	}
	if len(nodes) > 2 {
		return "one of " + readiness.List(nodes)
	}
	return nodes[0]
}
