package detect

import (
	"cmp"
	"path"
	"strings"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
)

// claim is something that only one manager may control.
type claim struct{ kind, name string }

const (
	address   = "the address"
	unit      = "the unit"
	directory = "the directory"
	resource  = "the resource"
)

func claimsOf(u cluster.AgentUse) (claims []claim) {
	if u.Agent.IsFence() {
		return nil
	}
	alone := cluster.Config{Resources: []cluster.Resource{{ID: u.Resource, Kind: cluster.Primitive, Agent: u.Agent, Params: []cluster.AttrSet{{Pairs: u.Params}}}}}
	for _, ip := range config.VirtualIPs(&alone) {
		claims = append(claims, claim{address, ip.Address.String()})
	}
	if u.Agent.MayBeUnit() || u.Agent.Class == "lsb" {
		claims = append(claims, claim{unit, systemd.Unit(u.Agent.Type)})
	}
	for _, dir := range dataDirectories(u) {
		claims = append(claims, claim{directory, path.Clean(dir)})
	}
	if claims == nil { // all that can be said of other agents; it recognises an imported resource
		claims = []claim{{resource, u.Resource + " (" + u.Agent.Type + ")"}}
	}
	return claims
}

// directoryParams name the parameter with an agent's data, by the agent's type.
var directoryParams = map[string]string{
	"postgres": "data", "pgsql": "pgdata", "pgsqlms": "pgdata", "mysql": "datadir", "mariadb": "datadir", "galera": "datadir",
}

// dataDirectories returns a path, or patterns for the defaults of a postgres block.
func dataDirectories(u cluster.AgentUse) []string {
	name := directoryParams[u.Agent.Type]
	if cluster.MountsDirectly(u.Agent) {
		name = "directory"
	}
	if dir := param(u, name); dir != "" {
		return []string{dir}
	}
	if u.Agent != cluster.PostgresAgent {
		return nil
	}
	parent := "/var/lib/postgresql/" + cmp.Or(param(u, "version"), "*")
	dirs := []string{parent + "/ha-" + builtin.PostgresName(u.Resource)}
	if param(u, "adopt") != "" {
		dirs = append(dirs, parent+"/main")
	}
	return dirs
}

func param(u cluster.AgentUse, name string) string {
	return cluster.Value([]cluster.AttrSet{{Pairs: u.Params}}, name)
}

// overlap returns the first of theirs that is also one of ours.
func overlap(ours, theirs []claim) (claim, bool) {
	for _, own := range ours {
		isPattern := own.kind == directory && strings.Contains(own.name, "*")
		for _, other := range theirs {
			same := own == other
			if isPattern {
				same, _ = path.Match(own.name, other.name)
			}
			if same {
				return other, true
			}
		}
	}
	return claim{}, false
}
