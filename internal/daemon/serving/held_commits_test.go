package serving

import (
	"testing"

	"linuxha/internal/agent/check"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

func TestHeldCommitsCountFromTheirBeginning(t *testing.T) {
	var l commitLapse
	follow := func(n int, node string, report replication.Report) {
		local := &event.Local{Node: "a", Replicas: []event.Replica{{Node: node, Resource: "pg", Report: report}}}
		l.follow(&cluster.State{}, local, &cluster.Service{Parts: []string{"pg"}}, second(n))
	}
	stalled := replication.Report{Role: replication.Primary, Stalled: true, HeldUpSince: second(10)}
	if follow(13, "b", stalled); l.IsOpen() {
		t.Error("the report of another node counts")
	}
	follow(14, "a", stalled)
	follow(20, "a", replication.Report{Role: replication.Primary})
	isWhole := l.Passed.Equal(second(7)) && l.First.Equal(second(10)) && l.Recovered.Equal(second(20))
	if !isWhole || !l.Confirmed || l.Reason == "" {
		t.Errorf("got %+v", l)
	}
}

func TestALostGatewayIsCertainOnlyIfAPeerReachesIt(t *testing.T) {
	address := &cluster.Service{ID: "ip", Parts: []string{"ip"}}
	e := &entrance{named: &cluster.NamedService{Main: address}, recorder: &recorder{node: "a"}}
	counts := func(l check.Lapse) bool { return l.Confirmed && l.IsOpen() }
	silent := []heartbeat.Address{heartbeat.NoGatewayFor("ip")}
	if e.followGateway(silent, nil, second(10)); counts(e.silentGateway.Lapse) {
		t.Error("the moment of the question to the peers counts")
	}
	e.followGateway(silent, nil, second(12))
	if !counts(e.silentGateway.Lapse) || !e.silentGateway.InDoubt || counts(e.lostGateway.Lapse) {
		t.Errorf("without a confirmation: %+v and %+v", e.silentGateway, e.lostGateway)
	}
	e.followGateway(nil, map[string]string{"ip": "10.0.0.1"}, second(13))
	if counts(e.silentGateway.Lapse) || !counts(e.lostGateway.Lapse) || e.lostGateway.InDoubt {
		t.Errorf("with one: %+v and %+v", e.silentGateway, e.lostGateway)
	}
}
