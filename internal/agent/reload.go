package agent

import (
	"os"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// showsParameters tells whether the scheduler will take the parameters of an operation for
// those that the resource runs with.
func showsParameters(op event.Operation, result event.Result) bool {
	switch op.Action {
	case "start", "promote", "migrate_from", "reload", "reload-agent", "monitor":
		return op.Interval == 0 && result.Status == cluster.StatusDone && (result.Code == cluster.CodeOK || result.Code == cluster.CodePromoted)
	}
	return false
}

// restarts returns the parameters of op whose change needs a restart, and their digest;
// nothing if all do. Agents older than OCF 1.1 are restarted: by their "reload" many have
// the service read its files again, and do not look at their own parameters.
func (r *Runner) restarts(op event.Operation) (names, digest string) {
	m := r.known(op.Agent)
	if m == nil || m.Action("reload-agent") == nil || !slices.ContainsFunc(m.Parameters, func(p cluster.AgentParameter) bool { return p.Reloadable }) {
		return "", ""
	}
	params := slices.DeleteFunc(slices.Clone(op.Params), func(p cluster.NVPair) bool { return cluster.OutsideDigests(p.Name) })
	if cluster.ParamsDigest(params, nil) != op.OpDigest {
		return "", "" // the scheduler compares others
	}
	only := []string{}
	for _, p := range m.Parameters {
		if !p.Reloadable {
			only = append(only, p.Name)
		}
	}
	for _, p := range params { // of those that the agent does not tell of nobody knows
		if m.Parameter(p.Name) == nil {
			only = append(only, p.Name)
		}
	}
	return " " + strings.Join(only, " ") + " ", cluster.ParamsDigest(params, only)
}

// known returns what an agent has said of itself already: a start does not wait for it.
func (r *Runner) known(agent cluster.Agent) *cluster.AgentMetadata {
	if d := builtin.Describe(agent); d != nil {
		return &d.AgentMetadata
	}
	if agent.Class != "ocf" {
		return nil
	}
	path, _, err := r.metadataSource(agent)
	if err != nil {
		return nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil
	}
	r.metadata.mu.Lock()
	defer r.metadata.mu.Unlock()
	if c, ok := r.metadata.known[path]; ok && c.of(info) {
		return c.metadata
	}
	return nil
}
