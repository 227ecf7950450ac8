package postgres

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/replication"
)

// Each test here shows that the agent copes with one behaviour of PostgreSQL that loses commits or
// blocks a failover.

func TestSealReplaysAllThatWasConfirmed(t *testing.T) {
	f := newTrial(t)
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
	f := newTrial(t)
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

func TestSetsComeIntoForce(t *testing.T) {
	f := newTrial(t)
	a, b, c := f.a, f.b, f.c
	b.seal()
	a.require(2, b, c)
	waiting := a.stall(1)
	a.require(1, c)
	f.must(f.outcome(waiting))

	a.require(1)
	waiting = a.stall(2)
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
	f := newTrial(t)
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
	f := newTrial(t)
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

func TestBusyBackendOutlivesItsPostmaster(t *testing.T) {
	f := newTrial(t)
	busy := f.a.send("do 'begin loop null; end loop; end'")
	f.until("it runs", func() bool {
		return f.a.sql("select count(*) from pg_stat_activity where query like 'set%loop%' and pid <> pg_backend_pid()") == "1"
	})
	f.a.crash(cluster.CodeFailedPromoted)
	f.outcome(busy)
	f.a.seal()
}

func TestUsedUpConnectionsAreNoFailure(t *testing.T) {
	f := newTrial(t)
	for _, n := range []*node{f.a, f.b} {
		in := n.agent.instance(resource)
		in.disconnect()
		login, err := in.login()
		f.must(err)
		f.until("the server is full", func() bool {
			s, err := session.Open(t.Context(), login)
			if err == nil {
				t.Cleanup(s.Close)
			}
			return session.Full(err)
		})
	}
	f.a.run("monitor", cluster.CodePromoted)
	f.b.run("monitor", cluster.CodeOK)
	f.a.require(0)
	f.a.require(1, f.b)
	f.b.seal()
	f.b.promote(3, 0)
}

func TestAlterSystemCannotWeakenReplication(t *testing.T) {
	f := newTrial(t)
	a := f.a
	f.b.seal()
	f.c.seal()
	s := a.connect()
	defer s.Close()
	for _, setting := range []string{"synchronous_standby_names = ''", "synchronous_commit = off", "fsync = off", "work_mem = '7MB'"} {
		f.must(s.Exec(t.Context(), "alter system set "+setting))
	}
	a.sql("select pg_reload_conf()")
	f.until("it has reloaded", func() bool { return a.sql("show synchronous_standby_names") == "" })
	if a.sql("show fsync") != "on" {
		t.Error("fsync is off")
	}
	if r := a.report(); r.Enforced != 0 {
		t.Errorf("the set is reported as in force: %+v", r)
	}
	a.run("monitor", cluster.CodePromoted)
	f.until("the set is back", func() bool { return a.sql("show synchronous_standby_names") != "" })
	if auto, _ := os.ReadFile(a.dir + "/data/postgresql.auto.conf"); strings.Contains(string(auto), "sync") || !strings.Contains(string(auto), "work_mem") {
		t.Errorf("postgresql.auto.conf has %q", auto)
	}
}

func TestReplicaOfAnAbandonedTimeline(t *testing.T) {
	f := newTrial(t)
	a, b, c := f.a, f.b, f.c
	c.seal()
	f.must(f.outcome(a.insert(1)))
	a.run("demote", cluster.CodeOK)
	b.seal()
	b.promote(3, 1, c)
	history, err := os.ReadFile(b.dir + "/data/pg_wal/00000003.history")
	f.must(err)
	dir := c.agent.instance(resource).state().Dir
	f.must(dir.Write(dir.Path+"/pg_wal/00000003.history", history)) // as if it had connected for a moment
	c.crash(cluster.CodeNotRunning)
	b.crash(cluster.CodeFailedPromoted)

	a.seal()
	c.seal()
	a.promote(4, 1, c)
	c.follow(a)
	f.must(f.outcome(a.insert(2)))

	// The primary of the abandoned timeline has crashed before a checkpoint.
	b.seal()
	b.id = 4
	f.must(b.try(replication.Order{Kind: replication.Rewind, Source: "a", Timeline: 4}))
	f.until("the rewind has ended", func() bool { return b.report().Job == nil })
	if r := b.report(); r.Data != replication.Present || !a.report().History.Includes(r.Position) {
		t.Fatalf("after the rewind: %+v", r)
	}
	b.follow(a)
	b.wantRows("1 2")
}

func TestDivergedReplicaIsRewound(t *testing.T) {
	f := newTrial(t)
	a, b, c := f.a, f.b, f.c
	b.seal()
	a.fill(2)
	a.sql("checkpoint")
	f.must(f.outcome(a.insert(1)))
	a.crash(cluster.CodeFailedPromoted)
	c.seal()
	b.promote(3, 0)
	b.sql("insert into t values (2)")

	c.id = 4
	f.must(c.try(replication.Order{Kind: replication.Rewind, Source: "b", Timeline: 9}))
	f.until("the rewind has failed", func() bool { return c.report().Job == nil })
	if r := c.report(); r.Data != replication.Present || r.Copy != 3 || !strings.Contains(r.Problem, "not the database's primary") {
		t.Fatalf("after a rewind to the wrong timeline: %+v", r)
	}
	c.job(replication.Order{Kind: replication.Rewind, Source: "b", Timeline: 3})
	c.follow(b)
	c.wantRows("2")
}

func TestSlotsKeepWALUpToTheLimit(t *testing.T) {
	f := newTrial(t)
	a, b, c := f.a, f.b, f.c
	a.params["max_wal_kept"] = "128MB"
	a.configure("min_wal_size = 32MB", "max_wal_size = 32MB", "wal_keep_size = 0")
	write := func(segments int) {
		for range segments {
			a.sql("select pg_logical_emit_message(true, '', ''), pg_switch_wal()")
		}
		a.sql("checkpoint; checkpoint")
	}
	retain := func(n *node, keep map[string]uint64) {
		f.must(n.try(replication.Order{Kind: replication.Retain, Keep: keep}))
	}
	retain(a, map[string]uint64{"b": 0, "Node-C.example": 0})
	b.seal()
	write(3)
	b.follow(a)

	at := b.report().Position.Offset
	for _, n := range []*node{a, c} {
		n.catchUp(b)
		retain(n, map[string]uint64{"b": at})
		retain(n, map[string]uint64{"b": at})
		if got := n.sql("select string_agg((restart_lsn - '0/0')::text, ' ') from pg_replication_slots"); got != fmt.Sprint(at) {
			t.Errorf("the slots of %s are at %s, want one at %d", n.name, got, at)
		}
	}

	b.seal()
	write(12)
	b.point(a)
	f.until("the replica is stranded", func() bool { return b.report().Stranded })
	retain(a, map[string]uint64{"b": at})
	if got := a.sql("select wal_status from pg_replication_slots"); got == "lost" {
		t.Error("the lost slot was not replaced")
	}
	b.id = 4
	b.job(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2})
	b.follow(a)
}

func TestSettingsAreReloadedOrDue(t *testing.T) {
	f := newTrial(t)
	a, b := f.a, f.b
	a.configure("work_mem = 7MB", `log_line_prefix = it's \ %m `, "max_locks_per_transaction = 200")
	f.until("a restart is due", func() bool { return slices.Equal(a.report().RestartDue, []string{"max_locks_per_transaction"}) })
	if got := a.sql("select current_setting('work_mem') || current_setting('log_line_prefix')"); got != `7MBit's \ %m ` {
		t.Errorf("the settings are %q", got)
	}
	good := a.params["settings"]
	a.configure("wrok_mem = 1MB")
	if r := a.report(); !strings.Contains(r.Problem, `"wrok_mem"`) {
		t.Errorf("a bad setting is reported as %q", r.Problem)
	}
	a.require(1, b) // reloads still work
	a.params["settings"] = good
	a.configure()

	// A replica with a lower limit than the primary's pauses its replay.
	a.run("demote", cluster.CodeOK)
	a.seal()
	b.seal()
	a.promote(3, 1, b)
	b.point(a)
	f.until("the replica asks for a seal", func() bool { return b.report().Source == "" })
	b.seal()
	b.follow(a)
	f.must(f.outcome(a.insert(1)))
}

func TestOwnCertificateRepointsReplicas(t *testing.T) {
	f := newTrial(t)
	file := f.b.dir + "/data.ha/server.pem"
	f.b.configure("ssl_cert_file = "+file, "ssl_key_file = "+file)
	if r := f.b.report(); r.Source != "" {
		t.Errorf("the replica still verifies its source by the cluster's CA: %+v", r)
	}
	f.b.seal()
	f.b.follow(f.a)
}

func TestRotationOfTheClustersKeys(t *testing.T) {
	f := newTrial(t)
	f.mu.Lock()
	f.secrets = [][32]byte{{2}}
	f.mu.Unlock()
	reaches := func() bool {
		db, err := f.b.agent.instance(resource).database(t.Context(), f.b.op("start"))
		f.must(err)
		s, err := db.connectTo(t.Context(), "a")
		if err == nil {
			s.Close()
		}
		return err == nil
	}
	f.a.run("monitor", cluster.CodePromoted)
	f.until("the old certificate is refused", func() bool { return !reaches() })
	f.b.run("monitor", cluster.CodeOK)
	if !reaches() {
		t.Error("the new certificate is refused")
	}
}

func TestInterruptedRebuildLeavesNoCopy(t *testing.T) {
	f := newTrial(t)
	a, b := f.a, f.b
	thaw := a.freeze("checkpointer") // the backup waits for it
	b.id = 4
	f.must(b.try(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2}))
	f.until("the backup has begun", func() bool { return a.sql("select count(*) from pg_stat_progress_basebackup") == "1" })
	b.run("monitor", cluster.CodeOK)
	b.run("stop", cluster.CodeOK)
	thaw()
	b.run("start", cluster.CodeOK)
	if r := b.report(); r.Data == replication.Present || r.Copy != 0 || b.try(replication.Order{Kind: replication.Seal}) == nil {
		t.Fatalf("after an interrupted rebuild: %+v", r)
	}

	// A change during the copy reaches the new server.
	thaw = a.freeze("checkpointer")
	f.must(b.try(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2}))
	b.configure("work_mem = 9MB")
	thaw()
	f.until("the rebuild has ended", func() bool { return b.report().Job == nil })
	if got := b.sql("show work_mem"); got != "9MB" {
		t.Errorf("work_mem is %s", got)
	}
}

// While a transaction with more than 64 subtransactions is open, a replica that has restarted accepts
// no connection, and without a source it never learns of that transaction's end.
func TestRestartDuringATransactionWithManySavepoints(t *testing.T) {
	f := newTrial(t)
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
		t.Errorf("the primary had answered %s, but its WAL ended at %s", end, session.LSN(start))
	}
	b.follow(a)
	f.must(f.outcome(a.insert(3)))
	a.wantRows("1 2 3")
}

func TestLimitsFallAtAPromotion(t *testing.T) {
	f := newTrial(t)
	a, b := f.a, f.b
	switchTo := func(from, to *node, timeline uint32, connections string) {
		for _, n := range []*node{a, b} {
			n.params["settings"] = regexp.MustCompile(`max_connections = \d+`).ReplaceAllString(n.params["settings"], "max_connections = "+connections)
			n.configure()
		}
		f.until("a restart is due", func() bool { return slices.Equal(from.report().RestartDue, []string{"max_connections"}) })
		from.run("demote", cluster.CodeOK)
		from.seal()
		to.seal()
		to.promote(timeline, 1, from)
		from.follow(to)
		f.must(f.outcome(to.insert(int(timeline))))
	}
	switchTo(a, b, 3, "1") // no server starts with that
	switchTo(b, a, 4, "15")
	a.configure()
	b.run("stop", cluster.CodeOK)
	b.run("start", cluster.CodeOK)
	b.seal()
	for _, n := range []*node{a, b} {
		if got := n.sql("show max_connections"); got != "15" || len(n.notices) > 0 {
			t.Errorf("%s has %s connections, and has reported %d failures", n.name, got, len(n.notices))
		}
	}
	f.until("no restart is due", func() bool { return len(a.report().RestartDue) == 0 && a.report().Problem == "" })
}

func TestRebuildKeepsTablespacesAndTheWALDirectory(t *testing.T) {
	f := newTrial(t)
	b := f.b
	b.run("stop", cluster.CodeOK)
	f.must(os.Rename(b.dir+"/data/pg_wal", b.dir+"/wal"))
	f.must(os.Symlink(b.dir+"/wal", b.dir+"/data/pg_wal"))
	b.put("space/PG_14_202107181/kept", "")
	version, err := os.ReadFile(b.dir + "/data/PG_VERSION")
	f.must(err)
	dir := f.a.agent.instance(resource).state().Dir
	own := fmt.Sprintf("%s/space/PG_%s_1", b.dir, strings.TrimSpace(string(version)))
	f.must(os.Chown(b.dir+"/space", dir.UID, dir.GID))
	f.must(dir.MakeDirectory(own, 0o700))
	f.must(os.Symlink(b.dir+"/space", b.dir+"/data/pg_tblspc/16999"))
	b.run("start", cluster.CodeOK)
	b.put("wal/notes.txt", "")
	f.must(b.try(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2}))
	f.until("the rebuild has failed", func() bool { return b.report().Job == nil })
	if r := b.report(); r.Data != replication.Present || !strings.Contains(r.Problem, "notes.txt") {
		t.Fatalf("with another file beside the WAL: %+v", r)
	}
	f.must(os.Remove(b.dir + "/wal/notes.txt"))
	b.id = 4
	b.job(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2})
	if target, _ := os.Readlink(b.dir + "/data/pg_wal"); target != b.dir+"/wal" {
		t.Errorf("pg_wal leads to %q", target)
	}
	if left, _ := os.ReadDir(b.dir + "/space"); len(left) != 1 || left[0].Name() != "PG_14_202107181" {
		t.Errorf("the tablespace has %v", left)
	}
}
