// Package statetest builds small states for the tests of pure packages.
package statetest

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// Web returns three online nodes a, b and c. The primitive web runs on some of them.
// A semicolon in the configuration ends a line, and an attribute is "NODE NAME VALUE".
func Web(t *testing.T, text, running string, attributes ...string) *cluster.State {
	t.Helper()
	cfg, err := config.Parse(config.Source{Name: "test.hcl", Text: []byte(strings.ReplaceAll(text, ";", "\n"))})
	if err != nil {
		t.Fatal(err)
	}
	s := &cluster.State{Format: cluster.Format}
	for _, node := range []string{"a", "b", "c"} {
		m := cluster.Member{Name: node, State: cluster.NodeOnline}
		if strings.Contains(running, node) {
			m.History = []cluster.ResourceHistory{{ID: "web", Operations: []cluster.HistoryEntry{{Operation: "start", CallID: 1}}}}
		}
		s.Members = append(s.Members, m)
	}
	var changes []cluster.AttributeChange
	for _, a := range attributes {
		words := strings.SplitN(a, " ", 3)
		changes = append(changes, cluster.AttributeChange{Node: words[0], Name: words[1], Value: words[2]})
	}
	return s.WithConfig(*cfg).WithAttributes(changes)
}
