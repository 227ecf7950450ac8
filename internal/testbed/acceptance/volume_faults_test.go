package acceptance

import (
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// volumeCase begins with a whole mirror, and leaves the cluster able to restore one.
type volumeCase struct {
	name string
	run  func(v volumeLab, primary, spare string)
}

// runCases shares one lab, because its creation takes longer than most cases.
func (v volumeLab) runCases(cases []volumeCase) {
	for _, c := range cases {
		passed := v.t.Run(c.name, func(t *testing.T) {
			v := volumeLab{t, v.lab}
			primary, spare := v.awaitMirror()
			c.run(v, primary, spare)
			v.awaitMirror()
			v.awaitWrites()
		})
		if !passed {
			return
		}
	}
	v.compareCopies()
}

func (v volumeLab) cutReplication(host string) {
	v.must(v.lab.Cut(lab.Cut{Host: host, Link: 2, Direction: lab.Both}))
}

// strandStaleCopy leaves only the spare running, with a copy that lacks a file.
func (v volumeLab) strandStaleCopy(primary, spare string) {
	v.cutReplication(spare)
	v.awaitCopy(spare, client.VolumeCopyStale)
	v.on(primary, "touch /var/lib/redis/newest; sync -f /var/lib/redis")
	// The fencing boots the primary again, and it is to stay away.
	v.must(v.lab.Cut(lab.Cut{Host: primary, Direction: lab.Both}))
	v.must(v.lab.Crash(primary))
	v.await("there is no primary", func(_ *client.Status, x client.Volume) bool { return x.Primary == "" })
}

func TestVolumeFaults(t *testing.T) {
	tier.Release(t)
	v := newBlankVolume(t)
	v.create()
	v.runCases([]volumeCase{
		{"the spare loses power", func(v volumeLab, _, spare string) {
			v.must(v.lab.Crash(spare))
			v.awaitCopy(spare, client.VolumeCopyStale)
			v.awaitWrites()
			v.must(v.lab.Start(spare))
		}},
		{"the link breaks after the daemon's restart and the loss of its files", func(v volumeLab, primary, spare string) {
			v.on(primary, "rm -r /run/ha/volumes; systemctl reload ha")
			v.awaitMirror()
			v.cutReplication(spare)
			v.awaitCopy(spare, client.VolumeCopyStale)
			v.awaitWrites()
			v.awaitPrimary(primary)
			v.must(v.lab.Heal(""))
		}},
		{"the primary fails beside a stale copy", func(v volumeLab, primary, spare string) {
			v.strandStaleCopy(primary, spare)
			labtest.Holds(v.t, 10*time.Second, "the stale copy is not promoted", func() bool {
				return !strings.Contains(v.on(spare, "cat /proc/drbd"), "ro:Primary")
			})
			v.must(v.lab.Heal(""))
			v.must(v.lab.Start(primary))
			v.awaitPrimary(primary)
			v.on(primary, "rm /var/lib/redis/newest")
		}},
		{"both hosts lose power", func(v volumeLab, primary, spare string) {
			v.must(v.lab.Crash(primary))
			v.must(v.lab.Crash(spare))
			v.must(v.lab.Start(spare))
			v.must(v.lab.Start(primary))
			v.awaitWrites()
		}},
		{"the primary's disk fails", func(v volumeLab, primary, spare string) {
			v.must(v.lab.FailDataDisk(v.t.Context(), primary))
			v.awaitPrimary(spare)
			v.awaitWrites()
			v.must(v.lab.RepairDataDisk(v.t.Context(), primary))
			v.on(spare, "ha resource cleanup data")
		}},
		{"the spare's disk hangs", func(v volumeLab, primary, spare string) {
			v.must(v.lab.HangDataDisk(v.t.Context(), spare))
			v.awaitCopy(spare, client.VolumeCopyStale)
			v.awaitWrites()
			v.must(v.lab.RepairDataDisk(v.t.Context(), spare))
		}},
	})
}

func TestVolumeLeavesAHungDisk(t *testing.T) {
	tier.Release(t)
	v := newBlankVolume(t)
	v.create()
	v.runCases([]volumeCase{{"the primary's disk hangs", func(v volumeLab, primary, spare string) {
		v.must(v.lab.HangDataDisk(v.t.Context(), primary))
		v.awaitPrimary(spare)
		v.awaitWrites()
		v.must(v.lab.Start(primary))
	}}})
}

func TestVolumeCommands(t *testing.T) {
	tier.Release(t)
	v := newBlankVolume(t)

	holder := v.on("host2", "sleep 1000 <"+lab.DataDisk+" >/dev/null 2>&1 & echo $!")
	v.refuses("host1", "ha volume create data --yes", "is in use by")
	v.on("host2", "kill "+holder)

	// The first creation fails after both disks have got their metadata, and the second one continues.
	v.on("host1", "ln -s /bin/false /usr/local/sbin/mkfs.ext4")
	v.refuses("host1", "ha volume create data --yes", "mkfs.ext4")
	v.on("host1", "rm /usr/local/sbin/mkfs.ext4")
	v.must(v.lab.ResizeDataDisk(t.Context(), "host1", 300<<20))
	v.create()
	v.refuses("host1", "ha volume create data --yes", "was created already")

	v.runCases([]volumeCase{
		{"grow", func(v volumeLab, primary, spare string) {
			v.must(v.lab.ResizeDataDisk(v.t.Context(), primary, 320<<20))
			v.must(v.lab.ResizeDataDisk(v.t.Context(), spare, 320<<20))
			v.on(spare, "ha volume grow data --wait 4m")
			v.on(primary, "test $(stat -f -c %b /var/lib/redis) -gt $((256 * 256))")
			v.on(spare, "ha volume grow data --wait 4m >/tmp/output && grep 'has not grown' /tmp/output")
		}},
		{"enlarge a stopped disk", func(v volumeLab, primary, spare string) {
			v.on(primary, "ha node standby --wait 4m "+spare)
			v.awaitCopy(spare, client.VolumeCopyStale)
			v.must(v.lab.ResizeDataDisk(v.t.Context(), spare, 330<<20))
			v.on(primary, "ha node online "+spare)
		}},
		{"rebuild a replaced disk", func(v volumeLab, primary, spare string) {
			v.refuses(spare, "ha volume rebuild data --yes "+primary, "is its primary")
			v.on(primary, "ha node standby --wait 4m "+spare)
			v.awaitCopy(spare, client.VolumeCopyStale)
			v.on(spare, "wipefs --all "+lab.DataDisk+"; mkswap "+lab.DataDisk)
			v.on(primary, "ha node online "+spare)
			v.refuses(primary, "ha volume rebuild data --yes "+spare, "is not blank (it has swap)")
			v.on(spare, "dd if=/dev/zero bs=4096 count=1 conv=fsync of="+lab.DataDisk)
			v.on(primary, "ha volume rebuild data --yes --wait 4m "+spare)
		}},
		{"rebuild a current copy only in standby", func(v volumeLab, primary, spare string) {
			v.refuses(primary, "ha volume rebuild data --yes "+spare, "its copy is current")
			v.on(primary, "ha node standby --wait 4m "+spare)
			v.awaitCopy(spare, client.VolumeCopyStale)
			v.on(primary, "ha volume rebuild data --yes --wait 1m "+spare+" | grep 'ha node online'")
			v.on(primary, "ha node online "+spare)
		}},
		{"do not grow without a mount", func(v volumeLab, primary, spare string) {
			v.on(primary, "ha resource stop data-mounts")
			v.refuses(primary, "ha volume grow data", "is not mounted")
			v.on(primary, "ha resource start data-mounts")
		}},
		{"accept a loss", func(v volumeLab, primary, spare string) {
			v.strandStaleCopy(primary, spare)
			v.on(spare, "ha status | grep 'ha volume promote data "+spare+" --accept-loss'")
			v.on(lab.Client, ": >/tmp/acknowledged")
			v.on(spare, "ha volume promote data --accept-loss --yes --wait 4m "+spare)
			v.awaitPrimary(spare)
			v.on(spare, "test ! -e /var/lib/redis/newest")

			v.must(v.lab.Heal(""))
			v.must(v.lab.Start(primary))
			v.await("all nodes are online", func(s *client.Status, _ client.Volume) bool { return v.lab.AllOnline(s) })
			v.awaitCopy(primary, client.VolumeCopySetAside)
			v.on(primary, "mount -t ext4 -o ro,noload "+lab.DataDisk+" /mnt; umount /mnt")
			v.on(spare, "ha volume rebuild data --yes --wait 4m "+primary)
		}},
	})
}

func TestVolumeVerify(t *testing.T) {
	tier.Release(t)
	v := newBlankVolume(t)
	v.create()
	v.runCases([]volumeCase{{"a block of the spare is damaged", func(v volumeLab, primary, spare string) {
		v.on(spare, "dd if=/dev/urandom of="+lab.DataDisk+" bs=4k seek=60000 count=1 oflag=direct status=none")
		report := v.on(spare, "ha volume verify data || test $? = 3")
		if !strings.Contains(report, "differ in 4 KiB") {
			v.t.Fatalf("the comparison reports: %s", report)
		}
		v.on(spare, "ha volume verify data --repair --yes --wait 4m")
		v.on(spare, "ha volume verify data")
	}}})
}

// It follows "Existing data" in the manual.
func TestVolumeWithExistingData(t *testing.T) {
	tier.Release(t)
	v := newBlankVolume(t)
	v.on("host1", "echo old >/var/lib/redis/file")
	v.refuses("host2", "ha volume create data --yes", "/var/lib/redis has files")

	const bare = `volume "data" {
  disks = { host1 = "/dev/mapper/data", host2 = "/dev/mapper/data" }
  link  = 2
}`
	v.must(v.lab.Apply(t.Context(), v.lab.BaseConfig("patient")+bare))
	v.on("host1", `ha volume create data --yes --wait 4m
		ha wait data-mounts started --on host1
		mkdir -p -m 700 /var/lib/ha-volumes/data/var
		cp -a --parents /var/lib/redis /var/lib/ha-volumes/data
		sync`)
	// The new rate is applied without a restart of the mirror.
	config := strings.Replace(volumeConfig, "link ", "resync_rate = \"50MB\"\n  link ", 1)
	v.must(v.lab.Apply(t.Context(), v.lab.BaseConfig("patient")+config))
	v.awaitMirror()
	v.on("host1", `ha wait
		drbdsetup show ha-data | grep 'c-max-rate.*51200k'
		test $(journalctl -u ha | grep -c action=attach) = 1
		ha resource move --wait 4m cache host2`)
	v.on("host2", "grep old /var/lib/redis/file")

	// The removal of the block takes DRBD down, and keeps the data and the record.
	v.awaitMirror()
	v.must(v.lab.Apply(t.Context(), v.lab.BaseConfig("patient")))
	v.on("host2", `ha wait; test -z "$(grep cs: /proc/drbd)"`)
	v.must(v.lab.Apply(t.Context(), v.lab.BaseConfig("patient")+config))
	primary, _ := v.awaitMirror()
	v.on(primary, "grep old /var/lib/redis/file")
}
