package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/tier"
)

// An idle logical slot keeps 200 MB of WAL on a disk of 600 MB, and a sort takes what is left.
func TestBuiltinPostgresEndsAQueryBeforeItGivesUpASlot(t *testing.T) {
	tier.Release(t)
	d := unfencedOn(t, threePlainHosts, "sealing")
	d.types("host1", "mount -t tmpfs -o size=600M,mode=755,uid=$(id -u postgres) disk /var/lib/postgresql")
	d.create(`settings = { max_wal_size = "64MB", min_wal_size = "32MB", wal_level = "logical" }`)
	if d.settle() != "host1" {
		d.types("host1", "ha postgres switchover db host1")
		d.settle()
	}
	d.sql("select pg_create_logical_replication_slot('feed', 'pgoutput')")
	d.writeWAL(13)
	d.awaitStatus("host1", "slot feed will be given up")
	started := d.sql("select pg_postmaster_start_time()")

	// The sort leaves about 45 MB: too little for the reserve, but too much for PostgreSQL to fail it.
	rows := d.types("host1", "echo $(($(df -k --output=avail /var/lib/postgresql | tail -1) - 45000))")
	_, err := d.query(writeAddress, `select pg_sleep(60) from (
		select i, rpad(i::text, 1000) from (select generate_series(1, `+strings.TrimSpace(rows)+`) i) g order by 2, 1 desc offset 0) sorted`)
	if err == nil || !strings.Contains(err.Error(), "terminating connection") {
		t.Errorf("the sort has ended with: %v", err)
	}
	d.awaitOn("host1", "test $(df -m --output=avail /var/lib/postgresql | tail -1) -gt 128")
	d.checkCopies()
	if got := d.sql("select wal_status from pg_replication_slots where slot_name = 'feed'"); got != "reserved" && got != "extended" {
		t.Errorf("the status of the slot is %q", got)
	}
	if d.sql("select pg_postmaster_start_time()") != started {
		t.Error("the primary has restarted")
	}
}
