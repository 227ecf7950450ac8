package acceptance

import (
	"testing"
	"time"

	"linuxha/internal/testbed/tier"
)

// TestBuiltinPostgresHungPrimary uses the manual's setting for a shorter timeout.
func TestBuiltinPostgresHungPrimary(t *testing.T) {
	tier.Release(t)
	d := newDatabase(t, twoHosts, `}
defaults {
  operation_set "hung-primary" {
    rule   = "resource ha::postgres and op monitor interval=2s"
    values = { timeout = "5s" }
  }`)
	gap := d.survive(mishap{"the primary hangs", func(d *database, primary, _ string) error {
		return d.run(primary, "pid=$(head -1 "+dataDirectory+"/postmaster.pid); kill -STOP $pid $(pgrep -P $pid)")
	}, nil, true})
	if gap > 18*time.Second {
		t.Errorf("the failover took %v, as with the default timeout", gap)
	}
}

func TestBuiltinPostgresIsForgotten(t *testing.T) {
	tier.Release(t)
	d := databaseOn(t, twoHosts)
	for _, node := range d.copies {
		d.types(node, dropMainCluster)
	}
	d.form()
	succeeds := func(commands string) {
		t.Helper()
		d.await(commands, func() error { return d.run(d.copies[0], commands) })
	}
	const create = `ha postgres psql db -- -c "create table first ()"` // fails in the same database
	d.configure("")
	succeeds(create)
	succeeds("ha postgres forget --yes db 2>&1 | grep 'still configured'")
	if err := d.lab.Apply(t.Context(), d.lab.BaseConfig("normal")); err != nil {
		t.Fatal(err)
	}
	succeeds("ha postgres forget --yes db")
	for _, node := range d.copies {
		d.types(node, "rm -r "+dataDirectory)
	}
	d.configure("")
	succeeds(create)
}
