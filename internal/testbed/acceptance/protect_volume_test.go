package acceptance

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const (
	diskFlags    = " --address 10.77.1.100 --disk " + lab.DataDisk + " --yes"
	protectRedis = "ha protect redis-server --data /var/lib/redis" + diskFlags
)

// newBareHosts returns hosts with their own kernel, and without a cluster. The first two have some directories of
// their own, because the lab's overlay cannot rename those that it inherits from the machine.
func newBareHosts(t *testing.T, spec lab.Spec, directories ...string) volumeLab {
	Need(t, "drbd-utils", "dmsetup", "udev")
	spec.Kernel = labtest.Kernel(t)
	v := volumeLab{t: t, lab: labtest.UpWithSystemd(t, spec)}
	t.Cleanup(v.explainFailure)
	for _, host := range []string{"host1", "host2"} {
		for _, directory := range directories {
			v.on(host, fmt.Sprintf("cp -a %s %[1]s.own; rm -r %[1]s; mv %[1]s.own %[1]s; sync", directory))
		}
	}
	return v
}

// newHostsWithData returns a cluster of a witness and two hosts, each of which has run a script.
func newHostsWithData(t *testing.T, spec lab.Spec, script string, directories ...string) volumeLab {
	spec.Nodes, spec.Witness = 3, true
	v := newBareHosts(t, spec, directories...)
	v.must(v.lab.Form(t.Context(), "patient"))
	v.on("host1", script+"\nsync")
	v.on("host2", script+"\nsync")
	return v
}

// newRedisWithData returns a lab in which systemd runs Redis on host1.
func newRedisWithData(t *testing.T, links int) volumeLab {
	Need(t, "redis-server")
	v := newHostsWithData(t, lab.Spec{Links: links}, redisSettings, "/var/lib/redis")
	v.on("host1", "systemctl enable --now redis-server; redis-cli set early data; sync")
	return v
}

// protect runs a command that must end with a protected service.
func (v volumeLab) protect(host, command string) {
	v.t.Helper()
	output := v.on(host, command+" 2>&1")
	if !strings.Contains(output, " is protected: ") {
		v.t.Fatalf("%s:\n%s", command, output)
	}
	v.t.Log(output)
}

func (v volumeLab) expect(host, script, want string) {
	v.t.Helper()
	if got := v.on(host, script); got != want {
		v.t.Fatalf("on %s, %s: got %q, want %q", host, script, got, want)
	}
}

// awaitAddress waits until a node has the address of a unit.
func (v volumeLab) awaitAddress(unit, node string) {
	v.t.Helper()
	v.await(node+" serves "+unit, func(s *client.Status, _ client.Volume) bool { return lab.PlaceOf(s, unit+"-ip") == node })
}

func TestVolumeByOneCommandSurvivesAPowerCut(t *testing.T) {
	tier.CI(t)
	v := newRedisWithData(t, 1)

	v.protect("host2", protectRedis)
	v.expect("host1", "ls -d /var/lib/redis.before-ha/appendonlydir", "/var/lib/redis.before-ha/appendonlydir")
	v.on(lab.Client, redisWriter)
	v.awaitWrites()

	v.must(v.lab.Crash("host1"))
	v.awaitAddress("redis-server", "host2")
	v.awaitWrites()
	v.expect(lab.Client, "redis-cli -h 10.77.1.100 get early", "data")

	v.must(v.lab.Start("host1"))
	v.awaitCopy("host1", client.VolumeCopyCurrent)
	v.on("host1", "ha wait; ha unprotect redis-server --yes")
	v.expect("host2", "grep -c drbd /proc/mounts || true", "0")
	v.expect("host2", "systemctl restart redis-server; systemctl is-enabled redis-server", "enabled")
	v.expect(lab.Client, strings.ReplaceAll(lostNumbers, "10.77.1.100", "10.77.1.2"), "")
	v.expect("host1", "systemctl start redis-server; systemctl is-active redis-server || true", "inactive")
}

// The other link admits no ESP here.
func TestVolumeByOneCommandAvoidsTheLinkOfTheClients(t *testing.T) {
	tier.Release(t)
	v := newRedisWithData(t, 2)
	v.on("host2", blockESP)
	v.refuses("host1", protectRedis, "ESP (IP protocol 50) does not pass")
	v.protect("host1", protectRedis+" --encryption none")
	v.on("host1", "ha status | grep 'mirrored on host1 and host2, not encrypted'")
	v.on(lab.Client, redisWriter)
	v.awaitWrites()

	v.on("host1", "ip link set link1 down")
	v.awaitAddress("redis-server", "host2")
	v.awaitWrites()
}

func TestVolumeByOneCommandRefusesBeforeAnyChange(t *testing.T) {
	tier.Release(t)
	v := newRedisWithData(t, 1)
	const evidence = `ha config show; dd if=` + lab.DataDisk + ` iflag=direct bs=1M status=none | md5sum; ls -d /var/lib/redis*
		systemctl show --property MainPID,UnitFileState redis-server`
	before := v.on("host1", evidence) + v.on("host2", evidence)
	const closedPort = " ipproto tcp dport 7800 blackhole"
	for _, c := range []struct{ host, cause, refusal, repair string }{
		{"host2", "mkswap " + lab.DataDisk, "is not blank (it has swap)", "dd if=/dev/zero bs=4096 count=1 conv=fsync of=" + lab.DataDisk},
		{"host1", "systemd-run --unit reader sh -c 'exec sleep infinity <" + lab.DataDisk + "'", "is in use by", "systemctl stop reader"},
		{"host1", "fallocate -l 300M /var/lib/redis/large", "use larger disks", "rm /var/lib/redis/large"},
		{"host2", "cp /etc/passwd /tmp; sed -i '/^redis:/s/:x:/:x:9/' /etc/passwd", "the user redis has the IDs", "cp /tmp/passwd /etc"},
		{"host1", "useradd -u 4711 guest; install -o guest /dev/null /var/lib/redis/g", "the user guest does not exist", "rm /var/lib/redis/g"},
		{"host2", "rmmod drbd || true; mount -t tmpfs none /lib/modules/$(uname -r)", "no module drbd", "umount /lib/modules/$(uname -r)"},
		{"host1", "ip rule add" + closedPort, "open TCP port 7800", "ip rule del" + closedPort},
		{"host2", "ip rule add" + closedPort, "open TCP port 7800", "ip rule del" + closedPort},
		{"host1", "mkdir /var/lib/redis/m; mount -t tmpfs none /var/lib/redis/m", "is a mount point", "umount /var/lib/redis/m"},
		{"host1", "systemd-run --unit writer sh -c 'exec sleep infinity >/var/lib/redis/w'", "open for writing by", "systemctl stop writer"},
		{"host2", "touch /etc/drbd.d/own.res; systemctl enable drbd", "drbd.service runs the resource", "systemctl disable drbd"},
	} {
		v.on(c.host, c.cause)
		v.refuses("host1", protectRedis, c.refusal)
		v.on(c.host, c.repair)
	}
	v.refuses("host1", strings.Replace(protectRedis, lab.DataDisk, "/dev/none", 1), "there is no block device /dev/none")
	v.refuses("host1", protectRedis+" --data /var/lib/redis/appendonlydir", "overlaps")
	v.refuses("host1", protectRedis+" --data /var/lib/ha", "each host needs for itself")
	v.on("host1", protectRedis+" --dry-run")
	if after := v.on("host1", evidence) + v.on("host2", evidence); after != before {
		t.Errorf("a refused command has changed something:\n%s\nis now\n%s", before, after)
	}
}

// holdCopies makes each copy wait after it has written its files, for as long as /run/hold exists.
const holdCopies = `printf '%s\n' '#!/bin/sh' '/bin/cp "$@" || exit' 'touch /run/held' 'while [ -e /run/hold ]; do sleep 0.1; done' >/usr/local/bin/cp
	chmod +x /usr/local/bin/cp`

// interrupt starts a command on host2, and sends it a signal when a script succeeds on host1 or host2.
func (v volumeLab) interrupt(command, host, condition, signal string) {
	v.t.Helper()
	v.on("host2", "rm -f /tmp/output; systemd-run --collect --unit command sh -c 'exec "+command+" >/tmp/output 2>&1'")
	if _, _, err := v.lab.Output(v.t.Context(), host, "timeout", "120", "sh", "-c", "until "+condition+"; do sleep 0.05; done"); err != nil {
		v.t.Fatalf("%s has not reached '%s':\n%s", command, condition, v.on("host2", "cat /tmp/output"))
	}
	v.on("host2", "systemctl kill --signal "+signal+" command || true; while systemctl is-active --quiet command; do sleep 0.1; done")
	v.t.Logf("%s at '%s':\n%s", signal, condition, v.on("host2", "tail -n 3 /tmp/output"))
}

// interruptCopy leaves the command's copy waiting until the script ends.
func (v volumeLab) interruptCopy(command, signal string, meanwhile func()) {
	v.t.Helper()
	v.on("host1", "rm -f /run/held; touch /run/hold")
	v.interrupt(command, "host1", "[ -e /run/held ]", signal)
	meanwhile()
	v.on("host1", "rm -f /run/hold")
}

func TestVolumeByOneCommandContinuesAfterEachInterruption(t *testing.T) {
	tier.Release(t)
	v := newRedisWithData(t, 1)
	v.on("host1", holdCopies)
	v.on(lab.Client, redisWriter)
	startByHand := func() {
		v.on("host2", "ha resource start redis-server-group")
		v.awaitWrites()
	}
	cutPower := func() {
		v.must(v.lab.Crash("host1"))
		v.must(v.lab.Start("host1"))
		v.await("host1 is back", func(s *client.Status, x client.Volume) bool { return v.lab.AllOnline(s) && x.Primary == "host1" })
	}

	for _, step := range []string{"^applied", "^Formatting", "^Stopping"} {
		v.interrupt(protectRedis, "host2", "grep -q "+step+" /tmp/output", "KILL")
	}
	v.interruptCopy(protectRedis, "INT", v.awaitWrites)
	v.interruptCopy(protectRedis, "KILL", startByHand)
	v.interruptCopy(protectRedis, "KILL", func() { v.on("host1", "systemctl restart ha") })
	v.interruptCopy(protectRedis, "KILL", cutPower)
	// The copy is completed without its command, and is outdated by the writes that follow.
	v.interruptCopy(protectRedis, "KILL", func() {})
	v.on("host1", "timeout 60 sh -c 'until [ -d /var/lib/ha-volumes/redis-server-data/var/lib/redis ]; do sleep 0.1; done'")
	startByHand()
	v.interrupt(protectRedis, "host2", "grep -q compared.$ /tmp/output", "KILL")
	v.protect("host2", protectRedis)
	v.awaitWrites()

	const unprotect = "ha unprotect redis-server --yes"
	v.interruptCopy(unprotect, "INT", v.awaitWrites)
	v.protect("host2", protectRedis)
	v.on("host1", "ha resource move redis-server host2 --wait 4m")
	v.awaitCopy("host1", client.VolumeCopyCurrent)
	v.on("host1", "ha resource move redis-server host1 --wait 4m; ha resource clear redis-server")
	v.awaitWrites()
	v.interruptCopy(unprotect, "KILL", cutPower)
	v.interrupt(unprotect, "host2", "grep -q compared.$ /tmp/output", "KILL")
	v.on("host2", unprotect)
	v.expect("host1", "grep -c drbd /proc/mounts || true", "0")
	v.expect(lab.Client, strings.ReplaceAll(lostNumbers, "10.77.1.100", "10.77.1.1"), "")
	v.expect("host1", "redis-cli get early; ls -d /var/lib/*.ha-incomplete 2>/dev/null || true", "data")
}

// writeBehind starts a process that changes a file when the copy has been written.
const writeBehind = `rm -f /run/held; touch /run/hold
	systemd-run --collect sh -c 'until [ -e /run/held ]; do sleep 0.1; done; chmod +t %s; chmod -t %[1]s; rm /run/hold'`

func TestVolumeByOneCommandLeavesNoWriteBehind(t *testing.T) {
	tier.Release(t)
	v := newRedisWithData(t, 1)
	v.on("host1", holdCopies)
	for _, host := range []string{"host1", "host2"} {
		v.on(host, `cd /etc/systemd/system; mkdir redis-server.service.d
			printf '[Unit]\nWants=redis-server.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n' >cache.service
			printf '[Unit]\nPartOf=cache.service\n' >redis-server.service.d/part.conf; systemctl daemon-reload`)
	}
	v.on("host1", "systemctl start cache")
	const (
		command   = "ha protect cache --data /var/lib/redis" + diskFlags
		unprotect = "ha unprotect cache --yes"
	)

	// The comparison cannot see a change that was undone, just as it cannot see one behind its position.
	v.on("host1", fmt.Sprintf(writeBehind, "/var/lib/redis/appendonlydir"))
	v.refuses("host1", command, "something has written to /var/lib/redis during the copy")
	v.protect("host1", command)
	const guard = "/etc/systemd/system/redis-server.service.d/50-linux-ha-volume-cache-data.conf"
	v.eventually("host2", "rm "+guard)
	v.eventually("host2", "test -e "+guard)

	v.on("host1", "systemd-run --unit writer sh -c 'exec sleep infinity >/var/lib/redis/w'")
	v.refuses("host1", unprotect, "open for writing by")
	v.on("host1", "systemctl stop writer; ha resource stop cache-group")
	v.refuses("host1", unprotect, "is stopped")
	v.on("host1", "ha resource start cache-group; "+unprotect)
	v.expect("host1", "redis-cli get early", "data")
	v.expect("host2", "systemctl start redis-server; systemctl is-active redis-server || true", "inactive")
}

func TestVolumeByOneCommandForMariaDBWithSoftdog(t *testing.T) {
	tier.Release(t)
	Need(t, "mariadb-server")
	const settings = `printf '[mysqld]\nbind-address = 0.0.0.0\ninnodb_log_file_size = 16M\n' >/etc/mysql/mariadb.conf.d/60-site.cnf
		rmmod softdog`
	v := newHostsWithData(t, lab.Spec{Links: 1, NoFenceDevice: true}, settings, "/var/lib/mysql")
	v.on("host1", `systemctl enable --now mariadb
		mariadb -e "create database shop; create table shop.orders (n int primary key); insert into shop.orders values (1);
			create user app identified by 'app'; grant all on shop.* to app"`)
	const (
		command = "ha protect mariadb --data /var/lib/mysql" + diskFlags
		query   = "mariadb --host 10.77.1.100 --user app --password=app --skip-column-names shop -e "
	)

	v.refuses("host1", command, "--softdog gives it")
	v.protect("host1", command+" --softdog")
	v.on(lab.Client, query+"'insert into orders values (2)'")
	v.must(v.lab.Crash("host1"))
	v.awaitAddress("mariadb", "host2")
	v.expect(lab.Client, query+"'insert into orders values (3); select sum(n) from orders'", "6")

	// The rebooted node needs its watchdog for the next failover.
	v.must(v.lab.Start("host1"))
	v.awaitCopy("host1", client.VolumeCopyCurrent)
	v.on("host2", "ha resource move mariadb host1 --wait 4m")
	v.awaitCopy("host2", client.VolumeCopyCurrent)
	v.must(v.lab.Crash("host1"))
	v.awaitAddress("mariadb", "host2")
	v.expect(lab.Client, query+"'select sum(n) from orders'", "6")
}

func TestVolumeByOneCommandForSamba(t *testing.T) {
	tier.Release(t)
	Need(t, "samba", "smbclient", "acl")
	const settings = `useradd --uid 2001 ann; mkdir -p /srv/share; chown ann /srv/share
		printf '[global]\nnetbios name = files\n[share]\npath = /srv/share\nread only = no\n' >/etc/samba/smb.conf`
	v := newHostsWithData(t, lab.Spec{Links: 1}, settings, "/var/lib/samba")
	v.on("host1", `printf 'secret\nsecret\n' | smbpasswd -s -a ann; systemctl enable --now smbd
		cd /srv/share; echo early >old; ln old linked; ln -s old symbolic; setfacl -m u:ann:rw old; truncate -s 1G sparse`)
	const (
		share      = "smbclient //10.77.1.100/share --user ann%secret --command "
		attributes = "cd /srv/share; getfacl old; stat -c '%n %U %a %h %s %Y %N' old linked symbolic sparse"
	)
	before := v.on("host1", attributes)

	v.protect("host1", "ha protect smbd --data /srv/share"+diskFlags)
	// The passwords were forgotten, and are added to the volume.
	v.protect("host1", "ha protect smbd --data /var/lib/samba --disk "+lab.DataDisk+" --yes")
	v.on(lab.Client, "echo late >/tmp/new; "+share+"'put /tmp/new new'")
	v.on("host1", "sync /srv/share/new /srv/share")
	v.must(v.lab.Crash("host1"))
	v.awaitAddress("smbd", "host2")
	v.expect(lab.Client, share+"'get old /tmp/1; get new /tmp/2' >/dev/null 2>&1; cat /tmp/1 /tmp/2", "early\nlate")
	v.expect("host2", attributes, before)
}
