package serving

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

func counts(c condition) bool { return c.Confirmed && c.IsOpen() }

func TestTheConditionsOfAPrimary(t *testing.T) {
	var c conditions
	follow := func(n int, node string, report replication.Report) {
		local := &event.Local{Node: "a", Replicas: []event.Replica{{Node: node, Resource: "pg", Report: report}}}
		database := &cluster.NamedService{Main: &cluster.Service{Parts: []string{"pg"}}}
		c.follow(findings{at: second(n), state: &cluster.State{}, local: local}, database, database.Main)
	}
	stalled := replication.Report{Role: replication.Primary, Stalled: true, HeldUpSince: second(10)}
	if follow(13, "b", stalled); c.heldCommits.IsOpen() {
		t.Error("the report of another node counts")
	}
	follow(14, "a", stalled)
	follow(20, "a", replication.Report{Role: replication.Primary})
	l := c.heldCommits
	isWhole := l.Passed.Equal(second(7)) && l.First.Equal(second(10)) && l.Recovered.Equal(second(20))
	if !isWhole || !l.Confirmed || l.Reason == "" {
		t.Errorf("held commits do not count from their beginning: %+v", l)
	}

	starved := replication.Report{Role: replication.Primary, Stalled: true}
	if follow(22, "a", starved); c.heldCommits.IsOpen() {
		t.Error("a replica that has disconnected counts twice")
	}
	starved.Streams = []replication.Stream{{Name: "b"}}
	follow(25, "a", starved)
	if l := c.heldCommits; !counts(l) || !l.Passed.Equal(second(22)) || !l.First.Equal(second(24)) {
		t.Errorf("cancelled commits do not count from the silence of the replica: %+v", l)
	}

	follow(26, "a", replication.Report{Role: replication.Primary})
	follow(34, "a", replication.Report{Role: replication.Primary, LastReply: second(28)})
	if l := c.heldCommits; !counts(l) || !l.Passed.Equal(second(27)) || !l.First.Equal(second(29)) || l.Reason == "" {
		t.Errorf("a primary that is cut off does not count from the last reply: %+v", l)
	}

	full := replication.Report{Findings: []replication.Finding{{Kind: replication.NoConnections, Text: "all are in use"}}}
	follow(40, "a", full)
	follow(42, "a", full)
	if !counts(c.usedUpConnections) || !c.usedUpConnections.InDoubt {
		t.Errorf("the time without connections is not in doubt: %+v", c.usedUpConnections)
	}
}

func TestALostGatewayIsCertainOnlyIfAPeerReachesIt(t *testing.T) {
	var c conditions
	follow := func(n int, flags []heartbeat.Address, lost ...string) {
		address := &cluster.NamedService{Main: &cluster.Service{ID: "ip", Parts: []string{"ip"}}}
		c.follow(findings{at: second(n), local: &event.Local{Node: "a"}, flags: flags, lostGateways: lost}, address, address.Main)
	}
	silent := []heartbeat.Address{heartbeat.NoGatewayFor("ip")}
	if follow(10, silent); counts(c.silentGateway) {
		t.Error("the moment of the question to the peers counts")
	}
	follow(12, silent)
	if !counts(c.silentGateway) || !c.silentGateway.InDoubt || counts(c.lostGateway) {
		t.Errorf("without a confirmation: %+v", c)
	}
	follow(13, nil, "ip")
	if counts(c.silentGateway) || !counts(c.lostGateway) || c.lostGateway.InDoubt {
		t.Errorf("with one: %+v", c)
	}
}

func TestALostGatewayConcernsOnlyItsAddress(t *testing.T) {
	v4, v6 := &cluster.Service{Parts: []string{"v4"}}, &cluster.Service{Parts: []string{"v6"}}
	site := &cluster.NamedService{Main: &cluster.Service{}, Addresses: []*cluster.Service{v4, v6}}
	for address, want := range map[*cluster.Service]bool{v4: false, v6: true} {
		var c conditions
		c.follow(findings{at: second(1), local: &event.Local{}, lostGateways: v6.Parts}, site, address)
		if got := counts(c.lostGateway); got != want {
			t.Errorf("it counts for %v: %t", address.Parts, got)
		}
	}
}
