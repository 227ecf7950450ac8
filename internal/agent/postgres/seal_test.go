package postgres

import (
	"testing"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster"
	"linuxha/internal/testbed/tier"
)

func TestSealReplaysAllThatWasConfirmed(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a, b, c := f.a, f.b, f.c
	a.require(2, b, c)
	f.must(f.outcome(a.insert(1)))
	for _, n := range []*node{b, c} {
		n.sql("select pg_wal_replay_pause()")
	}
	a.fill(20)
	f.must(f.outcome(a.insert(2)))

	c.crash(cluster.CodeNotRunning)
	for _, n := range []*node{b, c} {
		if r := n.seal(); r.Position.Offset < 20<<20 || r.Position != n.seal().Position {
			t.Errorf("%s is sealed at %s, which is not the end of its WAL", n.name, r.Position)
		}
		n.wantRows("1 2")
	}
}

func TestSealEndsAQueryThatBlocksReplay(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a, b := f.a, f.b
	b.configure("max_standby_streaming_delay = -1")
	f.must(f.outcome(a.insert(1)))
	b.catchUp(a)
	reader := b.send("set application_name = reader; select pg_sleep(600) from t")
	f.until("the query runs", func() bool { return b.sql("select count(*) from pg_stat_activity where wait_event = 'PgSleep'") == "1" })
	a.sql("alter table t add x int")
	f.until("replay waits", func() bool { return b.sql("select count(*) from pg_locks where not granted") == "1" })
	b.seal()
	if f.outcome(reader) == nil {
		t.Error("the query has succeeded")
	}
	b.sql("select x from t")
}

func TestBusyBackendOutlivesItsPostmaster(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	busy := f.a.send("do 'begin loop null; end loop; end'")
	f.until("it runs", func() bool {
		return f.a.sql("select count(*) from pg_stat_activity where query like 'set%loop%' and pid <> pg_backend_pid()") == "1"
	})
	f.a.crash(cluster.CodeFailedPromoted)
	f.outcome(busy)
	f.a.seal()
}

// While a transaction with more than 64 subtransactions is open, a replica that has restarted accepts
// no connection, and without a source it never learns of that transaction's end.
func TestRestartDuringATransactionWithManySavepoints(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a, b, c := f.a, f.b, f.c
	long := a.connect()
	defer long.Close()
	f.must(long.Exec(t.Context(), `begin; do 'begin for i in 200..300 loop
		begin insert into public.t values (i); exception when others then raise; end; end loop; end'`))
	a.sql("checkpoint")
	a.require(2, b, c)
	f.must(f.outcome(a.insert(1)))
	for _, n := range []*node{b, c} {
		n.catchUp(a)
		n.sql("checkpoint")
	}
	want := c.seal().Position

	c.crash(cluster.CodeNotRunning)
	if got := c.seal().Position; got != want {
		t.Errorf("after a restart the replica is at %s, want %s", got, want)
	}
	if c.agent.instance(resource).state().Dir.Postmaster().Ready {
		t.Fatal("the replica accepts connections, so the test shows nothing")
	}
	c.point(a)
	f.must(f.outcome(a.insert(2)))

	for _, n := range []*node{b, c} {
		n.crash(cluster.CodeNotRunning)
	}
	a.crash(cluster.CodeFailedPromoted)
	end := a.seal().Position
	b.seal()
	a.promote(3, 1, b)
	if start := a.report().History[2].Start; start != end.Offset {
		t.Errorf("the primary had answered %s, but its WAL ended at %s", end, datadir.LSN(start))
	}
	b.follow(a)
	f.must(f.outcome(a.insert(3)))
	a.wantRows("1 2 3")
}
