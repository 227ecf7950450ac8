package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/replication"
)

// CheckDatabases checks the databases of cfg against the cluster's members, and remarks on those
// that would be created.
func CheckDatabases(cfg *cluster.Config, running *cluster.State) (out []Problem) {
	type socket struct{ node, port string }
	var next *cluster.State
	listener := map[socket]string{}
	for at, r := range primitives(cfg) {
		if r.Agent != builtin.Postgres.Agent || cfg.FindResource(r.ID) == nil { // not a template
			continue
		}
		if next == nil {
			next = running.WithConfig(*cfg)
		}
		policy := next.ReplicationContext(r.ID).Policy
		out = append(out, checkPolicy(at, policy)...)
		for _, param := range []string{cluster.NodesParam, cluster.NeverPrimaryParam, cluster.AdoptParam} {
			for name := range strings.FieldsSeq(cfg.Param(r, param)) {
				if i := slices.IndexFunc(running.Members, func(m cluster.Member) bool { return m.Name != name && strings.EqualFold(m.Name, name) }); i >= 0 {
					out = append(out, Problem{At: at, Member: ParamMember(param), Text: "node names are case-sensitive here", Hint: fmt.Sprintf("write %q", running.Members[i].Name)})
				}
			}
		}
		port := cmp.Or(cfg.Param(r, "port"), builtin.Postgres.Parameter("port").Default)
		if i := slices.IndexFunc(policy.Nodes, func(node string) bool { return listener[socket{node, port}] != "" }); i >= 0 {
			node := policy.Nodes[i]
			out = append(out, Problem{At: at, Member: ParamMember("port"), Text: fmt.Sprintf("%s has port %s on %s too", listener[socket{node, port}], port, node), Hint: "set another port"})
		}
		for _, node := range policy.Nodes {
			listener[socket{node, port}] = r.ID
		}
		if running.Replicated(r.ID).System == "" && policy.Adopt == "" {
			out = append(out, Problem{At: at, Remark: true, Text: "a new, empty database is created if no node has data for it", Hint: "to use existing data, set adopt"})
		}
	}
	return out
}

func checkPolicy(at string, p replication.Policy) []Problem {
	replicas := len(slices.DeleteFunc(slices.Clone(p.Nodes), func(node string) bool { return slices.Contains(p.NeverPrimary, node) })) - 1
	switch {
	case replicas < 0:
		return []Problem{{At: at, Text: "no member of the cluster may be the primary", Hint: "check nodes and never_primary; a witness keeps no copy"}}
	case replicas < p.SynchronousMin:
		return []Problem{{At: at, Member: ParamMember(cluster.SynchronousMinParam), Hint: "lower synchronous_min, or add a node",
			Text: fmt.Sprintf("every commit would wait: only %d of the replicas can confirm it", replicas)}}
	case replicas < p.Synchronous:
		return []Problem{{At: at, Member: ParamMember(cluster.SynchronousParam), Remark: true,
			Text: fmt.Sprintf("only %d of the replicas can confirm commits, and synchronous is %d", replicas, p.Synchronous)}}
	}
	return nil
}
