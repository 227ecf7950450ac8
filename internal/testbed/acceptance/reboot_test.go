package acceptance

import (
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// rebooter runs rolling reboots on lab hosts with systemd.
type rebooter struct {
	*admin
	boots map[string]string
}

const readBoot = "cat /proc/sys/kernel/random/boot_id"

// newRebooter first proves that each host has its own PID namespace and /run, so that neither
// reboot(2) nor systemctl can reach the machine.
func newRebooter(a *admin) rebooter {
	r := rebooter{a, map[string]string{}}
	const identify = "stat -Lc %d:%i /proc/self/ns/pid /run"
	machine, err := exec.Command("sh", "-c", identify).Output()
	if err != nil {
		a.t.Fatal(err)
	}
	for _, host := range a.lab.Nodes() {
		for id := range strings.FieldsSeq(a.types(host, identify)) {
			if slices.Contains(strings.Fields(string(machine)), id) {
				a.t.Fatalf("%s is not isolated from this machine", host)
			}
		}
		r.boots[host] = a.types(host, readBoot)
	}
	return r
}

// rebooted checks which hosts have booted since the last call.
func (r rebooter) rebooted(want ...string) {
	r.t.Helper()
	var got []string
	for _, host := range r.lab.Nodes() {
		if boot := r.types(host, readBoot); boot != r.boots[host] {
			got, r.boots[host] = append(got, host), boot
		}
	}
	if !slices.Equal(got, want) {
		r.t.Fatalf("%v have rebooted, want %v", got, want)
	}
}

func (r rebooter) hook(script string) {
	for _, host := range r.lab.Nodes() {
		r.types(host, "install -D /dev/stdin /etc/ha/hooks/update <<'END'\n#!/bin/sh -e\n"+script+"\nEND")
	}
}

func (r rebooter) prints(host, command string, want ...string) {
	r.t.Helper()
	out := r.types(host, command+" 2>&1 || echo exit $?")
	r.t.Logf("%s# %s\n%s", host, command, out)
	for _, w := range want {
		if !strings.Contains(out, w) {
			r.t.Fatalf("that lacks %q", w)
		}
	}
}

func (r rebooter) until(host, command string) {
	r.t.Helper()
	r.await(command, func() error { _, err := shell(r.t.Context(), r.lab, host, command); return err })
}

func (r rebooter) completes(host, count string) {
	r.t.Helper()
	r.until(host, "ha wait --timeout 2s")
	r.prints(host, "ha events | grep 'rolling reboot' | tail -n 1", "complete: "+count)
}

const askSite = "curl -fsm1 http://10.77.1.100/"

// rebootPair is the README's cluster: two hosts without fencing.
func rebootPair(t *testing.T) (r rebooter, spare, holder string) {
	return rebootPairOn(t, lab.Spec{Nodes: 2, Links: 1}, "")
}

func rebootPairOn(t *testing.T, spec lab.Spec, flags string) (r rebooter, spare, holder string) {
	Need(t, "nginx-light", "curl")
	l := labtest.UpWithSystemd(t, spec)
	r = newRebooter(&admin{trial{t: t, lab: l}})
	const nginx = "mkdir -p /var/log/nginx; systemctl start nginx; "
	r.types("host1", nginx+"ha init --name web --link 10.77.1.1")
	r.types("host2", withToken(t, l, nginx+"ha join 10.77.1.1 --token TOKEN"))
	r.types("host1", "ha protect nginx --address 10.77.1.100 --takeover vrrp --yes "+flags+"; ha wait")
	if strings.Contains(r.types("host1", "ip address"), "10.77.1.100") {
		return r, "host2", "host1"
	}
	return r, "host1", "host2"
}

func TestRebootIfNeeded(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	r, spare, holder := rebootPair(t)
	r.types(spare, "touch /run/reboot-required")
	r.prints(holder, "ha cluster reboot --if-needed --dry-run", "order: "+spare+", "+holder)
	r.prints(holder, "ha cluster reboot --if-needed --yes", "complete: 1 of 2")
	r.rebooted(spare)
	r.types(lab.Client, askSite)
}

func TestRebootHaltsAndResumes(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	r, spare, holder := rebootPair(t)
	const resume = "ha cluster reboot --resume"
	r.prints(holder, "ha cluster reboot --update --yes", "no usable update hook", "exit 3")
	r.hook("exit 100")
	r.prints(holder, resume, "exited with 100", "exit 3")
	r.until(spare, "systemctl is-active nginx")
	r.prints(holder, "ha status", "has halted while updating "+spare)
	r.prints(holder, "ha ready", "its update is unfinished")
	r.hook("echo wrong >/etc/nginx/conf.d/new.conf")
	r.prints(holder, resume, "validate fails", "exit 3")
	r.types(lab.Client, askSite)
	r.rebooted()

	r.types(spare, "rm /etc/nginx/conf.d/new.conf")
	r.hook("systemctl restart ha; sleep 2; echo upgraded") // as an upgrade of ha does
	r.prints(spare, resume+" --wait 0", "under way")
	r.completes(spare, "2 of 2")
	r.rebooted("host1", "host2")
	for _, host := range r.lab.Nodes() {
		r.types(host, "[ $(grep -c upgraded /var/lib/ha/update.log) = 1 ]; systemctl is-active nginx")
	}
	r.types(lab.Client, askSite)
}

func TestRebootOfAHostThatDoesNotReturn(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	r, spare, holder := rebootPair(t)
	r.types(spare, "systemctl disable ha")
	r.prints(holder, "ha cluster reboot --update --yes --step-timeout 20s", "systemctl enable ha", "exit 3")
	r.types(spare, "systemctl enable ha")
	r.hook("mv /etc/ha/node.json /root")
	r.prints(holder, "ha cluster reboot --resume", spare+" is not back after 20s", "exit 3")
	r.prints(holder, "ha cluster reboot --resume", spare+" is offline", "exit 1")
	r.prints(holder, "ha cluster reboot --cancel", "was cancelled")
	r.types(lab.Client, askSite)
	r.rebooted(spare)
}

// The update breaks the provider's tool on the spare.
func TestRebootHaltsBeforeASpareThatCannotClaim(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	const tool = `"sh -c '[ ! -e /etc/broken ] && ha-lab-cloud `
	r, spare, holder := rebootPairOn(t, lab.Spec{Nodes: 2, Links: 1, Routed: true}, "--claim "+tool+`claim'" --verify `+tool+`verify'"`)
	r.hook("touch /etc/broken")
	r.types(holder, "ha cluster reboot --update --yes --step-timeout 40s --wait 0")
	r.until(holder, "ha status | grep 'cannot tell where'")
	r.until(holder, "ha status | grep halted")
	r.prints(holder, "ha status", "halted while verifying "+spare, "verify command")
	r.prints(holder, "ha cluster reboot --cancel; ha cluster reboot --dry-run", "may be unable to claim it")
	r.rebooted(spare)
	r.types(lab.Client, askSite)
}

// The only source of packages is a directory on the lab host.
func TestRebootHookForApt(t *testing.T) {
	tier.Release(t)
	Need(t, "apt")
	t.Parallel()
	a := admin{trial{t: t, lab: labtest.Up(t, lab.Spec{Nodes: 1, Links: 1})}}
	a.types("host1", "install -D "+labtest.Share(t, a.lab, "../../../contrib/hooks/update-apt")+` /etc/ha/hooks/update
		mount -t tmpfs cache /var/cache; mkdir -p /var/cache/apt/archives/partial /var/log/apt /srv/repo/demo/DEBIAN /srv/repo/demo/etc; cd /srv/repo
		echo 'Dir::Etc::SourceList "/srv/repo/list"; Dir::Etc::SourceParts "-";' >/etc/apt/apt.conf.d/zz-local
		echo 'deb [trusted=yes] file:/srv/repo ./' >list; echo /etc/demo >demo/DEBIAN/conffiles
		for v in 1 2; do
			printf 'Package: demo\nVersion: %s\nArchitecture: all\nMaintainer: test\nDescription: test\n' $v >demo/DEBIAN/control
			echo $v >demo/etc/demo; dpkg-deb --build demo $v.deb
		done
		{ cat demo/DEBIAN/control; printf 'Filename: ./2.deb\nSize: %s\nSHA256: %.64s\n' $(stat -c %s 2.deb) "$(sha256sum 2.deb)"; } >Packages
		dpkg -i 1.deb; echo edited >/etc/demo
		mkdir -p /var/lib/apt/lists; mkfifo held release
		python3 -c 'import fcntl; f = open("/var/lib/apt/lists/lock", "w"); fcntl.lockf(f, fcntl.LOCK_EX); open("held", "w"); open("release")' &
		: <held; /etc/ha/hooks/update 2>errors & hook=$!
		timeout 60 sh -c 'until grep "Could not get lock" errors; do sleep 0.1; done'; : >release
		wait $hook; dpkg-query --show demo | grep 2; grep edited /etc/demo; rm /run/reboot-required
		/etc/ha/hooks/update; [ ! -e /run/reboot-required ]
		echo malformed >list; status=0; timeout 60 /etc/ha/hooks/update || status=$?; [ $status = 100 ]`)
}

// The serving host dies during the other one's turn.
func TestRebootNeverStrandsAPair(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	for step, hook := range map[string]string{"updating": "sleep 600", "cancelled": "sleep 600", "rebooting": "true"} {
		t.Run(step, func(t *testing.T) {
			r, spare, holder := rebootPair(t)
			r.hook(hook)
			r.types(holder, "ha cluster reboot --update --yes --wait 0")
			if step == "rebooting" {
				r.types(holder, "ha wait "+spare+" offline")
			} else {
				r.until(spare, "ls /var/lib/ha/update.log")
				r.prints(holder, "ha status", "rolling reboot: updating "+spare)
			}
			if step == "cancelled" {
				r.prints(holder, "ha cluster reboot --cancel; ha status", spare+" stays in standby")
			}
			if err := r.lab.Crash(holder); err != nil {
				t.Fatal(err)
			}
			r.until(lab.Client, askSite)
		})
	}
}

func TestRebootWithSiteAndDatabase(t *testing.T) {
	tier.Release(t)
	Need(t, labtest.PostgresPackage)
	labtest.NeedPrograms(t, lab.NginxProgram, lab.NftProgram, lab.WrkProgram)
	if err := lab.CheckSystemd(); err != nil {
		t.Skip(err)
	}
	site := netip.MustParseAddr("10.77.1.101")
	d := databaseOn(t, lab.Spec{Nodes: 3, Links: 2, Systemd: true})
	r := newRebooter(&d.admin)
	for _, host := range d.copies {
		d.types(host, dropMainCluster+"; mkdir -p /var/log/nginx; sed -i 's/access_log .*/access_log off;/' /etc/nginx/nginx.conf")
	}
	d.base += lab.FrontConfig("agent = \"systemd:nginx\"\ncheck { http = \"/\" }\n", site, lab.BalanceParams)
	d.create("")
	primary := d.settle()
	r.until(primary, "ha wait; ha cluster reboot --dry-run")
	const timeline = "select ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int"
	first, err := d.query(writeAddress, timeline)
	d.must(err)
	traffic, err := d.lab.UnderTraffic(t.Context(), site, true, func() error {
		r.prints(primary, "ha cluster reboot --yes", "rebooting "+primary+" (3 of 3)")
		r.completes(d.replicaOf(primary), "3 of 3")
		return nil
	})
	if t.Logf("%d of %d requests failed", traffic.Failed, traffic.Requests); err != nil || traffic.Failed > 0 || traffic.Requests == 0 {
		t.Errorf("%v\n%s", err, traffic.Report)
	}
	r.rebooted(d.copies...)
	d.checkCopies()
	if switchovers, err := d.query(writeAddress, timeline+" - "+first); switchovers != "1" {
		t.Errorf("%s switchovers (%v), want 1", switchovers, err)
	}
}
