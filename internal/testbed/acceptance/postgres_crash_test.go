package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/tier"
)

// The killed backend stands for one that the OOM killer has chosen.
func TestUnfencedCrashesBesideALostHost(t *testing.T) {
	tier.CI(t)
	d := unfencedOn(t, threePlainHosts, "sealing")
	d.create("synchronous_min = 1")
	lost := d.settle()
	d.must(d.lab.Crash(lost))
	d.lose(lost)
	backendKilled := mishap{name: "a backend is killed", inject: func(d *database, _, _ string) error {
		if _, err := d.query(writeAddress, "copy (select 1) to program 'kill -9 $PPID'"); err == nil {
			t.Fatal("the backend has survived")
		}
		return nil
	}}
	primary := d.settle()
	replica := d.replicaOf(primary)
	started := func() string {
		at, err := d.query(addressOf(replica), "select pg_postmaster_start_time()")
		d.must(err)
		return at
	}
	before := started()
	for range 2 {
		if forecast := d.types(primary, "ha ready --without db-server || true"); !strings.Contains(forecast, "restarts") {
			t.Errorf("the forecast is:\n%s", forecast)
		}
		d.survive(backendKilled)
		if now := d.settle(); now != primary || started() != before {
			t.Fatalf("the primary was %s and is %s, or the replica has restarted", primary, now)
		}
	}
	backendKilled.moves = true
	d.survive(backendKilled)
}
