package postgres

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"linuxha/internal/agent/logtail"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

var rebuildFromA = replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2}

// failJob runs a job that must fail for a reason, and has the next one begin without a pause.
func (n *node) failJob(order replication.Order, reason string) replication.Report {
	n.f.Helper()
	n.f.must(n.try(order))
	n.f.until("the job has ended", func() bool { return n.report().Job == nil })
	r := n.report()
	if !strings.Contains(r.Problem, reason) {
		n.f.Fatalf("the problem lacks %q: %+v", reason, r)
	}
	n.agent.instance(resource).forgetFailure()
	return r
}

func TestRebuildFromADamagedPrimaryKeepsTheOldCopy(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	a, b := f.a, f.b
	f.must(f.outcome(a.insert(1)))
	b.catchUp(a)
	name := a.sql("checkpoint; select pg_relation_filepath('t')")
	page, err := os.ReadFile(a.dir + "/data/" + name)
	f.must(err)
	page[4000]++
	f.must(os.WriteFile(a.dir+"/data/"+name, page, 0))
	b.id = 4
	for _, cramped := range []bool{false, true} {
		b.agent.instance(resource).cramped.Store(cramped)
		b.failJob(rebuildFromA, "block 0 of "+name+` (database "postgres"`)
		b.seal()
		b.wantRows("1")
	}
	page[4000]--
	f.must(os.WriteFile(a.dir+"/data/"+name, page, 0))
	f.must(os.WriteFile(a.dir+"/data/unreadable", nil, 0))
	b.agent.instance(resource).cramped.Store(true)
	if r := b.failJob(rebuildFromA, "unreadable"); r.Data != replication.Present {
		t.Fatalf("with a file that the primary cannot read: %+v", r)
	}
	f.must(os.Remove(a.dir + "/data/unreadable"))
	page[4000]++
	f.must(os.WriteFile(a.dir+"/data/"+name, page, 0))
	a.configure("ignore_checksum_failure = on")
	f.until("the setting is in force", func() bool { return a.sql("show ignore_checksum_failure") == "on" })
	b.agent.instance(resource).cramped.Store(true)
	b.job(rebuildFromA)
}

func TestRebuildIsNotRepeated(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	a, b := f.a, f.b
	a.configure("log_replication_commands = on")
	thaw := a.freeze("checkpointer")
	b.configure("shared_preload_libraries = " + b.dir + "/missing")
	f.must(os.Remove(b.dir + "/data.ha/" + provenFile))
	b.id = 4
	f.must(b.try(rebuildFromA))
	f.until("the backup has begun", func() bool { return a.sql("select count(*) from pg_stat_progress_basebackup") == "1" })
	b.agent.Close()
	b.open()
	thaw()
	b.failJob(rebuildFromA, "missing")
	b.run("stop", cluster.CodeOK)
	b.params["settings"], _, _ = strings.Cut(b.params["settings"], "shared_preload")
	b.run("start", cluster.CodeOK)
	b.job(rebuildFromA)
	b.follow(a)
	if n := strings.Count(a.savedLog(), "command: BASE_BACKUP"); n != 1 {
		t.Errorf("%d base backups were taken", n)
	}
}

func (n *node) savedLog() string {
	part, err := n.agent.ReadLog(n.op("stop"), logtail.Request{Lines: 10000})
	n.f.must(err)
	return strings.Join(part.Lines, "\n")
}

func TestWALDirectoryAndLogOutlastRewindAndRebuild(t *testing.T) {
	tier.Release(t)
	f := newFixture(t)
	a, b := f.a, f.b
	linked := func(n *node) {
		t.Helper()
		if target, _ := os.Readlink(n.dir + "/data/pg_wal"); target != n.params["wal_directory"] {
			t.Fatalf("pg_wal of %s leads to %q", n.name, target)
		}
	}
	a.params["wal_directory"] = a.dir + "/wal"
	a.configure("logging_collector = on")
	a.job(replication.Order{Kind: replication.Create})
	linked(a)
	f.system = a.seal().System
	a.promote(2, 0)
	b.job(rebuildFromA)
	for path, reason := range map[string]string{a.dir + "/wal": "not this database's", b.dir + "/data/wal": "overlaps", sharedTempDir(t): "can write"} {
		if b.params["wal_directory"] = path; reason == "can write" {
			f.must(syscall.Chmod(path, 0o555))
		}
		if r := b.failJob(rebuildFromA, reason); r.Data != replication.Present {
			t.Fatalf("after a refusal: %+v", r)
		}
	}
	b.params["wal_directory"] = b.dir + "/wal"
	b.job(rebuildFromA)
	linked(b)

	a.sql("create table diverged (); do $$ begin raise log 'evidence'; end $$")
	f.until("the line is saved", func() bool { return strings.Contains(a.savedLog(), "LOG:  evidence") })
	a.crash(cluster.CodeFailedPromoted)
	b.promote(3, 0)
	a.job(replication.Order{Kind: replication.Rewind, Source: "b", Timeline: 3})
	linked(a)
	a.params["wal_directory"] = a.dir + "/other"
	a.job(replication.Order{Kind: replication.Rebuild, Source: "b", Timeline: 3})
	linked(a)
	if left, _ := os.ReadDir(a.dir + "/wal"); len(left) > 0 {
		t.Errorf("the former directory has %v", left)
	}
	a.run("stop", cluster.CodeOK)
	f.must(os.Remove(a.agent.servers.Log(resource).Path))
	if own, _ := filepath.Glob(a.dir + "/data.ha/log/postgresql-*"); own == nil || !strings.Contains(a.savedLog(), "LOG:  evidence") {
		t.Errorf("the collector has the files %v, and the log is:\n%s", own, a.savedLog())
	}
}
