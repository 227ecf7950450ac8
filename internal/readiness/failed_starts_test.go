package readiness

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func TestASpareWhoseStartHasFailedIsNotCountedOn(t *testing.T) {
	for _, c := range []struct {
		nodes        int
		failed, want string
	}{
		{2, "n2", "n2 cannot run web: its start has failed there"},
		{3, "n2", "moves [n3]"},
		{3, "n3", "moves [n2]"},
		{2, "n1", "moves [n2]"}, // it has started there since
	} {
		f := started(factsOf(t, c.nodes, power+web))
		m := f.State.Member(c.failed)
		m.Attributes = append(m.Attributes, cluster.NVPair{Name: "fail-count-web#start_0", Value: "1"})
		if s := New(f).WhatIf("node:n1"); !strings.Contains(fmt.Sprint(s.On("web")), c.want) {
			t.Errorf("%+v: got %v", c, s.On("web"))
		}
	}
}

func TestPendingMovesToASpareWhoseStartHasFailed(t *testing.T) {
	pending := func(change func(*cluster.State)) string {
		f := started(factsOf(t, 2, power+web))
		m := f.State.Member("n2")
		m.Attributes = append(m.Attributes, cluster.NVPair{Name: "fail-count-web#start_0", Value: "1"})
		change(f.State)
		return fmt.Sprint(New(f).Pending)
	}
	if got := pending(func(s *cluster.State) { s.Moves = []cluster.Move{{Resource: "web", Node: "n2", Away: "n1"}} }); !strings.Contains(got, "moves [n2]") {
		t.Errorf("a move on request: %s", got)
	}
	if got := pending(func(s *cluster.State) {
		m := s.Member("n1")
		m.Attributes = append(m.Attributes, cluster.NVPair{Name: "standby", Value: "true"})
	}); !strings.Contains(got, "n2 cannot run web") {
		t.Errorf("a standby: %s", got)
	}
}
