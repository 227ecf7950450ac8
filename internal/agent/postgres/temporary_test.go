package postgres

import (
	"maps"
	"slices"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/testbed/tier"
)

func (n *node) awaitTemporaryFiles() (holders []int) {
	n.f.until("a session has temporary files", func() bool {
		used := n.configured().Dir.TemporaryBytes()
		maps.DeleteFunc(used, func(_ int, bytes uint64) bool { return bytes < 1<<20 })
		holders = slices.Collect(maps.Keys(used))
		return len(holders) > 0
	})
	return holders
}

// A held cursor keeps its temporary file while the commit waits. A cancellation would acknowledge that commit.
func TestEndingAHolderOfTemporaryFilesAcknowledgesNoCommit(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a := f.a
	f.b.seal()
	f.c.seal()
	sent := a.send("set work_mem = '64kB'; insert into t values (1); declare held cursor with hold for select generate_series(1, 500000)")
	a.awaitValue("select count(*) from pg_stat_activity where wait_event = 'SyncRep'", "1")
	s := a.connect()
	defer s.Close()
	f.must(a.configured().endHolders(t.Context(), s, a.awaitTemporaryFiles()))
	if f.outcome(sent) == nil {
		t.Error("a commit was acknowledged that no replica has")
	}
	f.until("the files are gone", func() bool { return len(a.configured().Dir.TemporaryBytes()) == 0 })
}

// A parallel hash join keeps its files in a directory, which pg_ls_tmpdir does not list.
func TestTheTemporaryFilesOfAParallelQueryAreFoundAndDropped(t *testing.T) {
	tier.CI(t)
	a := newFixture(t).lonePrimary()
	dir := a.configured().Dir
	a.f.must(dir.MakeDirectory(a.dir+"/space", 0o700))
	s := a.connect()
	defer s.Close()
	a.f.must(s.Exec(t.Context(), "create tablespace elsewhere location '"+a.dir+"/space'"))
	a.sql("create table wide as select i, repeat('x', 500) v from generate_series(1, 40000) i; analyze wide")
	a.send(`set work_mem = '1MB'; set temp_tablespaces = elsewhere; set parallel_setup_cost = 0; set parallel_tuple_cost = 0; set enable_mergejoin = off;
		select max(x.v || y.v || pg_sleep(1)) from wide x join wide y using (i)`)
	holders := a.awaitTemporaryFiles()
	if listed := a.sql("select count(*) from pg_tablespace, pg_ls_tmpdir(oid) where spcname = 'elsewhere'"); listed != "0" {
		t.Fatalf("the query has %s files of its own, so the test shows nothing", listed)
	}
	for _, pid := range holders { // or it could notice the crash, and remove its files
		a.f.must(syscall.Kill(pid, syscall.SIGSTOP))
	}
	a.crash(cluster.CodeFailedPromoted)
	if len(dir.TemporaryBytes()) == 0 {
		t.Fatal("the server has left no files, so the test shows nothing")
	}
	a.f.must(dir.DropTemporary())
	if left := dir.TemporaryBytes(); len(left) > 0 {
		t.Errorf("files are left: %v", left)
	}
}

func TestAHolderThatDoesNotEndKeepsNoSlot(t *testing.T) {
	var files temporaryFiles
	if !files.noteEnded([]int{7}) {
		t.Error("a slot goes before the session has had time to end")
	}
	files.seen = time.Now().Add(-releaseTime)
	if files.noteEnded([]int{7}) {
		t.Error("the slot stays for a session that does not end")
	}
	files.expectRelease([]int{8})
	if !files.noteEnded(nil) {
		t.Error("a slot goes while the disk releases the files of a query that has just failed")
	}
}
