package postgres

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

func TestRewindOutlastsTheDaemon(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	a, b := f.a, f.b
	b.configure("log_replication_commands = on")
	b.seal()
	f.must(f.outcome(a.insert(1)))
	a.crash(cluster.CodeFailedPromoted)
	b.promote(3, 0)
	b.sql("insert into t values (2)")

	// This query of pg_rewind waits for the test.
	b.sql(`alter function pg_ls_dir(text, boolean, boolean) rename to replaced;
		create function pg_catalog.pg_ls_dir(text, boolean, boolean) returns setof text language sql security definer
		as $$ select pg_advisory_xact_lock_shared(1) where session_user = 'ha_replication' and current_setting('application_name') <> 'ha';
		 select replaced($1, $2, $3) $$`)
	lock := b.connect()
	defer lock.Close()
	f.must(lock.Exec(t.Context(), "select pg_advisory_lock(1)"))
	a.id = 4
	f.must(a.try(replication.Order{Kind: replication.Rewind, Source: "b", Timeline: 3}))
	f.until("pg_rewind waits", func() bool { return b.sql("select count(*) from pg_locks where not granted") == "1" })
	a.agent.Close()
	a.open()
	f.must(lock.Exec(t.Context(), "select pg_advisory_unlock(1)"))
	a.job(replication.Order{Kind: replication.Rebuild, Source: "b", Timeline: 3})
	a.follow(b)
	a.wantRows("2")
	if strings.Contains(b.savedLog(), "BASE_BACKUP") {
		t.Error("the copy was rebuilt")
	}

	primary, err := a.configured().openOrigin(t.Context(), replication.Order{System: f.system, Source: "b", Timeline: 3})
	f.must(err)
	defer primary.Close()
	for segment, want := range map[string]bool{"": false, b.sql("select pg_walfile_name(pg_current_wal_lsn())"): false, "removed": true} {
		primary.unreserved = segment
		if lost, err := primary.lostWAL(t.Context()); lost != want || err != nil {
			t.Errorf("from segment %q: %t, %v", segment, lost, err)
		}
	}
}
