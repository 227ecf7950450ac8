package acceptance

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// TestBenchmarkOfPostgres measures the gaps between commits beside pgbench. It needs an idle machine.
func TestBenchmarkOfPostgres(t *testing.T) {
	tier.Release(t)
	all := []mishap{primaryCrashes, primaryKilled, switchover, replicaCrashes}
	for _, row := range []struct {
		name   string
		spec   lab.Spec
		faults []mishap
	}{
		{"3 hosts", threeHosts, all},
		{"2 hosts", twoHosts, all},
		{"5 hosts", lab.Spec{Nodes: 5, Links: 2}, all},
		{"fence device of 5 s", lab.Spec{Nodes: 3, Links: 2, FenceTime: 5 * time.Second}, all[:1]},
	} {
		t.Run(row.name, func(t *testing.T) {
			d := newDatabase(t, row.spec, "")
			d.startPgbench()
			d.measure(row.faults)
		})
	}
	for _, promoteAfter := range []string{"sealing", "lease"} {
		t.Run(promoteAfter+" without a fence device", func(t *testing.T) {
			d := unfencedOn(t, threePlainHosts, promoteAfter)
			d.writesDirectly = false
			d.create("")
			d.startPgbench()
			d.measure([]mishap{primaryCrashes, untilReboot(partition(lab.Both))})
		})
	}
	t.Run("Patroni", func(t *testing.T) {
		d := newPatroni(t, plainPatroni)
		d.startPgbench()
		boots := func(m mishap) mishap {
			repair := m.repair
			m.repair = func(d *database, primary, replica string) error {
				return errors.Join(repair(d, primary, replica), d.bootPatroni())
			}
			return m
		}
		d.measure([]mishap{boots(primaryCrashes), boots(untilReboot(partition(lab.Both))), primaryKilled, {name: switchover.name, moves: true, inject: func(d *database, primary, _ string) error {
			return d.run(primary, patroniShell+"patronictl -c /etc/patroni.yml switchover --force --master "+primary)
		}}, boots(replicaCrashes)})
	})
}

// untilReboot ends a fault with a reboot. If the former primary returned in the same boot, the
// failover would count as needless, and the next ones would wait for the lease.
func untilReboot(m mishap) mishap {
	m.repair = func(d *database, primary, _ string) error {
		return errors.Join(d.lab.Crash(primary), d.lab.Heal(""), d.lab.Start(primary))
	}
	return m
}

// startPgbench keeps 100 transactions a second running until the test ends.
func (d *database) startPgbench() {
	d.settle()
	pgbench := postgresBin + "pgbench 'host=" + strings.Join(d.writeTo, ",") + " target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=2000 " + login + "'"
	d.types(lab.Client, pgbench+" -iq")
	labtest.Serve(d.t, d.lab, lab.Client, "sh", "-c", "while :; do timeout 60 "+pgbench+" -n -c 2 -R 100 -T 50 >/dev/null 2>&1; sleep 0.5; done")
}

const (
	patroniDirectory = "/opt/ha-lab-patroni"
	patroniShell     = "export PATH=" + patroniDirectory + "/usr/bin:$PATH PYTHONPATH=" + patroniDirectory + "/usr/lib/python3/dist-packages; cd /; "
)

// patroniConfig has the shortest times that Patroni allows. Its arguments are a node and its address.
var patroniConfig = `scope: db
name: %[1]s
restapi: {listen: "%[2]s:8008", connect_address: "%[2]s:8008"}
etcd3: {hosts: "10.77.1.1:2379,10.77.1.2:2379,10.77.1.3:2379"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: 20, loop_wait: 1, retry_timeout: 3, primary_start_timeout: 0, synchronous_mode: true, postgresql: {use_pg_rewind: true}}
  initdb: [data-checksums]
  pg_hba: ["local all postgres peer", "host all,replication all 10.77.1.0/24 scram-sha-256"]
postgresql:
  listen: %[2]s:5432
  connect_address: %[2]s:5432
  data_dir: ` + dataDirectory + `
  bin_dir: ` + postgresBin + `
  basebackup: {checkpoint: fast}
  authentication:
    superuser: {username: postgres, password: SUPER-PASSWORD}
    replication: {username: replicator, password: REPLICATION-PASSWORD}
`

// patroniBoot does what the packages' units would. Its arguments are the same. Patroni exits with 1
// if etcd is not ready, and is then started again.
const patroniBoot = patroniShell + `[ ! -e /run/booted ] || exit 0
touch /run/booted; install -d -o postgres /run/postgresql
setsid etcd --name %[1]s --data-dir /var/lib/etcd-db --enable-grpc-gateway \
	--listen-peer-urls http://%[2]s:2380 --initial-advertise-peer-urls http://%[2]s:2380 \
	--listen-client-urls http://%[2]s:2379 --advertise-client-urls http://%[2]s:2379 \
	--initial-cluster host1=http://10.77.1.1:2380,host2=http://10.77.1.2:2380,host3=http://10.77.1.3:2380 </dev/null >>/var/log/etcd.log 2>&1 &
setsid runuser -u postgres -- env PATH="$PATH" sh -c 'while patroni /etc/patroni.yml; [ $? = 1 ]; do sleep 1; done' </dev/null >>/var/log/patroni.log 2>&1 &`

func (d *database) bootPatroni() error {
	err := powerOn(d, "", "")
	for _, node := range d.copies {
		if err == nil {
			err = d.run(node, fmt.Sprintf(patroniBoot, node, addressOf(node)))
		}
	}
	return err
}

// newPatroni runs Debian's Patroni and etcd on three hosts. Clients try the hosts in turn.
func newPatroni(t *testing.T, configure string) *database {
	if _, err := os.Stat(patroniDirectory); err != nil {
		t.Skip("Patroni is missing: scripts/lab-peers patroni")
	}
	d := databaseOn(t, threeHosts)
	for _, node := range d.copies {
		d.types(node, dropMainCluster+"; "+fmt.Sprintf(configure, node, addressOf(node)))
		d.types(node, "chmod 644 /etc/patroni.yml")
	}
	d.must(d.bootPatroni())
	// Without the checkpoint, Debian's script for new replicas waits minutes for a spread one.
	d.sees(postgresBin+`psql 'host=10.77.1.1,10.77.1.2,10.77.1.3 target_session_attrs=read-write user=postgres password=SUPER-PASSWORD' \
		-c "create user app superuser password 'APP-PASSWORD'" -c "create database app" -c '\c app' -c "create table numbers (n bigint primary key)" -c checkpoint`, "CREATE TABLE")
	d.writeTo, d.healthy = d.addresses(), func() (string, error) {
		const replicas = "select count(*) from pg_stat_replication where state = 'streaming' and application_name like 'host_' having bool_or(sync_state = 'sync')"
		for _, node := range d.copies {
			if got, _ := d.query(addressOf(node), replicas); got == strconv.Itoa(len(d.copies)-1) {
				return node, d.run(node, patroniShell+"patronictl -c /etc/patroni.yml list | grep 'Sync Standby'")
			}
		}
		return "", fmt.Errorf("no host has %d replicas", len(d.copies)-1)
	}
	d.startClient()
	return d
}
