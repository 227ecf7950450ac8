package acceptance

import (
	"fmt"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab/labtest"
)

// This file has the steps of the cases in which a disk or the replication is slow.

// These are the times in which the manual says that a hung disk is noticed. The steps assume the primary's.
const (
	hungDisk      = 20 * time.Second
	hungSpareDisk = 10 * time.Second
)

func (v volumeLab) hangDisk(host string) {
	v.step.Detection = hungDisk
	v.must(v.lab.HangDataDisk(v.t.Context(), host))
}

func (v volumeLab) hangWrites(host string) {
	v.step.Detection = hungDisk
	v.must(v.lab.DelayDataDisk(v.t.Context(), host, 0, time.Hour))
}

func (v volumeLab) hangWritesWithoutCache(host string) {
	v.step.Detection = hungDisk
	v.must(v.lab.HangUncachedDataDisk(v.t.Context(), host))
}

// withoutReboot fails if a host is fenced before the function that it returns is called.
func (v volumeLab) withoutReboot(host string) (check func()) {
	boot := v.on(host, readBoot)
	return func() {
		v.t.Helper()
		if v.on(host, readBoot) != boot {
			v.t.Fatal(host + " was fenced")
		}
	}
}

func (v volumeLab) outlastHungDisks(primary, spare string, hang func()) {
	checkBoot := v.withoutReboot(primary)
	hang()
	v.await("both disks have a problem", func(_ *client.Status, x client.Volume) bool {
		return x.Copies[0].Problem != "" && x.Copies[1].Problem != ""
	})
	v.staysSecondary(spare)
	v.must(v.lab.RepairDataDisk(v.t.Context(), primary))
	v.must(v.lab.RepairDataDisk(v.t.Context(), spare))
	v.awaitWrites()
	checkBoot()
}

func outlastHungWrites(hang func(v volumeLab, host string)) volumeStep {
	return func(v volumeLab, primary, spare string) {
		v.outlastHungDisks(primary, spare, func() {
			hang(v, primary)
			// The spare gets no further write, because the file system waits for its journal.
			v.eventually(primary, "awk '$2 == 0 { exit 1 }' /sys/block/drbd100/inflight; ! timeout 2 redis-cli ping")
			hang(v, spare)
		})
	}
}

// saturatePrimary keeps writes pending at all times, and lets each read wait for longer than a hang takes.
func saturatePrimary(v volumeLab, primary, _ string) {
	const write = "dd if=/dev/zero of=/var/lib/redis/load bs=64k count=64 oflag=direct conv=notrunc status=none"
	v.on(primary, write+"; for n in 1 2 3 4; do systemd-run -q -u load$n sh -c 'while :; do "+write+"; done'; done")
	v.must(v.lab.DelayDataDisk(v.t.Context(), primary, 40*time.Second, 100*time.Millisecond))
	labtest.Holds(v.t, 35*time.Second, "the disk does not count as hung", func() bool {
		time.Sleep(time.Second)
		x := v.await("there is a status", func(*client.Status, client.Volume) bool { return true })
		return x.Primary == primary && x.Copies[0].Fault == "" && x.Copies[1].Fault == ""
	})
	v.must(v.lab.RepairDataDisk(v.t.Context(), primary))
	v.on(primary, "systemctl stop load1 load2 load3 load4; rm /var/lib/redis/load")
}

// resyncOverSlowLink has a link that carries less than the least rate of a resync.
func resyncOverSlowLink(v volumeLab, primary, spare string) {
	v.on(primary, "ha node standby --wait 4m "+spare)
	v.writeBulk(primary)
	v.on(primary, "modprobe sch_tbf; tc qdisc add dev link2 root tbf rate 24mbit burst 32k latency 1s")
	v.on(primary, "ha node online "+spare)
	v.awaitMirror()
	v.on(primary, "tc qdisc del dev link2 root; journalctl -u ha | grep 'a resync now yields'")
	for _, host := range []string{primary, spare} {
		v.eventually(host, "drbdsetup show ha-data | grep 'c-max-rate.*1048576k'")
	}
}

// fillCache leaves a file in the page cache that takes some seconds to replicate. The function that it
// returns checks that file on the next primary.
func (v volumeLab) fillCache(primary string, seconds int) (check func(host string)) {
	v.on(primary, fmt.Sprintf(`sync; sysctl -qw vm.dirty_ratio=80 vm.dirty_background_ratio=70 vm.dirty_expire_centisecs=30000
		modprobe sch_tbf; tc qdisc add dev link2 root tbf rate 8mbit burst 32k latency 100ms
		dd if=/dev/zero of=/var/lib/redis/upload bs=1M count=%d status=none`, seconds))
	checkBoot := v.withoutReboot(primary)
	return func(host string) {
		checkBoot()
		v.on(primary, "tc qdisc del dev link2 root; sysctl -qw vm.dirty_ratio=20 vm.dirty_background_ratio=10 vm.dirty_expire_centisecs=3000")
		v.on(host, fmt.Sprintf("test $(stat -c %%s /var/lib/redis/upload) = %d; rm /var/lib/redis/upload", seconds<<20))
	}
}

func syncBeforeSwitchover(v volumeLab, primary, spare string) {
	checkFile := v.fillCache(primary, 15)
	v.on(primary, `ha resource move --wait 0 cache `+spare+`
		timeout 100 sh -c 'while ip -o address | grep -q 10.77.1.100/; do sleep 0.2; done'
		awk '/^(Dirty|Writeback):/ { kib += $2 } END { print kib, "KiB are left" >"/dev/stderr"; exit kib > 8000 }' /proc/meminfo`)
	v.awaitFailover(spare)
	checkFile(spare)
	v.on(primary, "ha resource clear cache")
}

// outlastUnmountTimeout stops the service first, so that the unmount has all the writing to do.
func outlastUnmountTimeout(v volumeLab, primary, spare string) {
	v.apply(checkedVolumeConfig + `defaults { operation = { timeout = "20s" } }`)
	v.on(primary, "ha resource stop cache; ha wait cache stopped")
	checkFile := v.fillCache(primary, 40)
	v.on(primary, "ha resource move --wait 4m data-mounts "+spare)
	checkFile(spare)
	v.apply(checkedVolumeConfig)
	v.on(primary, "ha resource clear data-mounts; ha resource start cache")
}
