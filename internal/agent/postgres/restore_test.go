package postgres

import (
	"testing"

	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

// No archive tells this recovery which timelines the cluster has used.
func TestARestoreSkipsUsedTimelines(t *testing.T) {
	tier.CI(t)
	f := newFixture(t)
	a, b := f.a, f.b
	a.job(replication.Order{Kind: replication.Create})
	f.system = a.seal().System
	a.promote(2, 0)
	a.sql("create table t as select 1 as id")
	db, err := b.agent.instance(resource).database(t.Context(), b.op("start"))
	f.must(err)
	f.must(db.Dir.MakeDirectory(db.Dir.Path, 0o700))
	_, err = db.output(t.Context(), "pg_basebackup", "-D", db.Dir.Path, "-h", a.params["data"]+".ha", "-p", a.params["port"], "--checkpoint=fast", "--no-sync")
	f.must(err)

	f.system = ""
	b.job(replication.Order{Kind: replication.Label, Timeline: 7})
	if h := b.seal().History; len(h) != 3 || h[1].Timeline != 2 || h[2].Timeline != 8 {
		t.Errorf("the history is %v, want timeline 8 after 2", h)
	}
	if got := b.sql("table t"); got != "1" {
		t.Errorf("the table has %q", got)
	}
}
