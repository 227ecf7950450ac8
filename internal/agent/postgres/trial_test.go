package postgres

import (
	"slices"
	"testing"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/tier"
)

func TestGaveUp(t *testing.T) {
	const (
		exited, killed = 1, 0
		settings       = "FATAL:  could not map anonymous shared memory\nLOG:  database system is shut down\n"
		recovery       = "FATAL:  recovery aborted because of insufficient parameter settings\nLOG:  aborting startup due to startup process failure\n"
	)
	for _, tt := range []struct {
		exitCode int
		output   string
		want     bool
	}{
		{exited, recovery + settings, true},
		{exited, settings + recovery, false},
		{exited, "FATAL:  logical replication slot \"s\" exists, but wal_level < logical\nLOG:  aborting startup due to startup process failure\n", true},
		{exited, "FATAL:  could not write lock file \"postmaster.pid\": No space left on device\n", false},
		{exited, "FATAL:  could not create shared memory segment: No space left on device\n", true},
		{exited, settings + "LOG:  shutting down because restart_after_crash is off", false},
		{killed, settings, false},
		{2, settings, false},
	} {
		if got := gaveUp(event.Result{ExitCode: tt.exitCode, Output: tt.output}); got != tt.want {
			t.Errorf("exit code %d after %q: %v", tt.exitCode, tt.output, got)
		}
	}
}

func TestAnInterruptedStartIsNotBlamedOnTheSettings(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	b := f.b
	b.configure("wal_buffers = 1MB")
	db, err := b.agent.instance(resource).database(t.Context(), b.op("start"))
	f.must(err)
	f.must(db.spawn(t.Context(), conf.Sealed))
	db.agent.servers.Run(t.Context(), db.process("stop", "postgres"))
	b.run("stop", cluster.CodeOK)
	b.run("start", cluster.CodeOK)
	if r, got := b.seal(), b.sql("show wal_buffers"); r.Problem != "" || got != "1MB" {
		t.Errorf("wal_buffers is %s, and the problem %q", got, r.Problem)
	}
}

func TestARevertedSettingNeedsNoRestart(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a, good := f.a, f.a.params["settings"]
	a.configure("huge_pages = on")
	f.until("a restart is due", func() bool { return slices.Equal(a.report().RestartDue, []string{"huge_pages"}) })
	a.params["settings"] = good
	a.configure()
	f.until("no restart is due", func() bool { return len(a.report().RestartDue) == 0 })
}

func TestAdoptedFilesCannotCutOffReplication(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	b := f.b
	dir := b.agent.instance(resource).state().Dir
	b.run("stop", cluster.CodeOK)
	for _, name := range []string{"postgresql.conf", "postgresql.auto.conf"} {
		f.must(dir.Write(dir.Path+"/"+name, []byte("listen_addresses = ''\nmax_replication_slots = 0\nwal_sender_timeout = 1\n")))
	}
	b.run("start", cluster.CodeOK)
	b.seal()
	b.follow(f.a)
	got := b.sql("select concat_ws(' ', current_setting('listen_addresses'), current_setting('max_replication_slots'), current_setting('wal_sender_timeout'))")
	if got != b.address.String()+" 32 20s" {
		t.Errorf("the settings are %q", got)
	}
}
