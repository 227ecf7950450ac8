package api

import (
	"slices"

	"linuxha/internal/cluster"
)

// Told returns the troubles that nodes have told of and that are not over.
func Told(s *cluster.State, by func(node string) bool) (out []Warning) {
	type key struct{ node, code string }
	seen := map[key]bool{}
	for i := len(s.Events) - 1; i >= 0; i-- {
		e := &s.Events[i]
		k := key{e.Node, e.Details[cluster.Trouble]}
		if k.code == "" || seen[k] || !by(e.Node) {
			continue
		}
		seen[k] = true
		if e.Severity != "info" {
			out = append(out, Warning{Code: k.code, Object: k.node, Severity: e.Severity, Text: e.Text, Hint: e.Details[cluster.Remedy]})
		}
	}
	slices.Reverse(out)
	return out
}
