package mirror

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/blockstat"
	"linuxha/internal/testbed/tier"
)

func TestWhenADiskHasHung(t *testing.T) {
	type counters = blockstat.Counters
	for _, tt := range []struct {
		name       string
		at         func(second uint64) counters
		probeHangs bool
		want       bool
	}{
		{"it is idle", func(s uint64) counters { return counters{Reads: s, Written: 7} }, false, false},
		{"it only reads", func(s uint64) counters { return counters{Reads: s, Written: 7, PendingWrites: 1} }, false, true},
		{"it accepts nothing", func(uint64) counters { return counters{Written: 7} }, true, true},
		{"it has no counters, and does not read", func(uint64) counters { return counters{} }, true, true},
		{"it is saturated", func(s uint64) counters { return counters{Reads: s, Written: s, PendingWrites: 64} }, false, false},
		{"it is saturated, and starves the probe", func(s uint64) counters { return counters{Written: s, PendingWrites: 64} }, true, false},
		{"it completes a write every 18 s", func(s uint64) counters { return counters{Reads: s, Written: s / 18, PendingWrites: 9} }, false, false},
		{"its first write in a while is pending", func(s uint64) counters { return counters{Reads: s, PendingWrites: s / 30} }, false, false},
		{"its counters are turned off", func(uint64) counters { return counters{Reads: 5, Written: 7, PendingWrites: 3} }, false, false},
	} {
		var a diskActivity
		began := time.Now()
		if tt.probeHangs {
			a.probedSince = began
		}
		hasHung := false
		for second := uint64(0); second <= 40; second += 2 {
			now := began.Add(time.Duration(second) * time.Second)
			a.note(now, tt.at(second))
			if hasHung = hasHung || a.stalledFor(now) >= hangTime; hasHung && second < 20 {
				t.Fatalf("%s: it has hung after %d s", tt.name, second)
			}
		}
		if hasHung != tt.want {
			t.Errorf("%s: got %v", tt.name, hasHung)
		}
	}
}

const twoDevices = `version: 8.4.11 (api:1/proto:86-101)

100: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
    ns:20560 nr:0 dw:392688 dr:839694 al:14 bm:0 lo:7 pe:0 ua:0 ap:7 ep:1 wo:f oos:0
101: cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate C r-----
    ns:0 nr:20560 dw:20560 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
`

func TestLocalRequests(t *testing.T) {
	for minor, want := range map[string]bool{"100": true, "101": false, "0": false, "": false} {
		if got := hasLocalRequests(twoDevices, minor); got != want {
			t.Errorf("minor %q: got %v", minor, got)
		}
	}
}

func TestWritesThatOnlyDRBDCounts(t *testing.T) {
	primary := volume.Status{Primary: true}
	for _, tt := range []struct {
		name          string
		status        kernelStatus
		pendingWrites uint64 // on DRBD's device
		want          bool
	}{
		{"a primary writes", kernelStatus{Status: primary, minor: "100"}, 1, true},
		{"a primary reads", kernelStatus{Status: primary, minor: "100"}, 0, false},
		{"a primary waits only for its peer", kernelStatus{Status: primary, minor: "101"}, 1, false},
		{"a secondary writes", kernelStatus{minor: "100", replication: "Established"}, 0, true},
		{"a secondary receives a resync", kernelStatus{minor: "100", replication: "SyncTarget"}, 0, true},
		{"a secondary reads for a resync", kernelStatus{minor: "100", replication: "SyncSource"}, 0, false},
		{"a secondary reads for a comparison", kernelStatus{minor: "100", replication: "VerifyT"}, 0, false},
		{"a secondary is idle", kernelStatus{minor: "101", replication: "Established"}, 0, false},
	} {
		if got := hasLocalWrites(tt.status, twoDevices, blockstat.Counters{PendingWrites: tt.pendingWrites}); got != tt.want {
			t.Errorf("%s: got %v", tt.name, got)
		}
	}
}

func TestOnlyAnIdleDiskBesideASlowOneGetsAWrite(t *testing.T) {
	for _, tt := range []struct {
		peerIsSlow    bool
		pendingWrites uint64
		want          byte
	}{{false, 0, probeRead}, {true, 0, probeWrite}, {true, 1, probeRead}} {
		a := diskActivity{counters: blockstat.Counters{PendingWrites: tt.pendingWrites}}
		if got := a.beginProbe(time.Now(), tt.peerIsSlow); got != tt.want {
			t.Errorf("%+v: got %c", tt, got)
		}
	}
}

func TestOnlyARecentWriteProvesADisk(t *testing.T) {
	var a diskActivity
	now := time.Now()
	expect := func(what string, want bool) {
		t.Helper()
		if got := a.isProven(now); got != want {
			t.Errorf("%s: got %v", what, got)
		}
	}
	a.beginProbe(now, true)
	a.note(now, blockstat.Counters{Written: 1})
	expect("it has written at some time", false)
	a.beginProbe(now, false)
	a.endProbe(now, true)
	expect("the peer's disk is not slow", false)
	now = now.Add(hangTime)
	a.beginProbe(now, true)
	a.endProbe(now, false)
	expect("the probe could not write", false)
	a.endProbe(now, true)
	expect("the probe has written", true)
	now = now.Add(proofTime)
	expect("that was long ago", false)
	a.note(now, blockstat.Counters{Written: 2})
	expect("DRBD has written", true)
}

func TestAProbeWritesToADiskWithLargeSectors(t *testing.T) {
	tier.CI(t)
	if os.Getuid() != 0 {
		t.Skip("loop devices need root")
	}
	must := func(args ...string) string {
		t.Helper()
		output, err := run(context.Background(), nil, args...)
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(output)
	}
	image := filepath.Join(t.TempDir(), "disk")
	must("truncate", "--size=160M", image)
	disk := must("losetup", "--find", "--show", "--sector-size=4096", image)
	defer must("losetup", "--detach", disk)

	must("mkfs.ext4", "-q", "-b", "4096", disk)
	content := must("cksum", image)
	sectorsWritten := func() string { return must("awk", "{ print $7 }", "/sys/block/"+filepath.Base(disk)+"/stat") }
	before := sectorsWritten()
	if err := probeDisk(disk, probeWrite); err != nil {
		t.Fatal(err)
	}
	if after := sectorsWritten(); after == before || must("cksum", image) != content {
		t.Errorf("the probe must write, and change nothing; the sectors written were %s, and are %s", before, after)
	}

	must("mkfs.ext4", "-qF", "-b", "4096", disk, "100M")
	if probeDisk(disk, probeWrite) == nil {
		t.Error("a probe counts as a write, although the file system has no unused block")
	}
}

func TestTheUnusedBlockIsTheLastOfTheReserve(t *testing.T) {
	tier.CI(t)
	reserve := regexp.MustCompile(`(?s)Group 1:.*?Reserved GDT blocks at \d+-(\d+)`)
	for size, features := range map[string]string{"160M": "64bit", "17G": "64bit", "33G": "^64bit"} {
		image := filepath.Join(t.TempDir(), "disk")
		script := "mkfs.ext4 -q -b 4096 -E lazy_journal_init -O $1 $0 $2 && dumpe2fs $0"
		layout, err := run(t.Context(), nil, "sh", "-c", script, image, features, size)
		if err != nil {
			t.Fatal(err)
		}
		first, err := run(t.Context(), nil, "head", "--bytes=4096", image)
		if err != nil {
			t.Fatal(err)
		}
		number, exists := unusedBlock([]byte(first))
		if want := reserve.FindStringSubmatch(layout)[1]; !exists || fmt.Sprint(number) != want {
			t.Errorf("%s: got %d (%v), want %s", size, number, exists, want)
		}
	}
}

func TestAProbeChangesNoByte(t *testing.T) {
	const magicOffset = 1080
	firstBlock := func(sector, magic string) []byte {
		block := bytes.Repeat([]byte{'x'}, blockSize)
		copy(block, make([]byte, sectorSize))
		copy(block, sector)
		copy(block[magicOffset:], magic)
		return block
	}
	for _, tt := range []struct {
		name       string
		content    []byte
		isWritable bool
	}{
		{"ext4", firstBlock("", "\x53\xef"), true},
		{"ext4 with a boot loader", firstBlock("boot", "\x53\xef"), false},
		{"another format", firstBlock("", ""), false},
	} {
		if got := hasUnusedSector(tt.content); got != tt.isWritable {
			t.Errorf("%s has an unused sector: %v", tt.name, got)
		}
		path := filepath.Join(t.TempDir(), "disk")
		if err := os.WriteFile(path, tt.content, 0o600); err != nil {
			t.Fatal(err)
		}
		// Some file systems refuse direct I/O of one sector, as a disk with larger sectors does.
		t.Logf("%s: %v", tt.name, probeDisk(path, probeWrite))
		if after, err := os.ReadFile(path); err != nil || !bytes.Equal(after, tt.content) {
			t.Errorf("%s has changed (%v)", tt.name, err)
		}
	}
}
