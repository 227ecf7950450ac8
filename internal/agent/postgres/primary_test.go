package postgres

import (
	"os"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
	"linuxha/internal/testbed/tier"
)

func TestSetsComeIntoForce(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a, b, c := f.a, f.b, f.c
	b.seal()
	a.require(2, b, c)
	waiting := a.stall(1)
	a.require(1, c)
	f.must(f.outcome(waiting))

	a.require(1)
	waiting = a.stall(2)
	f.until("the wait is reported", func() bool { return a.report().Stalled })
	a.require(0)
	f.must(f.outcome(waiting))

	// Commits do not wait before the checkpointer has reloaded.
	thaw := a.freeze("checkpointer")
	f.must(a.try(replication.Order{Kind: replication.Require, Set: f.set(1, []*node{b})}))
	if a.report().Enforced != 0 {
		t.Error("a set counts as in force while the checkpointer is suspended")
	}
	thaw()
	a.require(1, b)
	a.stall(3)
}

func TestDemotionBesideASilentReplica(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a := f.a
	a.configure("wal_sender_timeout = 0")
	a.require(2, f.b, f.c)
	f.must(f.outcome(a.insert(0)))
	defer f.b.freeze("walreceiver")()
	a.fill(30) // more than its socket holds
	unconfirmed := a.stall(1)
	op := a.op("demote")
	op.Timeout = time.Hour
	demoted := make(chan event.Result, 1)
	go func() { demoted <- a.agent.Run(t.Context(), op) }()
	f.until("it is demoted", func() bool { return len(demoted) > 0 })
	if result := <-demoted; result.Code != cluster.CodeOK || !a.agent.instance(resource).state().Dir.ShutDown() {
		t.Errorf("the demotion returned %+v, or the shutdown was not clean", result)
	}
	if f.outcome(unconfirmed) == nil {
		t.Error("the demotion has acknowledged a commit that waited")
	}
}

func TestHungPrimaryIsNotWaitedFor(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	f.must(syscall.Kill(f.a.postmaster(), syscall.SIGSTOP))
	f.a.agent.instance(resource).disconnect()
	monitor, demote := f.a.op("monitor"), f.a.op("demote")
	monitor.Timeout, demote.Timeout = time.Second, time.Hour
	if result := f.a.agent.Run(t.Context(), monitor); result.Code != cluster.CodeFailedPromoted {
		t.Errorf("the monitor returns %+v", result)
	}
	demoted := make(chan event.Result, 1)
	go func() { demoted <- f.a.agent.Run(t.Context(), demote) }()
	f.until("it is demoted", func() bool { return len(demoted) > 0 })
	f.a.seal()
}

func TestUsedUpConnectionsAreNoFailure(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	for _, n := range []*node{f.a, f.b} {
		in := n.agent.instance(resource)
		in.disconnect()
		login, err := in.loginBy(asOwner, usualDatabase)
		f.must(err)
		f.until("the server is full", func() bool {
			s, err := session.Open(t.Context(), login)
			if err == nil {
				t.Cleanup(s.Close)
			}
			return session.Full(err)
		})
	}
	f.a.monitorUntil(cluster.CodePromoted, replication.NoConnections, true)
	f.b.run("monitor", cluster.CodeOK)
	f.a.require(0)
	f.a.require(1, f.b)
	f.b.seal()
	f.b.promote(3, 0)
}

func TestPrimaryIsFoundAfterTheRecordsAreLost(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a, pid := f.a, f.a.postmaster()
	a.agent.Close()
	f.must(os.RemoveAll(a.host.Run))
	a.open()
	for _, left := range spawn.FindLeft(a.host.Boot, a.host.Run) {
		if adopted, err := a.agent.Adopt(left); !adopted || err != nil {
			t.Fatalf("process %d %q is not adopted: %v", left.PID, left.Args, err)
		}
	}
	if result := a.agent.Run(t.Context(), event.Operation{Name: resource, Action: "monitor"}); result.Code != cluster.CodePromoted || a.postmaster() != pid {
		syscall.Kill(pid, syscall.SIGQUIT)
		t.Fatalf("the probe returns %+v", result)
	}
	a.require(1, f.b)
	f.must(f.outcome(a.insert(1)))
}

func TestDroppingTheUsualDatabaseIsNoFailure(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a, b := f.a, f.b
	login, err := a.agent.instance(resource).loginBy(asOwner, "template1")
	f.must(err)
	s, err := session.Open(t.Context(), login)
	f.must(err)
	defer s.Close()
	f.must(s.Exec(t.Context(), "drop database postgres with (force)"))
	f.until("the replica has dropped it", func() bool {
		return b.report().Position.Offset >= a.report().Position.Offset && b.report().Role == replication.Replica
	})
	b.run("monitor", cluster.CodeOK)
	b.seal()
	b.promote(3, 0)
	for range 2 {
		b.run("monitor", cluster.CodePromoted)
	}
	a.sql("select pg_logical_emit_message(true, '', '')")
	a.run("demote", cluster.CodeOK)
	a.id = 4
	a.job(replication.Order{Kind: replication.Rewind, Source: "b", Timeline: 3})
}
