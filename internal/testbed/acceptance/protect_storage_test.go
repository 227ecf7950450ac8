package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const (
	protectData = "ha protect app --address 10.77.1.100 --data /var/lib/app --yes"
	invocation  = "systemctl show --property InvocationID --property ActiveState app"
	readRow     = "curl -sf -m 2 localhost:9000/row"
)

// startApplication returns what invocation prints until the application is stopped.
func (f filesLab) startApplication(host string) string {
	f.run(host, "echo kept >/var/lib/app/row; systemctl start app")
	f.await(host, readRow)
	return f.run(host, invocation)
}

func TestSharedDiskIsAdoptedAndHandedBack(t *testing.T) {
	tier.Release(t)
	Need(t, "resource-agents", "curl")
	f := fencedPair(t, applicationUnits)
	labtest.MoveToSharedDisk(t, f.Lab, "host2", "/var/lib/app")
	running := f.startApplication("host2")

	// A clone has the same name and UUID. Such a local disk must keep its line in fstab.
	f.run("host2", "echo '/dev/shared /var/lib/app ext4 defaults 0 0' >/etc/fstab; sync -f /var/lib/app")
	f.run("host1", "dd if=/dev/shared of=/dev/local bs=1M iflag=direct conv=fsync; mv /dev/shared /dev/real; ln /dev/local /dev/shared")
	if out := f.run("host1", "! "+protectData, "nothing was changed", "is another disk"); strings.Contains(out, "fstab") {
		t.Error("the refusal advises a change to fstab")
	}
	f.run("host1", "mv /dev/real /dev/shared; ! "+protectData, "on host2, /etc/fstab mounts")
	f.run("host2", ": >/etc/fstab")

	f.run("host1", `printf '[Mount]\nWhat=/dev/shared\nWhere=/var/lib/app\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/var-lib-app.mount
		systemctl enable var-lib-app.mount; ! `+protectData, "on host1, var-lib-app.mount mounts the disk", "systemctl disable var-lib-app.mount")
	f.run("host1", "systemctl disable var-lib-app.mount")

	// The unit does not name the owner of its files.
	f.run("host2", "useradd -r -u 777 clerk; chown clerk /var/lib/app/row")
	f.run("host1", "! "+protectData, "is not protected", "user clerk does not exist")
	f.run("host2", "mkdir -p /var/lib/app/db/app@host2")
	f.run("host1", "useradd -r -u 777 clerk; "+protectData, "is protected", `host2 is part of "/var/lib/app/db/app@host2"`)
	f.await("host1", "ha ready | grep 'finds its data on another host .*/db/app@host2'")

	f.run("host1", "ha unprotect app --yes", "/dev/shared /var/lib/app ext4 defaults 0 0", "systemctl enable app")
	f.run("host2", readRow+"; "+invocation+"; ! systemctl is-enabled app", running)
	f.await("host1", filesSettled)

	// The handover has left nothing behind that would keep the disk mounted.
	f.run("host1", protectData, "'ha unprotect app' undoes this")
	f.run("host1", "ha apply --yes --allow-removal /root/c.hcl; ha wait")
	f.run("host2", "! mountpoint /var/lib/app")
}

// The configuration is that of an earlier release's 'ha protect'.
func TestSharedDiskIsConvertedWithoutARestart(t *testing.T) {
	tier.CI(t)
	on := handWritten(t, strings.Replace(byFilesystem, `"ext4"`, `"ext4", fast_stop = "yes"`, 1))
	on("host1", `running() { systemctl show -P InvocationID app; findmnt -no ID /srv/data; }
		running >/root/before
		ha protect app --data /srv/data --yes
		ha config show | grep ha:mount
		running | diff /root/before -
		systemctl restart ha; ha wait
		running | diff /root/before -
		test -z "$(ha events | grep 'data st.*ed on')"`)
	for _, host := range []string{"host1", "host2"} {
		on(host, "rm /usr/lib/ocf/resource.d/heartbeat/Filesystem")
	}
	on("host1", `ha resource move --wait 1m service host2
		released`)
}

func TestSharedDiskWithAMountUnitIsHandedBack(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, `agent = "systemd:srv-data.mount"`)
	for _, host := range []string{"host1", "host2"} {
		on(host, `cd /etc/systemd/system
			printf '[Install]\nWantedBy=multi-user.target\n' >>app.service
			printf '[Timer]\nOnActiveSec=1d\n[Install]\nWantedBy=timers.target\n' >app.timer
			systemctl enable app.timer`)
	}
	on("host1", `ha unprotect app srv-data.mount --yes | tee /root/output
		grep -q 'disable --now app.timer' /root/output
		test "$(systemctl is-enabled app)" = disabled
		mountpoint /srv/data
		systemctl is-active app
		shows "`+labtest.Check+`" OK`)
}

// promotedMount has the shape of the DRBD recipe. Hosts with systemd cannot run DRBD itself.
const promotedMount = `
resource "r0" {
  agent = "ocf:pacemaker:Stateful"
  op "monitor" { interval = "20s" }
  op "monitor" {
    interval = "30s"
    role     = "promoted"
  }
}
clone "mirror" {
  resource   = "r0"
  promotable = true
}
location "home" {
  resource = "mirror"
  role     = "promoted"
  node     = "host1"
  score    = 100
}
resource "data" {
  agent  = "ocf:heartbeat:Filesystem"
  params = { device = "/dev/shared", directory = "/srv/data", fstype = "ext4" }
}
colocation "data-with-primary" {
  resource  = "data"
  with      = "mirror"
  with_role = "promoted"
  score     = infinity
}
order "promote-then-data" {
  first        = "mirror"
  first_action = "promote"
  then         = "data"
  then_action  = "start"
}
`

func TestProtectOnAMountOfTheCluster(t *testing.T) {
	tier.Release(t)
	Need(t, "resource-agents", "pacemaker-resource-agents", "curl")
	units := strings.Replace(applicationUnits, "StateDirectory=app", "", 1) // that must be no link
	f := fencedPair(t, units+"; rmdir /var/lib/app; mkdir /srv/data; ln -s /srv/data/app /var/lib/app")
	f.run("host1", "mkfs.ext4 -q /dev/shared; echo '"+promotedMount+"' >>/root/c.hcl; ha apply --yes /root/c.hcl; ha wait")
	f.await("host1", "mountpoint -q /srv/data")
	f.run("host1", "mkdir /srv/data/app")
	running := f.startApplication("host1")
	f.run("host1", protectData+"; "+invocation, "is on the resource data", running)
	f.run("host1", "! ha unprotect app --yes", "nothing was changed", "ties app to r0")
	f.run("host1", "ha ready; ha node standby --if-safe host1")
	f.run("host2", readRow, "kept")
}

// Hosts with systemd have no NFS client, so this uses SSHFS.
func TestProtectOnANetworkFileSystem(t *testing.T) {
	tier.Release(t)
	Need(t, "sshfs", "openssh-sftp-server", "socat", "curl")
	f := fencedPair(t, applicationUnits)
	f.run("host1", "mkdir /srv/export; systemd-run socat TCP-LISTEN:115,fork EXEC:/usr/lib/openssh/sftp-server")
	const mount = "systemd-run -p Type=forking sshfs -o directport=115 10.77.1.1:/srv/export /var/lib/app"
	f.await("host1", mount)
	running := f.startApplication("host1")
	f.run("host1", "! "+protectData, "nothing was changed", "on host2 it is not on 10.77.1.1:/srv/export")
	f.run("host2", mount)
	f.run("host1", protectData+"; "+invocation, "is protected", running)
	f.run("host1", "ha ready; ha drill app --yes --watch 1s", "Passed")
	f.run("host2", "ha unprotect app --yes; systemctl is-enabled app; "+readRow, "kept")
}
