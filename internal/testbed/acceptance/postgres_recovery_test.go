package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

// It follows the steps in docs/operate/postgresql.md.
func TestBuiltinPostgresPointInTimeRecovery(t *testing.T) {
	tier.Release(t)
	const archive, restored = lab.SharedDisk + "/archive", "/var/lib/postgresql/15/restored"
	d := newDatabase(t, twoHosts, `settings = {
		archive_mode    = "on"
		archive_command = "test ! -e `+archive+`/%f && cp %p `+archive+`/%f"
	}`)
	d.types("host1", "chmod a+x "+lab.SharedDisk+"; install -d -o postgres "+archive)
	d.settle()
	d.types("host1", "cd /; runuser -u postgres -- pg_basebackup -D "+restored+" --checkpoint=fast")
	awaitArchive := func() {
		segment, err := d.query(writeAddress, "select pg_walfile_name(pg_switch_wal() - 1)")
		d.must(err)
		d.await("the archive has "+segment, func() error { return d.run("host1", "test -e "+archive+"/"+segment) })
	}
	for range 2 {
		awaitArchive()
		d.survive(primaryKilled)
	}
	before := d.writes.confirmed()
	target, err := d.query(writeAddress, "select clock_timestamp()")
	d.must(err)
	_, err = d.query(writeAddress, "create table mistake ()")
	d.must(err)
	awaitArchive()

	d.must(d.lab.Apply(t.Context(), d.lab.BaseConfig("normal")))
	for _, node := range d.copies {
		d.await("the server has ended on "+node, func() error { return d.run(node, "! pidof postgres") })
	}
	d.types("host1", `runuser -u postgres -- bash -ec "cd `+restored+`; PATH=`+postgresBin+`:\$PATH
		rm -f standby.signal; touch recovery.signal
		pg_ctl start -D . -l /tmp/recovery.log -o \"-c hot_standby=off -c listen_addresses= \
			-c restore_command='cp `+archive+`/%f %p' \
			-c recovery_target_time='`+target+`' -c recovery_target_action=promote\"
		until pg_isready; do test -e postmaster.pid; sleep 1; done
		pg_ctl stop -D ." || { cat /tmp/recovery.log; false; }`)
	d.must(d.lab.Apply(t.Context(), d.lab.BaseConfig("normal")+`postgres "db2" {
		address = "`+writeAddress+`/24"
		clients = ["10.77.1.0/24"]
		adopt   = "host1"
		data    = "`+restored+`"
	}`))
	d.settle()
	stored, err := d.query(writeAddress, "select n from numbers")
	d.must(err)
	if lost := missing(before, stored); len(lost) > 0 {
		t.Errorf("the recovery lacks %d of %d rows", len(lost), len(before))
	}
	if got, err := d.query(writeAddress, "select to_regclass('mistake') is null"); got != "t" {
		t.Errorf("the recovery went past its target: %v", err)
	}
}

// No plan can tell that these settings fail: the directory for the socket is missing.
func TestBuiltinPostgresSettingsThatCannotStart(t *testing.T) {
	tier.Release(t)
	d := newDatabase(t, twoHosts, "")
	primary := d.settle()
	d.must(d.lab.WriteFile(t.Context(), "host1", "/tmp/db.hcl", d.lab.BaseConfig("normal")+`postgres "db" { settings = { shared_buffers = "7TB" } }`))
	d.refused("host1", "ha plan /tmp/db.hcl", "MB of shared memory")

	d.configure(`settings = { unix_socket_directories = "/run/absent" }`)
	d.sees("ha status", "needs a restart")
	d.refused(primary, "ha resource restart db", "/run/absent")
	d.awaitStatus(primary, "started with the previous one.*/run/absent")
	if now := d.settle(); now != primary {
		t.Errorf("the rolling restart went on to promote %s", now)
	}
	d.survive(primaryKilled)
	d.survive(powerFails)
	d.awaitStatus(primary, "started with the previous one")
	t.Log(d.types(primary, "ha status"))

	d.configure("")
	d.await("the problem has gone", func() error { return d.run(primary, "! ha status | grep -e previous -e 'needs a restart'") })
	d.checkIntegrity()
}
