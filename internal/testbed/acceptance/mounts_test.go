package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const (
	mountParams  = `params = { device = "/dev/shared", directory = "/srv/data", fstype = "ext4" }`
	byMountAgent = `agent = "ha:mount"` + "\n" + mountParams
	byFilesystem = `agent = "ocf:heartbeat:Filesystem"` + "\n" + mountParams
	byMountUnit  = `agent = "systemd:srv-data.mount"`
)

// mountFunctions precede the scripts of these tests. A sandbox has a private copy of the mount.
const mountFunctions = `trap 'echo "failed: $BASH_COMMAND"' ERR
shows() { for i in $(seq 120); do ! ha $1 | grep "$2" || return 0; sleep 0.5; done; ha $1; ha events; false; }
sandbox() { systemd-run -q -u $1 -p Type=forking unshare --mount $3 env -C $2 setsid -f sleep infinity; }
released() { ! grep -s /srv/data /proc/[0-9]*/mounts; }
`

// handWritten returns a shell on two hosts, of which host1 runs a unit on the shared disk.
func handWritten(t *testing.T, mount string) func(host, script string) {
	Need(t, "resource-agents", "psmisc")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1, DataDisk: 32})
	on := func(host, script string) {
		t.Helper()
		output, err := shell(t.Context(), l, host, mountFunctions+script)
		if t.Log(output); err != nil {
			t.Fatal(err)
		}
	}
	Follow(t, l, "application.md", "The cluster")
	for _, host := range l.Nodes() {
		on(host, `mkdir /srv/data; cd /etc/systemd/system
			printf '[Mount]\nWhat=/dev/shared\nWhere=/srv/data\n' >srv-data.mount
			printf '[Service]\nStateDirectory=app\nExecStart=sh -c "exec sleep infinity 3>>/srv/data/rows"\n' >app.service
			systemctl daemon-reload`)
	}
	labtest.MoveToSharedDisk(t, l, "host1", "/srv/data")
	on("host1", `cat >/root/cluster.d/app.hcl <<END
resource "data" {
  `+mount+`
  op "stop" {
    on_fail = "block"
    timeout = "20s"
  }
}
resource "app" { agent = "systemd:app" }
group "service" { members = ["data", "app"] }
END
		ha plan /root/cluster.d 2>&1 | grep 'data: on host1: .* is already'
		ha apply --yes /root/cluster.d
		shows ready '  passed: .*data'`)
	return on
}

func TestSharedDiskIsReleasedAndRecognized(t *testing.T) {
	tier.CI(t)
	on := handWritten(t, byMountAgent)
	on("host1", `sandbox idle /; sandbox busy /srv/data
		ha resource move --wait 1m service host2
		released
		systemctl is-active idle`)
	// Under the disk's name, host1 now has one that it uses for something else.
	on("host1", `mkfs.ext4 -q /dev/local; mount /dev/local /mnt; ln -f /dev/local /dev/shared
		ha node standby host2 || true
		shows events "to accept it, run 'ha resource cleanup service'"
		ha wait || true
		released
		test ! -e /mnt/rows
		umount /mnt
		ha resource cleanup service
		ha wait
		test -e /srv/data/rows`)
}

func TestSharedDiskHidesNoFilesAndNoProcess(t *testing.T) {
	tier.Release(t)
	for name, mount := range map[string]string{"ha:mount": byMountAgent, "Filesystem": byFilesystem, "unit": byMountUnit} {
		t.Run(name, func(t *testing.T) { hidesNoFilesAndNoProcess(t, mount) })
	}
}

func hidesNoFilesAndNoProcess(t *testing.T, mount string) {
	on := handWritten(t, mount)
	on("host2", `systemd-run -q -u writer -p Type=exec sh -c 'exec >/srv/data/stray; echo written; exec sleep infinity'
		shows status 'mount point /srv/data is in use by "sleep"'
		shows status '/srv/data/stray on host2 was written'
		ha node standby host1 || true
		ha wait || true
		released
		systemctl stop writer
		# An administrator's terminal prevents no mount.
		systemd-run -q -u terminal -p Type=forking --working-directory /srv/data tmux new-session -d 'su root'
		ha resource cleanup service
		ha wait service started
		test -e /srv/data/rows
		grep written /srv/data.set-aside/stray
		shows events 'host2 moves the files in the mount point /srv/data to /srv/data.set-aside'
		shows status 'set aside in /srv/data.set-aside'
		systemctl stop terminal; rm -r /srv/data.set-aside
		ha node online host1
		shows "`+labtest.Check+`" OK`)
}

// The new resource adopts the mount, and the stop of the removed one follows when the maintenance ends.
func TestSharedDiskIsReplacedInMaintenance(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byFilesystem)
	on("host1", `cd /root/cluster.d
		pid=$(systemctl show -P MainPID app)
		mount=$(findmnt -no ID /srv/data)
		sed '/^resource "app"/,$d; s/"data"/"disk"/; s/ocf:heartbeat:Filesystem/ha:mount/' app.hcl >disk.hcl
		(ha apply --yes . 2>&1 && exit 1; true) | grep 'also mounts /dev/shared on /srv/data'
		mv disk.hcl /root
		ha maintenance on
		echo 'resource "app" { agent = "systemd:app" }' >app.hcl
		ha apply --yes --allow-removal .
		mv /root/disk.hcl .
		echo 'group "service" { members = ["disk", "app"] }' >>app.hcl
		ha apply --yes .
		shows status 'disk .*host1'
		ha maintenance off
		ha wait
		shows events 'data stopped'
		test $mount = $(findmnt -no ID /srv/data)
		test $pid = $(systemctl show -P MainPID app)
		ha resource move --wait 1m service host2
		released`)
}

func TestAFailedMountLeavesItsDirectoryAlone(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byMountAgent)
	for _, host := range []string{"host2", "host1"} {
		on(host, "mkdir /srv/uploads; echo picture >/srv/uploads/one")
	}
	on("host1", `cat >/root/cluster.d/uploads.hcl <<END
resource "uploads" {
  agent  = "ocf:heartbeat:Filesystem"
  params = { device = "/dev/mistyped", directory = "/srv/uploads", fstype = "ext4" }
}
END
		ha apply --yes /root/cluster.d || true
		shows events 'the earlier files are back in /srv/uploads'
		ha wait || true`)
	for _, host := range []string{"host1", "host2"} {
		on(host, "grep picture /srv/uploads/one; test ! -e /srv/uploads.before-ha")
	}
}

func TestSharedDiskWithTheFilesystemAgent(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byFilesystem)
	on("host1", `sandbox busy /srv/data
		ha resource move --wait 1m service host2
		released`)
}

// The Filesystem agent takes the mounts of /dev/shared2 for bind mounts of /dev/shared.
func TestSharedDiskBesideOneWithALongerName(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byMountAgent)
	on("host1", `ln /dev/local /dev/shared2; mkfs.ext4 -q /dev/shared2; mount /dev/shared2 /mnt
		systemd-run -q -u neighbour -p Type=exec --working-directory /mnt sleep infinity
		ha resource move --wait 1m service host2
		released
		mountpoint /mnt
		systemctl is-active neighbour`)
}

// A disk that has lost its name is still mounted, and must be released before another node mounts it.
func TestSharedDiskThatHasLostItsName(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byMountAgent)
	on("host1", `mv /dev/shared /dev/gone
		pid=$(systemctl show -P MainPID app)
		ha resource probe data; ha wait
		test $pid = $(systemctl show -P MainPID app)
		ha resource move --wait 1m service host2
		released`)
}

// systemd puts the root of a unit's sandbox on top of a copy of all mounts. With private propagation, as
// on lab hosts, that copy outlasts the unmount, and no mount table shows it.
func TestSharedDiskWithAHiddenCopy(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byMountAgent)
	on("host1", `systemd-run -q -u hider -p Type=exec -p ProtectSystem=strict sleep infinity
		systemd-run -q -u bystander -p Type=exec sleep infinity
		ha resource move --wait 1m service host2
		journalctl -u ha | grep 'keep a file system mounted.*sleep'
		python3 -c 'import os; os.open("/dev/shared", os.O_RDONLY | os.O_EXCL)'
		systemctl is-active bystander`)
}

func TestSharedDiskInAUserNamespace(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byMountAgent)
	on("host1", `sandbox idle /; sandbox locked / --map-root-user
		ha resource move --wait 1m service host2
		released
		systemctl is-active idle
		journalctl -u ha | grep 'keep a file system mounted.*sleep'`)
}

func TestSharedDiskAfterALazyUnmount(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byMountAgent)
	on("host1", `systemd-run -q -u backup -p Type=exec --working-directory /srv/data sleep infinity
		umount --lazy /srv/data
		ha node standby host1
		test "$(systemctl is-active backup)" != active`)
}

func TestSharedDiskWithAMountUnit(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byMountUnit)
	on("host1", `sandbox busy /srv/data
		ha resource stop service || true
		shows events 'still mounted at /srv/data .* in use by "sleep"'
		systemctl is-active busy`)
}

func TestSharedDiskLeftMounted(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byMountAgent)
	on("host2", `ha resource stop service; ha wait
		mount /dev/shared /mnt
		shows status "outside the cluster's control"
		ha resource start service || true
		shows events 'its disk is mounted on host2'`)
	on("host1", "released")
}

func TestSharedDiskFoundTwiceByAProbe(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byMountAgent)
	on("host2", `mount -o ro,noload /dev/shared /srv/data
		ha resource probe data; ha wait
		shows check 'may be damaged'
		ha resource cleanup data
		shows "`+labtest.Check+`" OK`)
}

func TestSharedDiskBesideLocalData(t *testing.T) {
	tier.Release(t)
	on := handWritten(t, byMountAgent)
	on("host1", `ha `+labtest.Check+`
		date >/var/lib/app/state
		shows check 'app writes files in /var/lib/app on host1'
		sed -i 's/{ \(agent = "systemd:app"\) }/{\n\1\nmeta = { data = "none" }\n}/' /root/cluster.d/app.hcl
		ha apply --yes /root/cluster.d
		shows "`+labtest.Check+`" OK`)
}
