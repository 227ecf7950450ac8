package vms

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const applicationAddress = "10.77.1.102"

var redis = store{
	client: "env REDISCLI_AUTH=APP-PASSWORD redis-cli -h " + applicationAddress,
	write:  `eval \"redis.call('sadd', 'numbers', $n) return $n\" 0`,
	read:   "smembers numbers",
}

const redisSettings = `cat >>/etc/redis/redis.conf <<END
bind 0.0.0.0
requirepass APP-PASSWORD
appendonly yes
appendfsync always
END
systemctl enable redis-server`

// slowSoftdog has a timeout that an emulated CPU can keep.
const slowSoftdog = `cluster "shop" {
  detection = "patient"
  watchdog  = { device = "softdog", timeout = "20s" }
}`

// protectApplication follows docs/recipes/application.md, with a watchdog in place of a fence device. The
// guests are never paused, so their administrator may load softdog and name its device by hand.
func (c *cluster) protectApplication() writer {
	c.t.Helper()
	c.apply(slowSoftdog)
	c.onGuests(redisSettings)
	c.run("vm1", `mkfs.ext4 -q /dev/vdb
mount /dev/vdb /mnt
cp -a /var/lib/redis/. /mnt
umount /mnt
mount /dev/vdb /var/lib/redis
systemctl start redis-server`)
	c.run("vm2", "udevadm trigger --settle /dev/vdb")
	flags := "--address " + applicationAddress + " --data /var/lib/redis"
	c.until("vm1", "(ha protect redis-server --dry-run "+flags+" 2>&1 || true) | grep 'softdog cannot guard a shared disk'")
	c.onGuests("echo softdog >/etc/modules-load.d/softdog.conf")
	c.apply(strings.Replace(slowSoftdog, `"softdog"`, `"/dev/watchdog"`, 1))
	c.awaitGreen()
	c.protect("redis-server", flags)
	return c.startWriter(redis)
}

// hang stops the holder's daemon, while its service keeps writing to the disk. It requires that
// softdog resets the holder before the spare's kernel reports anything about that file system.
func (w writer) hang(holder string) {
	w.t.Helper()
	spare := peerOf(holder)
	w.run(spare, "dmesg --console-level debug")
	spareMounts := func() bool { return strings.Contains(w.console(spare), "EXT4-fs (vdb)") }
	w.run(holder, "systemctl kill --kill-who main --signal STOP ha")
	w.awaitWrites()
	labtest.Eventually(w.t, *patience, spare+" mounts the disk", spareMounts)
	if w.power[holder].Err() == nil {
		w.t.Fatalf("%s has mounted the disk while %s still runs", spare, holder)
	}
	if !strings.Contains(w.console(holder), "softdog: Initiating system reboot") {
		w.t.Fatalf("%s was reset, but not by softdog", holder)
	}
	delete(w.power, holder)
}

func TestApplicationOnRealKernels(t *testing.T) {
	tier.Release(t)
	c := newCluster(t, setup{})
	w := c.protectApplication()

	holder := w.victim(applicationAddress)
	c.cutPower(holder)
	w.verify()
	c.powerOn(holder)

	// With a timeout beyond the lease, a cluster that did not wait for it would mount too early.
	c.awaitGreen()
	c.run(witness, "ha config set --yes cluster.watchdog.timeout=60s")
	holder = w.victim(applicationAddress)
	c.run(peerOf(holder), "systemctl start redis-server || true; test -z $(pidof redis-server)")
	w.hang(holder)
	w.verify()
	c.powerOn(holder)

	w.surviveBlackout()

	c.run(witness, "ha cluster stop --yes")
	for _, guest := range guests {
		c.until(guest, "test ! -e /sys/fs/ext4/vdb")
	}
	c.run(lab.Client, "dumpe2fs -h "+sharedDisk+" | grep -x 'Filesystem state: *clean'")
	c.run(lab.Client, "e2fsck -fn "+sharedDisk)
}
