package postgres

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
	"linuxha/internal/testbed/tier"
)

func TestAPrimaryWithoutTransactionIDsIsReported(t *testing.T) {
	tier.CI(t)
	f := newFixture(t)
	a := f.lonePrimary()
	a.sql("create table damaged as select 1")
	file := a.sql("select pg_relation_filepath('damaged')")
	db := a.configured()
	a.run("demote", cluster.CodeOK)
	a.run("stop", cluster.CodeOK)

	// The damaged table keeps autovacuum from freezing. The next ID is beyond the limit, and begins a page of pg_xact.
	const next, perSegment = 2144600064, 1 << 20
	f.must(os.Remove(filepath.Join(db.Dir.Path, file)))
	_, err := db.output(t.Context(), "pg_resetwal", "--next-transaction-id", fmt.Sprint(next), db.Dir.Path)
	f.must(err)
	f.must(db.Dir.Write(fmt.Sprintf("%s/pg_xact/%04X", db.Dir.Path, next/perSegment), make([]byte, 256<<10)))
	// pg_resetwal leaves a wal_level with which no standby starts, until a server has run once.
	f.must(db.Dir.EndStandby())
	_, err = db.output(t.Context(), "postgres", "--single", "-D", db.Dir.Path, conf.FileArgument(db.Dir.Aside()), "template1")
	f.must(err)
	a.run("start", cluster.CodeOK)
	a.seal()
	a.promote(3, 0)
	f.until("the refusal is reported", func() bool { return strings.Contains(a.report().NoWrites, "wraparound") })
}

func TestAnIdlePrimaryIsAskedForNoTransactionID(t *testing.T) {
	tier.CI(t)
	a := newFixture(t).lonePrimary()
	if assigned := a.sql("select count(*) from (" + requestTransactionID + ") ids"); assigned != "0" {
		t.Errorf("%s IDs were assigned", assigned)
	}
}
