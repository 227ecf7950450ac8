package acceptance

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

func TestBuiltinPostgresFailoverSlots(t *testing.T) {
	tier.Release(t)
	bin := os.Getenv("HA_POSTGRES_BIN")
	if _, err := os.Stat(bin + "/pg_createsubscriber"); err != nil {
		t.Skip("needs PostgreSQL 17 or later")
	}
	d := newDatabase(t, threeHosts, fmt.Sprintf("bin = %q\nslots = [\"vault\"]\nsettings = { wal_level = \"logical\" }", bin))
	primary := d.settle()
	d.types(primary, `ha postgres psql db -- -d app -c "create publication numbers for table numbers" -c "select pg_create_physical_replication_slot('stray')"`)
	for _, command := range []string{"resource move db", "resource restart db", "node standby " + primary} {
		d.await(command+" names the slot", func() error { return d.run(primary, "ha "+command+" --dry-run | grep 'slot stray of db stays'") })
	}
	d.types(primary, `ha postgres psql db -- -c "select pg_drop_replication_slot('stray')"`)

	psql := bin + "/psql -XqtA -v ON_ERROR_STOP=1 -h /tmp -U postgres"
	d.types(lab.Client, fmt.Sprintf(`cd /; runuser -u postgres -- %[1]s/initdb -N /tmp/subscriber
		runuser -u postgres -- %[1]s/pg_ctl start -D /tmp/subscriber -l /tmp/subscriber/log -o '-k /tmp --wal_retrieve_retry_interval=500 --wal_receiver_timeout=5s'
		%s -c "create table numbers (n bigint primary key)" -c "create subscription feed connection 'host=%s %s' publication numbers with (failover)"`,
		bin, psql, writeAddress, login))
	arrived := func() {
		d.awaitWrites()
		confirmed := d.writes.confirmed()
		d.await("the subscriber has every row", func() error {
			stored, err := shell(t.Context(), d.lab, lab.Client, psql+" -c 'select n from numbers'")
			if lost := missing(confirmed, stored); err == nil && len(lost) > 0 {
				return fmt.Errorf("it lacks %d of %d", len(lost), len(confirmed))
			}
			return err
		})
		t.Logf("the subscriber has all %d rows", len(confirmed))
	}
	for _, m := range []mishap{primaryCrashes, primaryCrashes, switchover, replicaCrashes} {
		d.awaitSlot("feed")
		d.survive(mishap{m.name, func(d *database, primary, replica string) error {
			defer arrived() // before the host is back
			return m.inject(d, primary, replica)
		}, m.repair, m.moves})
	}
}

// awaitSlot waits until a slot is usable on every copy.
func (d *database) awaitSlot(name string) {
	d.t.Helper()
	d.await("slot "+name+" is usable everywhere", func() error {
		s, err := d.lab.ClusterStatus(d.t.Context())
		if err != nil {
			return err
		}
		for _, c := range s.Databases[0].Copies {
			if !slices.ContainsFunc(c.Slots, func(x client.Slot) bool { return x.Name == name && x.Usable }) {
				return fmt.Errorf("%s has %+v", c.Node, c.Slots)
			}
		}
		return nil
	})
}
