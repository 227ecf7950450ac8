package acceptance

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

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

	v.runCases(append([]volumeCase{
		{"grow", func(v volumeLab, primary, spare string) {
			v.must(v.lab.ResizeDataDisk(v.t.Context(), primary, 320<<20))
			v.must(v.lab.ResizeDataDisk(v.t.Context(), spare, 320<<20))
			v.on(spare, "ha volume grow data --wait 4m")
			v.on(primary, "test $(stat -f -c %b /var/lib/redis) -gt $((256 * 256))")
			v.on(spare, "ha volume grow data --wait 4m >/tmp/output && grep 'the size of the smaller disk' /tmp/output")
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
		{"rebuild under another path", func(v volumeLab, primary, spare string) {
			v.on(primary, "ha node standby --wait 4m "+spare)
			v.awaitCopy(spare, client.VolumeCopyStale)
			v.refuses(primary, "ha volume rebuild data --yes --disk /dev/missing "+spare, "there is no block device")
			v.on(spare, "ln -s "+lab.DataDisk+" /dev/renamed")
			v.on(primary, "ha volume rebuild data --yes --disk /dev/renamed "+spare)
			v.on(primary, "ha node online "+spare)
			v.awaitMirror()
			v.on(spare, "drbdsetup show ha-data | grep /dev/renamed")
		}},
	}, volumeRepairs...))
}

// volumeRepairs are the commands for a damaged disk.
var volumeRepairs = []volumeCase{
	{"repair a damaged block", func(v volumeLab, primary, spare string) {
		v.on(spare, "dd if=/dev/urandom of="+lab.DataDisk+" bs=4k seek=60000 count=1 oflag=direct status=none")
		report := v.on(spare, "ha volume verify data || test $? = 3")
		if !strings.Contains(report, "differ in 4 KiB") {
			v.t.Fatalf("the comparison reports: %s", report)
		}
		v.eventually(spare, "ha status | grep 'at risk.*the copies of data differ in 4 KiB'; ! ha check")
		v.on(primary, "systemctl reload ha")
		v.awaitMirror()
		v.eventually(primary, "ha status | grep 'the copies of data differ in 4 KiB'")
		v.on(spare, "test $(ha events | grep -c 'differ in 4 KiB; both versions of 4 KiB are saved') = 1")
		saved := "/var/lib/ha-saved-blocks/data/60000-*."
		for _, host := range []string{primary, spare} {
			v.on(host, "dd if="+lab.DataDisk+" bs=4k skip=60000 count=1 iflag=direct status=none | cmp - "+saved+host)
			v.on(host, "cmp "+saved+primary+" "+saved+spare+" | grep differ")
		}
		v.refuses(spare, "ha volume verify data --repair", "--yes")
		v.on(spare, "ha volume verify data --repair --yes --wait 4m")
		v.on(spare, "ha volume verify data")
		v.await("the difference is gone", func(s *client.Status, _ client.Volume) bool {
			return !slices.ContainsFunc(s.Problems, func(p client.Warning) bool { return p.Code == "volume-differs" })
		})
	}},
	{"a block that was written again no longer differs", func(v volumeLab, primary, spare string) {
		const write = "dd if=/dev/urandom of=/var/lib/redis/block bs=4k count=1 oflag=direct conv=notrunc,fsync status=none"
		number := v.on(primary, write+`; filefrag -b4096 -e /var/lib/redis/block | awk '$1 == "0:" { print $4 + 0 }'`)
		v.on(spare, "dd if=/dev/zero of="+lab.DataDisk+" bs=4k seek="+number+" count=1 oflag=direct status=none")
		v.on(spare, "ha volume verify data | grep 'differ in 4 KiB'")
		v.on(primary, write)
		v.on(spare, "ha volume verify data")
		v.eventually(spare, "ha status | grep 'the copies of data have differed'")
		v.on(spare, "rm -r /var/lib/ha-saved-blocks/data")
		v.on(spare, "ha volume verify data --repair --yes") // It finds the copies equal.
		v.eventually(spare, "! ha status | grep 'the copies of data .*differ'")
		v.on(primary, "rm -r /var/lib/ha-saved-blocks/data")
	}},
	{"stop waiting for a disk that hangs", func(v volumeLab, primary, spare string) {
		speedUp := v.slowDownResync()
		v.on(primary, "ha node standby --wait 4m "+spare)
		v.awaitCopy(spare, client.VolumeCopyStale)
		v.on(spare, "wipefs --all "+lab.DataDisk+"; dd if=/dev/zero bs=4096 count=1 conv=fsync of="+lab.DataDisk)
		v.on(primary, "ha node online "+spare+" || test $? = 3")
		v.on(primary, "(ha volume rebuild data --yes "+spare+" || echo exit $?) >/tmp/rebuild 2>&1 &")
		v.awaitCopy(spare, client.VolumeCopySynchronising)
		v.must(v.lab.HangDataDisk(v.t.Context(), spare))
		v.eventually(primary, "grep 'wait for volume data: .*its disk does not respond' /tmp/rebuild; grep 'exit 1' /tmp/rebuild")
		v.must(v.lab.RepairDataDisk(v.t.Context(), spare))
		speedUp()
	}},
}

// TestVolumeOnANewHost replaces the spare's host, and finally creates another volume of the same name.
func TestVolumeOnANewHost(t *testing.T) {
	tier.Release(t)
	v := newVolumeLab(t, lab.Spec{Nodes: 3}, volumeConfig)
	v.on("host3", redisSettings)
	v.create()
	v.awaitMirror()

	const replace = "ha volume rebuild data host3 --yes --wait 4m --disk " + lab.DataDisk
	v.refuses("host1", replace, "may still be running on host2")
	v.on("host1", "ha node standby --wait 4m host2")
	v.on("host3", blockESP)
	v.refuses("host1", replace, "ESP (IP protocol 50) does not pass from host1 to host3")
	v.expect("host3", "wipefs "+lab.DataDisk, "")
	v.on("host3", admitESP)
	v.on("host1", replace)
	v.on("host1", "ha resource move --wait 4m cache host3")
	v.awaitPrimary("host3")
	v.awaitWrites()
	v.on("host1", "ha node online host2")

	moved := strings.Replace(volumeConfig, "host2", "host3", 1)
	if err := v.lab.Apply(t.Context(), v.lab.BaseConfig("patient")+strings.ReplaceAll(moved, `"data`, `"other`)); err == nil || !strings.Contains(err.Error(), "cannot be renamed") {
		t.Fatalf("a rename ends with: %v", err)
	}
	v.refuses("host1", "ha volume forget data --yes", "still configured")
	v.apply("")
	v.on("host1", "ha wait; ha volume forget data --yes")
	v.apply(moved)
	for _, host := range []string{"host1", "host3"} {
		erase := "wipefs --all " + lab.DataDisk + " && dd if=/dev/zero of=" + lab.DataDisk + " bs=4096 count=1 conv=fsync"
		v.refuses("host1", "ha volume create data --yes", erase)
		v.on(host, erase)
	}
	v.on("host1", "ha volume create data --yes --wait 4m")
	v.on(lab.Client, ": >/tmp/acknowledged")
	v.awaitWrites()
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
