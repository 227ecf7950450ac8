package postgres

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

func TestReplicaOfAnAbandonedTimeline(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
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
	tier.CI(t)
	f := newCluster(t)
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
	tier.CI(t)
	f := newCluster(t)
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
	delayLogins := func(seconds string) { // the agent refuses this setting
		f.must(os.WriteFile(a.params["data"]+"/postgresql.auto.conf", []byte("pre_auth_delay = "+seconds+"\n"), 0o600))
		a.sql("select pg_reload_conf()")
	}
	for _, seconds := range []string{"1", "0"} { // a distant source, and a near one
		delayLogins(seconds)
		b.seal()
		b.agent.instance(resource).seen.stranded.role = role{}
		b.point(a)
		f.until("the replica is stranded", func() bool { return b.report().Stranded })
	}
	retain(a, map[string]uint64{"b": at})
	if got := a.sql("select wal_status from pg_replication_slots"); got == "lost" {
		t.Error("the lost slot was not replaced")
	}
	b.id = 4
	b.job(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2})
	b.follow(a)
}

func TestInterruptedRebuildLeavesTheOldCopy(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a, b := f.a, f.b
	thaw := a.freeze("checkpointer") // the backup waits for it
	b.id = 4
	f.must(b.try(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2}))
	f.until("the backup has begun", func() bool { return a.sql("select count(*) from pg_stat_progress_basebackup") == "1" })
	b.run("monitor", cluster.CodeOK)
	b.run("stop", cluster.CodeOK)
	thaw()
	b.run("start", cluster.CodeOK)
	if r := b.report(); r.Data != replication.Present || r.Copy != 2 {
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

func TestRebuildKeepsTablespacesAndTheWALDirectory(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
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

func TestRewindSparesOtherFilesBesideATablespace(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a, b := f.a, f.b
	b.seal()
	f.must(f.outcome(a.insert(1)))
	a.run("demote", cluster.CodeOK)
	b.promote(3, 0)
	dir := a.agent.instance(resource).state().Dir
	f.must(dir.MakeDirectory(a.dir+"/space", 0o700))
	f.must(dir.Write(a.dir+"/space/dump.sql", nil))
	f.must(os.Symlink(a.dir+"/space", a.dir+"/data/pg_tblspc/16999"))
	a.id = 4
	f.must(a.try(replication.Order{Kind: replication.Rewind, Source: "b", Timeline: 3}))
	f.until("the rewind has ended", func() bool { return a.report().Job == nil })
	a.job(replication.Order{Kind: replication.Rebuild, Source: "b", Timeline: 3})
	if _, err := os.Stat(a.dir + "/space/dump.sql"); err != nil {
		t.Error(err)
	}
}
