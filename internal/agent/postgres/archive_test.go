package postgres

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

func TestTheArchiveHasNoGapInItsTimelines(t *testing.T) {
	tier.CI(t)
	archive := sharedTempDir(t) // it outlasts the server
	f := newFixture(t)
	a := f.a
	f.must(os.Chmod(archive, 0o777))
	a.configure("archive_mode = on", fmt.Sprintf("archive_command = test ! -e %s/%%f && cp %%p %[1]s", archive))
	archived := func(segment string) {
		f.until(segment+" is archived", func() bool {
			a.report()
			a.run("monitor", cluster.CodePromoted)
			_, err := os.Stat(filepath.Join(archive, segment))
			return err == nil
		})
	}
	finishSegment := func() {
		archived(a.sql("select pg_logical_emit_message(true, '', ''); select pg_walfile_name(pg_switch_wal() - 1)"))
	}
	a.job(replication.Order{Kind: replication.Create})
	f.system = a.seal().System
	a.promote(2, 0)
	a.sql("create table t (id int primary key, v text)")
	db, err := a.agent.instance(resource).database(t.Context(), a.op("start"))
	f.must(err)
	restored := archive + "/restored"
	_, err = db.output(t.Context(), "pg_basebackup", "-D", restored, "--checkpoint=fast", "-h", db.Dir.Aside(), "-p", a.params["port"])
	f.must(err)
	finishSegment()

	// Timeline 3 was abandoned after its file was archived, and 4 was never used.
	const abandoned = "2\t0/FF000000\tno recovery target specified\n"
	f.must(db.Dir.Write(archive+"/00000003.history", []byte(abandoned)))
	f.must(os.Chmod(archive+"/00000003.history", 0o644))
	a.run("demote", cluster.CodeOK)
	a.seal()
	a.promote(5, 0)
	archived("00000004.history")
	a.sql("insert into t values (1)")
	finishSegment()

	f.must(db.Dir.Write(restored+"/recovery.signal", nil))
	server := db.command(t.Context(), "postgres", "-D", restored, "--listen_addresses=", "-k", restored, "--hot_standby=off", "--restore_command=cp "+archive+"/%f %p")
	f.must(server.Start())
	defer server.Wait()
	defer server.Process.Signal(os.Interrupt)
	var rows string
	f.until("the recovery has ended", func() bool {
		rows, err = db.output(t.Context(), "psql", "-XAt", "-h", restored, "-d", "postgres", "-c", "select id from t")
		return err == nil
	})
	if rows != "1\n" {
		t.Errorf("a recovery to the latest timeline has the rows %q", rows)
	}
}
