package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/tier"
)

// TestBuiltinPostgresAfterThePgsqlAgent follows docs/start/postgresql.md, while a client writes.
func TestBuiltinPostgresAfterThePgsqlAgent(t *testing.T) {
	tier.Release(t)
	d := databaseOn(t, twoHosts)
	d.Service = postgreSQL(t)
	Follow(t, d.lab, d.Page, d.Sections...)
	primary := d.awaitRedundancy()
	d.types(primary, `cd /; runuser -u postgres -- psql -d app -c "alter user app superuser" -c "create table numbers (n bigint primary key)"`)
	d.startClient()
	d.checkCopies()
	d.types(primary, "ha resource move db; ha resource clear db") // so that the agent has been through both roles on each host
	primary = d.awaitRedundancy()
	d.checkCopies()

	d.base = strings.Replace(d.base, d.lab.Spec.Name, "db", 1) // the recipe's name
	d.must(d.lab.Apply(t.Context(), d.base))
	for _, node := range d.copies {
		d.await("the server has ended on "+node, func() error { return d.run(node, "ha wait; ! pidof postgres") })
		d.types(node, dropMainCluster)
	}
	d.adopts(primary, "/var/lib/postgresql/ha/data")
}

// adopts applies the block, and checks that the database keeps its rows and its replicas, and fails over.
func (d *database) adopts(primary, data string) {
	d.configure(`adopt = "` + primary + `"` + "\n" + `data = "` + data + `"`)
	d.checkAdoption(primary)
	for _, node := range d.copies {
		_, err := d.query(addressOf(node), `select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name not like 'ha\_keep\_%'`)
		d.must(err)
	}
	d.survive(switchover)
	d.survive(primaryCrashes)
	d.checkIntegrity()
}

func (d *database) checkAdoption(primary string) {
	if now := d.settle(); now != primary {
		d.t.Errorf("the primary is on %s, want %s", now, primary)
	}
	d.checkCopies()
	if events := d.types(primary, "ha events"); strings.Contains(events, "is rebuilt") {
		d.t.Errorf("a replica was not kept:\n%s", events)
	}
}
