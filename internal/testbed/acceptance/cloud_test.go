package acceptance

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// On two hosts without fencing, as in docs/operate/clouds.md.
func TestProtectInACloud(t *testing.T) {
	tier.Release(t)
	Need(t, "nginx-light", "haproxy", "curl")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1, Routed: true})
	run := func(host, commands, want string) {
		t.Helper()
		out, err := shell(t.Context(), l, host, "exec 2>&1; "+withToken(t, l, commands))
		if t.Logf("%s\n%s", commands, out); err != nil || !strings.Contains(out, want) {
			t.Fatalf("it does not print %q: %v", want, err)
		}
	}
	servedBy := func(address, host string) {
		t.Helper()
		labtest.Eventually(t, patience, host+" serves "+address, func() bool {
			out, err := shell(t.Context(), l, lab.Client, "for i in 1 2 3 4; do curl --noproxy '*' -fsm 1 http://"+address+"/; done")
			return err == nil && strings.Count(out, host) == 4
		})
	}
	run("host1", "ha init --name web --link 10.77.1.1", "")
	run("host2", "ha join 10.77.1.1 --token TOKEN", "")
	for _, host := range l.Nodes() {
		run(host, "mkdir -p /var/log/nginx; hostname >/var/www/html/index.html; systemctl start nginx", "")
	}
	const protect, unprotect = "ha protect nginx --yes --takeover vrrp ", "ha unprotect nginx --yes"
	run("host1", "! "+protect+"--address 10.78.0.100", "--claim")
	run("host1", "! "+protect+"--address 10.78.0.100 --claim /missing", "missing or not executable")
	run("host1", protect+"--address 10.78.0.100 --claim false || test $? = 3", "cannot claim the address")
	run("host1", unprotect, "")

	run("host1", protect+"--address 10.78.0.100 --claim 'ha-lab-cloud claim' --verify 'ha-lab-cloud verify'", "is protected")
	servedBy("10.78.0.100", "host")
	run("host1", "ha drill nginx --yes; ha ready", "Passed")
	servedBy("10.78.0.100", "host")
	run("host1", unprotect, "The provider keeps")

	for _, host := range l.Nodes() {
		run(host, "ip address add 10.78.0.101/32 dev lo", "")
	}
	run("host1", protect+"--claim 'ha-lab-cloud claim 10.78.0.101'", "is protected")
	servedBy("10.78.0.101", "host")
	run("host1", unprotect, "")

	run("host1", "! ha protect nginx --yes --health-port 80", "unused port")
	run("host1", "ha protect nginx --yes --health-port 62500", "is protected")
	run("host1", unprotect+" --dry-run", "62500 closes")
	run(lab.Client, `echo 'listen site
bind 127.0.0.1:80
timeout connect 1s
timeout client 5s
timeout server 5s
option httpchk GET /
default-server check port 62500 inter 500ms
server a 10.77.1.1:80
server b 10.77.1.2:80 backup' >/tmp/balancer.cfg`, "")
	labtest.Serve(t, l, lab.Client, "haproxy", "-f", "/tmp/balancer.cfg")
	servedBy("127.0.0.1", "host1")
	if err := l.Crash("host1"); err != nil {
		t.Fatal(err)
	}
	servedBy("127.0.0.1", "host2")
}

func TestBuiltinPostgresInACloud(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	d := newDatabase(t, lab.Spec{Nodes: 3, Links: 2, Routed: true}, "claim = \"ha-lab-cloud claim\"\nverify = \"ha-lab-cloud verify\"\nverify_interval = \"1s\"")
	primary := d.settle()
	started := func() (at string) {
		d.await("the primary answers at the address", func() (err error) {
			at, err = d.query(writeAddress, "select pg_postmaster_start_time(), pg_is_in_recovery()")
			return err
		})
		return at
	}
	before := started()
	d.must(d.run(primary, `printf '#!/bin/sh\nexit 10\n' >/tmp/broken; chmod +x /tmp/broken; ln -sf /tmp/broken /usr/sbin/ha-lab-cloud`))
	d.await("the primary's node is unfit", func() error {
		return d.run(primary, "ha status | grep 'cannot claim' && grep -r unfit /run/ha --include='db-address*'")
	})
	labtest.Holds(t, 5*time.Second, "a failing claim leaves the primary alone", func() bool { return started() == before })
	d.must(d.run(primary, "ln -sf ha /usr/sbin/ha-lab-cloud"))
	d.must(d.lab.Crash(primary))
	d.awaitCommitAtAddress()
	d.settle()
	d.checkCopies()
}

func TestUnfencedWithOnlyAClaim(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	d := unfencedOn(t, lab.Spec{Nodes: 3, Links: 1, Routed: true, NoFenceDevice: true}, "sealing")
	for _, node := range d.lab.Nodes() {
		d.types(node, "ip address add "+writeAddress+"/32 dev lo")
	}
	d.form()
	d.must(d.lab.Apply(t.Context(), d.base+`postgres "db" {
  claim         = "ha-lab-cloud claim `+writeAddress+`"
  clients       = ["10.77.1.0/24"]
  promote_after = "sealing"
}`))
	d.sees(`ha postgres psql db -- -c "create user app password 'APP-PASSWORD'" -c "create database app owner app"`, "CREATE DATABASE")
	d.use()
	former := d.settle()
	d.must(d.lab.Isolate(former))
	d.awaitCommitAtAddress()
	d.must(d.lab.Heal(""))
	d.settle()
	d.checkCopies()
}

func (d *database) awaitCommitAtAddress() {
	d.await("another primary takes commits", func() error {
		_, err := d.query(writeAddress, "create table if not exists afterwards ()")
		return err
	})
}
