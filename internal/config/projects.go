package config

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// checkProjects checks the resources of ha:compose. A node removes the containers of a project that it does
// not run, so all nodes must read the same parameters, and only one instance may claim a project.
func checkProjects(cfg *cluster.Config) (out []Problem) {
	for at, r := range primitives(cfg) {
		isPlain := r.Template == "" && cfg.FindResource(r.ID) != nil
		if r.Agent == cluster.ComposeAgent && !isPlain {
			out = append(out, Problem{At: at, Member: "agent", Text: "ha:compose cannot be used with a template", Hint: "set the agent and its parameters in each resource"})
		}
	}
	owners := map[string]string{} // by project
	for _, r := range cfg.Projects() {
		add := func(member, text string) { out = append(out, Problem{At: title(r), Member: member, Text: text}) }
		_, params := cfg.ParamsOf(r)
		spec, name, err := builtin.ParseCompose(params)
		isFromFile := func(p cluster.NVPair) bool { return p.File != "" }
		hasRule := func(set cluster.AttrSet) bool { return set.Rule != nil }
		switch {
		case cluster.PathTo(cfg.Resources, r.ID)[0].Kind == cluster.Clone:
			add("agent", "ha:compose runs on one node at a time, and cannot be in a clone")
		case slices.ContainsFunc(params, isFromFile), slices.ContainsFunc(r.Params, hasRule):
			add("params", "the parameters of ha:compose must be plain values for all nodes, without file(...) or a rule")
		case builtin.Compose.Missing(params) != nil: // checkBuiltin reports that.
		case err != nil:
			add(ParamMember(name), name+": "+err.Error())
		case owners[spec.Project] != "":
			add(ParamMember("project"), fmt.Sprintf("%s runs the project %s already", owners[spec.Project], spec.Project))
		}
		owners[spec.Project] = r.ID
	}
	return out
}
