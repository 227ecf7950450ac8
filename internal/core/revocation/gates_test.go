package revocation

import (
	"errors"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestALeaseBarsOnlyTheGatesThatItNames(t *testing.T) {
	var k Gates
	wanted := []cluster.Gate{{Resource: "x", State: cluster.GateLoaded}, {Resource: "y", State: cluster.GateLoaded}}
	k.Leased(2, []string{"x"})
	k.Leased(1, nil) // overtaken
	if got := *k.Steer(wanted, time.Minute); got[0].Until != 0 || got[1].Until != time.Minute {
		t.Errorf("got %+v", got)
	}
	if got := k.Steer(wanted, time.Minute); got != nil {
		t.Errorf("nothing has changed, but got %+v", got)
	}
}

func TestAGateThatNoNodeCountsOnStaysOpen(t *testing.T) {
	var k Gates
	m := &cluster.Member{Gates: []cluster.Gate{{Resource: "x", State: cluster.GateWanted, Index: 7, Problem: "eth1"}}}
	closesAfter := func(err error) bool {
		k.Changed(event.GateState{Resource: "x", Err: err})
		k.Proposals(0, m, nil)
		k.Steer(m.Gates, time.Second)
		return len(k.Closed(time.Hour)) > 0
	}
	k.Steer(m.Gates, time.Second)
	if closesAfter(errors.New("eth1")) {
		t.Error("it closes")
	}
	if !closesAfter(nil) || !closesAfter(errors.New("eth1")) {
		t.Error("it stays open, although its announcement may be committed")
	}
}

func TestAGateIsAnnouncedAsTheDriverReportsIt(t *testing.T) {
	var k Gates
	m := &cluster.Member{Gates: []cluster.Gate{{Resource: "x", Port: 1, State: cluster.GateWanted}}}
	k.Steer(m.Gates, time.Minute)
	for i, step := range []struct {
		report event.GateState
		at     time.Duration
		want   cluster.GateState
	}{
		{event.GateState{Resource: "x", Port: 2}, 0, ""},
		{event.GateState{Resource: "x", Port: 1}, 0, cluster.GateLoaded},
		{event.GateState{}, proposeWait / 2, ""},
		{event.GateState{}, proposeWait, cluster.GateLoaded},
		{event.GateState{Resource: "x", Port: 1, Err: errors.New("no BPF")}, proposeWait, cluster.GateWanted},
	} {
		k.Changed(step.report)
		var got cluster.GateState
		for _, c := range k.Proposals(step.at, m, nil) {
			got = c.Gate.State
		}
		if got != step.want {
			t.Errorf("step %d proposes %q, want %q", i, got, step.want)
		}
	}
}
