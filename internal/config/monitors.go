package config

import (
	"slices"

	"linuxha/internal/cluster"
)

// CheckMonitors remarks on resources that nothing watches because they name other operations:
// only one without any gets a monitor by default.
func CheckMonitors(cfg *cluster.Config) (out []Problem) {
	references := cluster.NewReferences(cfg)
	monitors := func(op cluster.Operation) bool {
		said := references.Operation(&op)
		return said != nil && said.Name == "monitor"
	}
	var walk func(resources []cluster.Resource)
	walk = func(resources []cluster.Resource) {
		for i := range resources {
			r := &resources[i]
			walk(r.Children)
			if operations := references.OperationsOf(r); len(operations) > 0 && !slices.ContainsFunc(operations, monitors) {
				out = append(out, Problem{At: title(r), Remark: true, Text: "it has op blocks and no monitor among them, so its failure is not noticed",
					Hint: `add op "monitor" { interval = "` + advisedInterval(r.Agent) + `" }`})
			}
		}
	}
	walk(cfg.ActedOn().Resources)
	return out
}
