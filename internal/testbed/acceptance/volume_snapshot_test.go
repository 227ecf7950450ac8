package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

// holdSnapshot returns a script that keeps a snapshot until endSnapshot, and then writes its exit code to /tmp/code.
func holdSnapshot(flags string) string {
	return `rm -f /tmp/held /tmp/end /tmp/code
		(code=0; ha volume snapshot data ` + flags + ` -- sh -c 'touch /tmp/held; (until test -e /tmp/end; do sleep 0.5; done) && true' || code=$?
		echo $code >/tmp/code) >/tmp/output 2>&1 &
		until test -e /tmp/held -o -e /tmp/code; do sleep 0.5; done; cat /tmp/output >&2; test -e /tmp/held`
}

const (
	endSnapshot = "touch /tmp/end; until test -s /tmp/code; do sleep 0.5; done"
	// noSnapshot succeeds if nothing is left of a snapshot.
	noSnapshot = `test -z "$(dmsetup table | grep snapshot; dmsetup info | grep SUSPENDED; losetup --list; ls /var/tmp | grep ha-snapshot)"`
)

// invalidatedBy fails a step after which the snapshot's command does not fail with a reason, or leaves something behind.
func invalidatedBy(flags, reason string, step volumeStep) volumeStep {
	return func(v volumeLab, primary, spare string) {
		v.on(spare, holdSnapshot(flags))
		step(v, primary, spare)
		v.eventually(spare, "test -s /tmp/code")
		if output := v.on(spare, "cat /tmp/code /tmp/output"); !strings.HasPrefix(output, "1\n") || !strings.Contains(output, reason) {
			v.t.Errorf("want a failure with %q, got %s", reason, output)
		}
		v.eventually(spare, noSnapshot)
	}
}

var snapshotCases = []volumeCase{
	{"an image stays as it was", withoutRestart(func(v volumeLab, primary, spare string) {
		v.on(primary, "echo before >/var/lib/redis/note; sync")
		v.on(spare, `(ha volume snapshot data -- sh -ec 'touch /tmp/taken; until test -e /tmp/written; do sleep 0.5; done
			grep before var/lib/redis/note; e2fsck -fn $HA_SNAPSHOT_DEVICE; exit 7' || echo $? >/tmp/result) >/tmp/output 2>&1 &`)
		v.eventually(spare, "test -e /tmp/taken -o -e /tmp/result")
		v.on(primary, "echo after | dd of=/var/lib/redis/note conv=notrunc,fsync; ha status | grep 'mirrored on'")
		v.refuses(spare, "ha volume snapshot data -- true", "already has a snapshot")
		v.on(spare, "touch /tmp/written; until test -s /tmp/result; do sleep 0.5; done; cat /tmp/output >&2; grep -x 7 /tmp/result")
		v.eventually(spare, noSnapshot)
	})},
	{"refusals", func(v volumeLab, primary, spare string) {
		v.refuses(primary, "ha volume snapshot data -- true", "run this on the spare, "+spare)
		v.on(primary, "ha volume snapshot data --if-spare -- false")
		v.refuses(spare, "ha volume snapshot data --size 100000 -- true", "MiB free")
		v.on(spare, "ln -s /var/lib/redis /srv/store")
		v.refuses(spare, "ha volume snapshot data --store /srv/store -- true", "may have to unmount /var/lib/redis")
		v.on(spare, "echo 'install dm-snapshot false' >/etc/modprobe.d/no.conf; modprobe --remove dm-snapshot")
		v.refuses(spare, "ha volume snapshot data -- true", "needs the kernel module dm-snapshot")
		v.on(spare, "rm /etc/modprobe.d/no.conf; "+noSnapshot)
	}},
	{"the store overflows", withoutRestart(invalidatedBy("--size 1", "overflowed", func(v volumeLab, primary, _ string) {
		v.on(primary, "dd if=/dev/urandom of=/var/lib/redis/bulk bs=256k count=8 oflag=direct status=none; rm /var/lib/redis/bulk")
		v.on(primary, "ha status | grep 'mirrored on'")
	}))},
	{"the spare's daemon is killed", withoutRestart(invalidatedBy("", "the daemon has restarted", func(v volumeLab, _, spare string) {
		v.on(spare, "systemctl kill --kill-whom=main --signal=KILL ha")
	}))},
	{"the volume grows", withoutRestart(invalidatedBy("", "being enlarged", func(v volumeLab, primary, spare string) {
		v.must(v.lab.ResizeDataDisk(v.t.Context(), primary, 272<<20))
		v.must(v.lab.ResizeDataDisk(v.t.Context(), spare, 272<<20))
		v.on(primary, "ha volume grow data --wait 4m | grep 'has grown'")
	}))},
	{"the primary loses power", invalidatedBy("", "the mirror of data has changed", func(v volumeLab, primary, spare string) {
		v.must(v.lab.Crash(primary))
		v.awaitFailover(spare)
		v.restore()
	})},
	{"the spare is stopped", withoutRestart(invalidatedBy("", "became invalid", func(v volumeLab, primary, spare string) {
		v.on(primary, "ha node standby --wait 4m "+spare)
		v.eventually(spare, "! dmsetup ls | grep ^ha-")
		v.refuses(spare, "ha volume snapshot data -- true", "is not current")
		v.on(primary, "ha node online "+spare)
	}))},
	{"the command is killed", func(v volumeLab, _, spare string) {
		v.on(spare, "! timeout --signal=KILL 10 ha volume snapshot data -- sleep 1000 >/dev/null 2>&1")
		v.eventually(spare, noSnapshot)
	}},
	{"free blocks are discarded", withoutRestart(func(v volumeLab, primary, spare string) {
		v.on(spare, holdSnapshot(""))
		v.on(primary, "fstrim --length 16M /var/lib/redis || test $? = 1") // The lab's disk may not support it.
		v.on(spare, endSnapshot+"; grep -x 0 /tmp/code")
	})},
}

func TestVolumeSnapshots(t *testing.T) {
	tier.Release(t)
	newServingVolume(t, lab.Spec{Nodes: 3, Witness: true}).runCases(snapshotCases)
}

// newQuickStartVolume returns a lab in which host1 serves MariaDB as in the quick start.
func newQuickStartVolume(t *testing.T) volumeLab {
	Need(t, "mariadb-server")
	v := newBareHosts(t, lab.Spec{Nodes: 3, Links: 1}, "/var/lib/mysql")
	FollowQuickStart(t, v.lab, applicationQuickStart, "1. Packages and ports", "2. The database", "3. The cluster", "4. Protect it")
	return v
}

func TestVolumeBackupRecipe(t *testing.T) {
	tier.Release(t)
	Need(t, "restic")
	newQuickStartVolume(t).followBackupRecipe()
}

func (v volumeLab) followBackupRecipe() {
	const page, countOrders = "recipes/volume-backup.md", "mariadb --skip-column-names -e 'select count(*) from shop.orders'"
	for _, host := range []string{"host1", "host2"} {
		v.on(host, "ln -s "+lab.SharedDisk+" /mnt/backup")
	}
	v.on("host1", "mariadb -e 'insert into shop.orders values (-1), (-2)'; sync")
	orders := v.on("host1", countOrders)
	FollowQuickStart(v.t, v.lab, page, "The repository", "A nightly backup", "Checking the file system")

	v.on("host1", "rm /var/lib/mysql/shop/db.opt")
	FollowQuickStart(v.t, v.lab, page, "Restoring a file")
	v.on("host1", "test -s /var/lib/mysql/shop/db.opt; mariadb -e 'drop table shop.orders'")
	FollowQuickStart(v.t, v.lab, page, "Restoring the whole volume")
	v.expect("host1", countOrders, orders)
}
