package config

import (
	"slices"

	"linuxha/internal/cluster"
)

// getsDefaultMonitor reports whether a resource specifies no monitor, and can inherit none.
func getsDefaultMonitor(r *cluster.Resource) bool {
	return r.Template == "" && r.OpsRef == "" &&
		!slices.ContainsFunc(r.Operations, func(op cluster.Operation) bool { return op.Name == "monitor" || op.Name == "status" || op.Ref != "" })
}

func addDefaultMonitor(r *cluster.Resource, interval string) {
	if getsDefaultMonitor(r) {
		r.Operations = append(r.Operations, cluster.Operation{Name: "monitor", Interval: interval})
	}
}

// CheckMonitors remarks on resources that have operations but no monitor. They use a template, or
// were stored by cibadmin or an older version.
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
