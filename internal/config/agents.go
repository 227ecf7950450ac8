package config

import (
	"maps"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// ParamMember is the Member of a Problem that is about one parameter.
func ParamMember(name string) string { return "params." + name }

// CheckAgents checks the parameters of built-in agents against what they know.
func CheckAgents(cfg *cluster.Config) []Problem {
	var out []Problem
	var walk func(r *cluster.Resource)
	walk = func(r *cluster.Resource) {
		for i := range r.Children {
			walk(&r.Children[i])
		}
		if r.Agent.IsBuiltin() {
			out = append(out, checkBuiltin(r)...)
		}
	}
	for i := range cfg.Resources {
		walk(&cfg.Resources[i])
	}
	return slices.Concat(out, checkContainers(cfg), checkProjects(cfg))
}

func checkBuiltin(r *cluster.Resource) []Problem {
	at := title(r)
	m := builtin.Describe(r.Agent)
	if m == nil {
		return []Problem{{At: at, Member: "agent", Text: "there is no built-in agent ha:" + r.Agent.Type, Hint: nearest(r.Agent.Type, builtin.Types())}}
	}
	var out []Problem
	var all []cluster.NVPair
	for _, s := range r.Params {
		for _, p := range s.Pairs {
			all = append(all, p)
			if p.Ref != "" || p.File != "" {
				continue
			}
			if err := m.Check(p); err != nil {
				out = append(out, Problem{At: at, Member: ParamMember(p.Name), Text: err.Error()})
			}
		}
	}
	if m == builtin.Postgres && out == nil {
		out = checkPostgres(r, all)
	}
	if m == builtin.Volume && out == nil {
		out = checkVolume(r, all)
	}
	if r.Template == "" {
		missing := m.Missing(all)
		if m == builtin.IP && lacksAddress(all) {
			missing = append(missing, "address")
		}
		for _, name := range missing {
			out = append(out, Problem{At: at, Member: "params", Text: "parameter " + name + " is missing"})
		}
	}
	return out
}

// checkPostgres checks the values that are known here. The nodes check those from files.
func checkPostgres(r *cluster.Resource, params []cluster.NVPair) (out []Problem) {
	at, values := title(r), map[string]string{}
	for _, p := range params {
		if p.Ref == "" && p.File == "" {
			values[p.Name] = p.Value
		}
	}
	bad := builtin.CheckPostgres(values)
	for _, name := range slices.Sorted(maps.Keys(bad)) {
		out = append(out, Problem{At: at, Member: ParamMember(name), Text: name + ": " + bad[name].Error()})
	}
	return out
}
