package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// It follows the steps in docs/operate/postgresql.md.
func TestBuiltinPostgresPointInTimeRecovery(t *testing.T) {
	tier.Release(t)
	const archive, backup = lab.SharedDisk + "/archive", "/var/lib/postgresql/backup"
	data := dataDirectory
	d := newDatabase(t, twoHosts, `settings = {
		archive_mode    = "on"
		archive_command = "test ! -e `+archive+`/%f && cp %p `+archive+`/%f"
	}`)
	d.types("host1", "chmod a+x "+lab.SharedDisk+"; install -d -o postgres "+archive)
	d.settle()
	d.types("host1", "cd /; runuser -u postgres -- pg_basebackup -D "+backup+" --checkpoint=fast")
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

	d.refused("host1", "ha postgres adopt db host1 --yes", "may still be running")
	d.types("host1", "ha resource stop db; ha wait; rm -r "+data)
	d.refused("host1", "ha postgres adopt db host1 --yes", "no complete database")
	restore := func(target string) {
		d.types("host1", `ha resource stop db; ha wait; rm -rf `+data+`; cp -a `+backup+` `+data+`; cd `+data+`
			runuser -u postgres -- touch recovery.signal
			echo "restore_command = 'cp `+archive+`/%f %p'" >>postgresql.auto.conf
			echo "recovery_target_time = '`+target+`'" >>postgresql.auto.conf`)
	}
	restore("2999-01-01")
	d.types("host1", "ha resource start db")
	d.awaitStatus("host1", "holds a restored backup")
	d.types("host1", "ha resource stop db; ha wait")
	d.refused("host1", "ha postgres adopt db host1 --yes", "recovery ended before")
	restore(target)
	d.sees("ha postgres adopt db host1 --yes", "ha postgres rebuild db host2")
	t.Log(d.types("host1", "ha status; ha postgres rebuild db host2 --yes 2>&1"))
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

func TestBuiltinPostgresWithPgBackRest(t *testing.T) {
	tier.Release(t)
	Need(t, "pgbackrest")
	d := databaseOn(t, twoHosts)
	d.types("host1", "chmod a+x "+lab.SharedDisk)
	Follow(t, d.lab, "postgresql-two-hosts.md")
	Follow(t, d.lab, "pgbackrest.md")
	d.use()
	d.survive(primaryCrashes)
	if got, err := d.query(writeAddress, "select sum(id) from orders"); got != "3" {
		t.Errorf("the restored rows add up to %q: %v", got, err)
	}
}

// It follows the steps in docs/operate/postgresql.md, but keeps the directory's name.
func TestBuiltinPostgresMajorUpgrade(t *testing.T) {
	tier.Release(t)
	const newer, data = "/opt/ha-lab-postgres/bin", `data = "/var/lib/postgresql/db"`
	labtest.NeedPrograms(t, newer+"/pg_upgrade")
	d := newDatabase(t, twoHosts, data)
	primary := d.settle()
	d.awaitWrites()
	d.types(primary, `ha resource stop db; ha wait; cd /var/lib/postgresql; mv db old
		runuser -u postgres -- `+newer+`/initdb -D db --data-checksums --encoding=UTF8 --locale=C.UTF-8
		runuser -u postgres -- `+newer+`/pg_upgrade --link -b `+postgresBin+` -d old -D db`)
	d.configure(data + "\nbin = \"" + newer + "\"")
	t.Log(d.types(primary, "exec 2>&1; ha postgres adopt db "+primary+" --yes; ha status; ha postgres rebuild db --yes "+d.replicaOf(primary)))
	d.survive(primaryCrashes)
	if got, err := d.query(writeAddress, "select current_setting('server_version_num')::int / 10000"); got != "18" {
		t.Errorf("the version is %q: %v", got, err)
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
