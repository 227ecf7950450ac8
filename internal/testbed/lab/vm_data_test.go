package lab_test

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// TestVMKeepsData gives each case a guest of its own, which the test drives through QEMU's monitor.
func TestVMKeepsData(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, "swtpm", "swtpm_setup", "qemu-img")
	l := upWithLibvirt(t, 2)
	const tpm = `<tpm model="tpm-tis"><backend type="emulator" version="2.0"/></tpm>`
	disk := func(path string) string {
		return `<disk type="file"><driver type="raw"/><source file="` + path + `"/><target dev="vda" bus="virtio"/></disk>`
	}
	var resources string
	for i, g := range [][2]string{
		{"sealed", tpm}, {"found", tpm}, {"backup", disk("/srv/shared/base")}, {"full", disk("/srv/small/disk")},
		{"kdump", `<panic model="isa"/>`}, {"nmi", `<watchdog model="ib700" action="inject-nmi"/>`}, {"pause", `<watchdog model="ib700" action="pause"/>`},
		{"core", `<panic model="isa"/>`},
	} {
		v := &lab.VM{Name: g[0], XML: "/srv/shared/" + g[0] + ".xml"}
		l.must(l.WriteFile(t.Context(), "host2", v.XML, fmt.Sprintf(`<domain type="qemu"><name>%s</name><uuid>%08d-0000-4000-8000-000000000000</uuid>
<memory unit="MiB">32</memory><os><type arch="x86_64" machine="pc">hvm</type></os><features><acpi/></features><on_crash>coredump-destroy</on_crash>
<devices><controller type="usb" model="none"/><memballoon model="none"/>%s</devices></domain>`, v.Name, i+1, g[1])))
		home := "host2"
		if v.Name == "backup" { // so that it stays there after its failover
			home = "host1"
		}
		resources += v.Resource(`shutdown_timeout = "0s"`) + fmt.Sprintf("location \"%s-home\" {\n resource = %[1]q\n node = %q\n score = 100\n}\n", v.Name, home)
	}
	l.sh("host1", "mkdir /srv/small; truncate -s 1M /srv/small/disk /srv/shared/base")
	l.sh("host2", "mkdir /srv/small; mount -t tmpfs -o size=64k none /srv/small; cp --sparse=always "+l.newVM("writer").Image+" /srv/small/disk")
	l.sh("host2", "virsh create /srv/shared/found.xml") // as version 0.5 has started it
	l.configure("", resources)
	l.ha("wait")

	l.run("the TPM outlasts a stop and a migration", func(l vmLab) {
		l.do("resource stop sealed")
		l.awaitForgotten("sealed")
		sum := l.sh("host2", "cat /var/lib/libvirt/swtpm/00000001-*/tpm2/tpm2-00.permall >/root/tpm; md5sum </root/tpm")
		l.do("resource ban sealed host2", "resource start sealed", "resource clear sealed", "resource move sealed host2", "resource stop sealed")
		if saved := l.sh("host2", "cat /var/lib/libvirt/swtpm/00000001-*.saved-*/tpm2/tpm2-00.permall | md5sum"); saved != sum {
			l.t.Error("the empty TPM from host1 has replaced the original")
		}
	})
	l.run("the TPM of a guest that was found running outlasts a stop", func(l vmLab) {
		l.do("resource stop found")
		l.awaitForgotten("found")
		l.sh("host2", "test -s /var/lib/libvirt/swtpm/00000002-*/tpm2/tpm2-00.permall")
	})
	l.run("full storage leaves it paused", func(l vmLab) {
		defer l.ha("resource stop full")
		l.await("the guest has booted", func() bool {
			return l.sh("host2", "cmp -s /srv/small/disk /srv/shared/writer.img || echo written") != ""
		})
		l.survives("full", func() {
			// The sectors that it writes become a hole, for which there is no room.
			l.sh("host2", `virsh suspend full; fallocate -p -l 4096 /srv/small/disk
cat /dev/zero >/srv/small/ballast || true; virsh resume full`)
			l.await("the guest stops running", func() bool { return l.hasFailed("full") || strings.Contains(l.ha("check"), "storage is full") })
		})
		l.shows("check", "storage is full", "exit 2")
		l.shows("resource move full host1", "paused after a fault")
		l.do("resource clear full")
		l.survives("full", func() { l.sh("host2", "rm /srv/small/ballast; virsh resume full") })
		l.await("the problem ends", func() bool { return !strings.Contains(l.ha("check"), "is paused") })
	})
	const crashKernelLoaded, panicked, expireWatchdog = "o /b 0x505 2", "o /b 0x505 1", "o /b 0x443 15"
	for _, c := range [][2]string{{"kdump", crashKernelLoaded}, {"nmi", expireWatchdog}, {"pause", expireWatchdog}} {
		guest, fault := c[0], c[1]
		l.run("it is not powered off: "+guest, func(l vmLab) {
			defer l.ha("resource stop " + guest)
			l.survives(guest, func() {
				l.monitor("host2", guest, fault)
				l.await("the cluster notices it", func() bool {
					check := l.ha("check")
					return l.hasFailed(guest) || strings.Contains(check, guest+" on host2 has not rebooted") || strings.Contains(check, guest+" is paused on host2 by")
				})
			})
			if guest == "pause" {
				l.survives(guest, func() {
					l.sh("host2", "systemctl stop libvirtd.service libvirtd.socket libvirtd-ro.socket libvirtd-admin.socket")
				})
				l.shows("check", "cannot migrate", "pause is paused on host2 by")
				l.sh("host2", "systemctl start libvirtd")
				l.await("libvirt is back", func() bool { return !strings.Contains(l.ha("check"), "cannot migrate") })
				return
			}
			l.sh("host2", "virsh reset "+guest)
			l.await("the reboot ends the problem", func() bool { return !strings.Contains(l.ha("check"), "has not rebooted") })
		})
	}
	l.run("its core dump is completed", func(l vmLab) {
		defer l.ha("resource stop core")
		l.monitor("host2", "core", panicked)
		l.await("it counts as failed", func() bool { return l.hasFailed("core") })
		l.ha("wait")
		l.sh("host2", "find /var/lib/libvirt/qemu/dump -size +32M | grep core")
	})
	l.run("the writes after a snapshot outlast a restart and a failover", func(l vmLab) {
		qemuIO := func(host, command string) {
			l.monitor(host, "backup", `qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "`+command+`"`)
		}
		wantByte := func(host, want string) {
			l.t.Helper()
			qemuIO(host, "read -v 4096 1")
			if got := l.sh(host, "grep ^00001000: /var/log/libvirt/qemu/backup.log | tail -1"); !strings.Contains(got, "  "+want) {
				l.t.Fatalf("the guest reads %q, want %s", got, want)
			}
		}
		snapshotAndWrite := func(name, value string) {
			l.sh("host2", "virsh snapshot-create-as backup "+name+" --disk-only --no-metadata")
			qemuIO("host2", "write -P 0x"+value+" 4096 512")
			qemuIO("host2", "flush")
		}
		l.do("resource move backup host2")
		snapshotAndWrite("first", "11")
		l.do("resource restart backup")
		wantByte("host2", "11")

		l.sh("host2", "virsh blockcommit backup vda --active --pivot; rm /srv/shared/base.first")
		l.await("the warning ends", func() bool { return !strings.Contains(l.ha("check"), "has moved") })
		snapshotAndWrite("second", "22")
		l.shows("check", "has moved to /srv/shared/base.second")
		l.must(l.Crash("host2"))
		l.await("it runs on host1", func() bool { return strings.Contains(l.sh("host1", "virsh list --state-running --name"), "backup") })
		wantByte("host1", "22")

		l.shows("resource forget-disks --yes backup", "stop it first")
		l.do("resource stop backup", "resource forget-disks --yes backup", "resource start backup")
		wantByte("host1", "11")
	})
}

func TestVMKeepsASnapshotWithoutQuorum(t *testing.T) {
	tier.Release(t)
	l := upWithLibvirt(t, 3)
	v := l.newVM("mail")
	l.sh("host1", "sed -i 's,<shareable/>,,' "+v.XML) // libvirt takes no snapshot of such a disk
	l.configure("", v.Resource(`shutdown_timeout = "0s"`))
	l.do("wait", "resource move mail host2")
	l.must(l.Pause("host1"))
	l.must(l.Pause("host3"))
	l.sh("host2", "virsh snapshot-create-as mail late --disk-only --no-metadata")
	l.awaitForgotten("mail")
	l.sh("host2", "grep mail.late /run/ha/vm-disks/mail.json")
	l.must(l.Resume("host1"))
	l.must(l.Resume("host3"))
	l.shows("check", "has moved to /srv/shared/mail.late")
	l.do("wait", "resource stop mail", "resource ban mail host2", "resource ban mail host3", "resource start mail")
	l.sh("host1", "virsh domblklist mail | grep mail.late")
}

// do runs commands of ha that must succeed, and waits for the outcome of each.
func (l vmLab) do(commands ...string) {
	l.t.Helper()
	for _, command := range commands {
		l.sh("host1", "ha "+command)
		l.ha("wait")
	}
}

func (l vmLab) monitor(host, guest, command string) {
	l.t.Helper()
	l.sh(host, "virsh qemu-monitor-command "+guest+" --hmp '"+command+"'")
}

func (l vmLab) hasFailed(guest string) bool {
	return strings.Contains(l.ha("check"), "of "+guest+" failed on")
}

// awaitForgotten waits until libvirt on host2 has cleaned up after a guest.
func (l vmLab) awaitForgotten(guest string) {
	l.t.Helper()
	l.await("libvirt forgets "+guest, func() bool { return !strings.Contains(l.sh("host2", "virsh list --all --name"), guest) })
}

// survives checks that a guest on host2 keeps its process through a fault and the next probe.
func (l vmLab) survives(guest string, fault func()) {
	l.t.Helper()
	process := qemuOf(&lab.VM{Name: guest}) + " || true"
	before := l.sh("host2", process)
	if fault(); l.hasFailed(guest) {
		l.t.Fatalf("%s counts as failed", guest)
	}
	if l.do("resource probe " + guest); l.sh("host2", process) != before {
		l.t.Fatalf("%s was powered off", guest)
	}
}
