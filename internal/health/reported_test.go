package health

import (
	"testing"

	"linuxha/internal/cluster"
)

// A trouble that one node sees is shown by all, until that one says that it is over.
func TestTroublesOfOthers(t *testing.T) {
	tell := func(node, severity, text string) cluster.Event {
		return cluster.Event{Node: node, Severity: severity, Text: text, Details: map[string]string{cluster.Trouble: "disk-full", cluster.Remedy: "make room"}}
	}
	s := &cluster.State{Members: []cluster.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}}}
	shown := func() (texts string) {
		for _, w := range warningsOf(s, quorate) {
			if w.Code == "disk-full" {
				texts += w.Text + "; " + w.Hint + "\n"
			}
		}
		return texts
	}
	s.Events = []cluster.Event{tell("a", "error", "a is full"), tell("b", "error", "b is full"), tell("c", "error", "c is full"), tell("c", "info", "over"), tell("gone", "error", "gone")}
	if got := shown(); got != "b is full; make room\n" {
		t.Errorf("%q", got)
	}
	s.Events = append(s.Events, tell("b", "info", "over"))
	if got := shown(); got != "" {
		t.Errorf("when it is over: %q", got)
	}
}
