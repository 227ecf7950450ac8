package acceptance

import (
	"fmt"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// awaitOutputs waits until every output on a host says that the primary there takes commits, or none does.
func (d *database) awaitOutputs(primary string, writable bool) {
	d.t.Helper()
	state, sample, code := "waiting", 0, 503
	if writable {
		state, sample, code = "serving", 1, 200
	}
	d.await("all outputs say "+state, func() error {
		return d.run(primary, fmt.Sprintf(`set -x; ha status | grep '^database db: %s'
			ha metrics | grep -Fx 'ha_resource_up{resource="db-server"} %d'
			[ $(ha availability db | grep -c 'so far') != %[2]d ]
			[ $(ha availability db-address | grep -c 'so far') != %[2]d ]
			[ $(ha ready | grep -c '^db  *down') != %[2]d ]
			curl -sko /dev/null -w '%%{http_code}' 'https://%[3]s:694/v1/resources/db/here?role=promoted' | grep %[4]d`, state, sample, addressOf(primary), code))
	})
}

// The primary runs, and takes no commits.
func TestBuiltinPostgresWithoutWrites(t *testing.T) {
	tier.Release(t)
	Need(t, "curl")
	disk := labtest.PostgresClusters
	d := databaseOn(t, lab.Spec{Nodes: 3, Links: 2, Witness: true})
	for _, node := range d.copies {
		d.types(node, dropMainCluster+"; mkdir -p "+disk+"; mount -t tmpfs -o size=300M,mode=755,uid=$(id -u postgres) disk "+disk)
	}
	d.create("")
	d.types("host1", "ha access open health")
	for _, m := range []mishap{
		{name: "too few replicas for synchronous_min", inject: func(d *database, primary, replica string) error {
			d.configure("synchronous_min = 1")
			d.awaitOutputs(primary, true)
			d.must(d.lab.Inject(replica, lab.Fault{Kind: lab.BlockedTCP, Number: 5432}))
			cut := time.Now()
			if d.awaitOutputs(primary, false); time.Since(cut) > 15*time.Second { // the server itself notices after 20 s
				d.t.Errorf("the outputs took %v to follow", time.Since(cut))
			}
			d.configure("")
			d.awaitOutputs(primary, true)
			return d.lab.Heal("")
		}},
		{name: "transactions are read-only by default", inject: func(d *database, primary, _ string) error {
			d.configure(`settings = { default_transaction_read_only = "on" }`)
			d.awaitOutputs(primary, false)
			d.configure("")
			d.awaitOutputs(primary, true)
			return nil
		}},
		{name: "the disk of the only copy is full", inject: func(d *database, primary, replica string) error {
			d.types(primary, "ha node standby "+replica+"; cd "+disk+"; fallocate -l $(($(df -m --output=avail . | tail -1) - 25))M filler")
			d.awaitOutputs(primary, false)
			d.awaitStatus(primary, "^! db is out of disk space")
			d.types(primary, "rm "+disk+"/filler")
			d.awaitOutputs(primary, true)
			return d.run(primary, "ha node online "+replica)
		}},
	} {
		d.survive(m)
	}
	t.Log(d.types("host1", "ha availability db"))
	d.checkIntegrity()
}
