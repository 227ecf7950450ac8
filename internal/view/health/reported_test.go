package health

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
)

// A trouble that one node sees is shown by all, until that one says that it is over.
func TestTroublesOfOthers(t *testing.T) {
	tell := func(node, severity, text string) cluster.Command {
		return cluster.Command{Event: cluster.HostProblem{Code: "disk-full", Severity: severity, Text: text, Hint: "make room"}.Event(node)}
	}
	s := &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Members: []cluster.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}}}
	shown := func() (texts string) {
		for _, w := range warningsOf(s, quorate) {
			if w.Code == "disk-full" {
				texts += w.Text + "; " + w.Hint + "\n"
			}
		}
		return texts
	}
	s, _ = s.Suppose(time.Time{}, tell("a", "error", "a is full"), tell("b", "error", "b is full"), tell("c", "error", "c is full"), tell("c", "info", "over"), tell("gone", "error", "gone"))
	if got := shown(); got != "b is full; make room\n" {
		t.Errorf("%q", got)
	}
	s, _ = s.Suppose(time.Time{}, tell("b", "info", "over"))
	if got := shown(); got != "" {
		t.Errorf("when it is over: %q", got)
	}
}
