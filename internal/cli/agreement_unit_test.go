package cli

import "linuxha/internal/cluster"

var unitSituations = []situation{
	{name: "an agent was removed", cause: condition("beta", cluster.ResourceCondition{AgentMissing: "there is no /usr/bin/perl"}),
		grade: critical, problems: "agent-missing", alerts: "agent-missing", site: "ok here", primary: true, unready: true},
	{name: "a package is being upgraded", cause: condition("beta", cluster.ResourceCondition{Upgrading: true}),
		grade: warning, problems: "package-upgrade", alerts: "package-upgrade", site: "ok here", primary: true},
	{name: "a stateless unit has no process", cause: condition("beta", cluster.ResourceCondition{NoProcess: true}),
		grade: warning, problems: "no-process", alerts: "no-process", site: "ok here", primary: true},
	{name: "a failed start has outlasted its fail count", cause: func(w *world) {
		w.applyAll([]cluster.Command{{Attribute: &cluster.AttributeChange{Node: "gamma", Name: "#start-failed-b", Value: "1"}}})
	}, grade: warning, problems: "failed-start", alerts: "failed-start", site: "degraded here", primary: true},
	{name: "a drop-in cannot be written", cause: func(w *world) {
		w.host.GuardError = "read-only file system"
		w.report(w.hostFacts())
	}, grade: warning, problems: "unit-drop-in", alerts: "unit-drop-in", site: "ok here", primary: true},
}
