package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// It follows the steps in docs/operate/postgresql.md.
func TestBuiltinPostgresLeavesTheCluster(t *testing.T) {
	tier.Release(t)
	d := newDatabase(t, twoHosts, `settings = { archive_mode = "on", archive_command = "true" }`)
	primary := d.settle()
	d.sql("select pg_create_physical_replication_slot('vault')")
	d.awaitSlots()
	stopped := d.replicaOf(primary) // it gets no stop at the removal
	d.types(primary, "ha node standby "+stopped)
	d.awaitSlots()
	d.planSays("", "the last primary is "+primary, "clients, archive_command, archive_mode", "archiving of WAL ends")
	d.must(d.lab.Apply(t.Context(), d.base))
	d.awaitOn(stopped, "! ls -d "+dataDirectory+"/pg_replslot/ha_*")
	d.types(primary, `ha wait; cd /; rm -f `+dataDirectory+`/standby.signal; pg_createcluster `+labtest.PostgresVersion+` db -d `+dataDirectory+` --start
		test "$(runuser -u postgres -- psql -Atc 'select slot_name from pg_replication_slots')" = vault
		runuser -u postgres -- psql app -c 'create table afterwards ()'`)
	if lost := missing(d.writes.confirmed(), d.types(primary, "cd /; runuser -u postgres -- psql app -Atc 'table numbers'")); len(lost) > 0 {
		t.Errorf("the server lacks the rows %v", lost)
	}
}

// reinstall powers hosts off, and boots them without the cluster's state and the data.
func (d *database) reinstall(nodes ...string) {
	for _, node := range nodes {
		d.types(node, "rm /etc/ha/node.json")
		d.must(d.lab.Crash(node))
	}
	for _, node := range nodes {
		d.must(d.lab.Start(node))
		d.types(node, "find /etc/ha /var/lib/ha /var/lib/postgresql -mindepth 1 -delete")
	}
}

func TestBuiltinPostgresOnAReplacedHost(t *testing.T) {
	tier.Release(t)
	d := newUnfenced(t, threePlainHosts, "sealing")
	d.survive(mishap{name: "a replica's host is replaced", inject: func(d *database, primary, replica string) error {
		d.reinstall(replica)
		d.awaitOn(primary, "ha fence confirm --yes "+replica)
		d.types(replica, d.types(primary, "ha token | grep -o 'ha join .*'"))
		return d.run(replica, "setsid ha daemon >>/var/log/ha.log 2>&1 </dev/null &")
	}})
}

// It follows the steps in docs/operate/postgresql.md.
func TestBuiltinPostgresAfterTheLossOfAllHosts(t *testing.T) {
	tier.Release(t)
	Need(t, "pgbackrest")
	const backup, repository = lab.SharedDisk + "/cluster.json", lab.SharedDisk + "/pgbackrest"
	const pgbackrest = "cd /; runuser -u postgres -- pgbackrest --stanza=db "
	d := unfencedOn(t, threePlainHosts, "sealing")
	d.types("host1", "chmod a+x "+lab.SharedDisk+"; install -d -o postgres "+repository)
	for _, node := range d.copies {
		d.must(d.lab.WriteFile(t.Context(), node, "/etc/pgbackrest.conf", "[global]\nrepo1-path="+repository+"\ncompress-type=lz4\nstart-fast=y\n[db]\npg1-path="+dataDirectory+"\n"))
	}
	d.create("synchronous_min = 1\n" + `settings = { archive_mode = "on", archive_command = "pgbackrest --stanza=db archive-push %p" }`)
	primary := d.settle()
	d.sql("checkpoint")
	d.types(primary, "ha backup "+backup+"; "+pgbackrest+"stanza-create; "+pgbackrest+"backup")
	d.survive(switchover)
	archived := d.writes.confirmed()
	d.sql("checkpoint")
	d.types(d.settle(), pgbackrest+"check")

	d.reinstall(d.copies...)
	d.writes.forget()
	d.direct.forget()
	d.form()
	t.Log(d.types("host1", `exec 2>&1; ha restore --yes `+backup+`; ha wait
		ha status
		test ! -e `+dataDirectory+`
		runuser -u postgres -- mkdir -p -m 700 `+dataDirectory+`; `+pgbackrest+`restore
		ha postgres adopt db host1 --yes
		ha status
		ha postgres rebuild db host2 --yes; ha postgres rebuild db host3 --yes`))
	d.settle()
	if lost := missing(archived, d.sql("select n from numbers")); len(lost) > 0 {
		t.Errorf("the recovery lacks %d of %d rows", len(lost), len(archived))
	}
	d.survive(primaryCrashes)
	d.sql("checkpoint")
	d.types(d.settle(), pgbackrest+"check")
}
