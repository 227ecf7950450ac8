package mirror

import (
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster/volume"
)

func events(connection, replication string) string {
	return `exists resource name:r role:Primary suspended:fencing write-ordering:flush
exists connection name:r peer-node-id:0 conn-name:peer connection:` + connection + ` role:Unknown congested:no
exists device name:r volume:0 minor:100 disk:UpToDate size:262100 read:0 written:0
exists peer-device name:r peer-node-id:0 volume:0 replication:` + replication + ` peer-disk:DUnknown out-of-sync:12
exists -
`
}

func TestParseStatus(t *testing.T) {
	for _, tt := range []struct {
		connection, replication string
		want                    volume.Connection
	}{
		{"StandAlone", "Off", volume.StandAlone},
		{"Disconnecting", "Off", volume.Waiting},
		{"Connecting", "Off", volume.Waiting},
		{"Connected", "Off", volume.Waiting},
		{"Connected", "SyncSource", volume.Established},
	} {
		got, err := parseStatus(events(tt.connection, tt.replication))
		want := volume.Status{Exists: true, Primary: true, Frozen: true, Disk: volume.UpToDate, Connection: tt.want}
		if err != nil || got.Status != want || got.minor != "100" || got.size != 262100 || got.outOfSync != 12 {
			t.Errorf("%v: got %+v, %v", tt, got, err)
		}
	}
	if got, err := parseStatus("exists -\n"); err != nil || got.Exists {
		t.Errorf("without the resource: got %+v, %v", got, err)
	}
	if _, err := parseStatus("exists resource name:r role:Primary suspended:no\n"); err == nil {
		t.Error("incomplete output was taken for a resource that is StandAlone")
	}
}

func TestParseSetup(t *testing.T) {
	got := parseSetup(`resource r {
    _remote_host {
        address			ipv6 [fd00::2]:7800;
    }
    _this_host {
        address			ipv6 [fd00::1]:7800;
        volume 0 {
            disk			"/dev/vg0/db";
            meta-disk			internal;
            disk {
                c-max-rate      	1048576k; # bytes/second
`)
	if want := (kernelSetup{resyncLimit: 1 << 20, disk: "/dev/vg0/db", own: "ipv6:[fd00::1]:7800", peer: "ipv6:[fd00::2]:7800"}); got != want {
		t.Errorf("got %+v", got)
	}
	own, peer := netip.MustParseAddrPort("[fd00::1]:7800"), netip.MustParseAddrPort("[fd00::2]:7800")
	if !got.connects(linkEnds{own, peer}) || got.connects(linkEnds{own, own}) {
		t.Error("the addresses are compared wrongly")
	}
}

func TestUnsupportedKernelsAreRefused(t *testing.T) {
	if err := checkVersion("8.4.11"); err != nil {
		t.Error(err)
	}
	if err := checkVersion("9.2.12"); err == nil || !strings.Contains(err.Error(), "only 8.4") {
		t.Errorf("DRBD 9: %v", err)
	}
	for text, want := range map[string]string{
		"version: 8.4.11 (api:1/proto:86-101)\nsrcversion: 96ED19D4\n":    "8.4.11",
		"version: 8.4.11 (api:1/proto:86-101) (compat 8.4) core: 9.3.5\n": "9.3.5",
		"version: 9.3.0 (api:2/proto:86-123) (compat 8.4)\n":              "9.3.0",
	} {
		if got := loadedVersion(text); got != want {
			t.Errorf("%q has the version %q", text, got)
		}
	}
	if err := checkHelper("disabled"); err == nil {
		t.Error("a module that calls no handler was accepted")
	}
}

func TestFaultyUtilitiesGetNoNewVolume(t *testing.T) {
	for version, isRefused := range map[string]bool{"9.22.0": false, "9.3.0": false, "9.33.0": true, "9.35.1": true, "9.36.0": false} {
		directory := t.TempDir()
		t.Setenv("PATH", directory)
		script := "#!/bin/sh\necho DRBDADM_VERSION_CODE=0; echo DRBDADM_VERSION=" + version + "\n"
		if err := os.WriteFile(filepath.Join(directory, "drbdadm"), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := checkUtilities(t.Context()); isRefused != (err != nil) {
			t.Errorf("%s: %v", version, err)
		}
	}
}

func TestUsableSize(t *testing.T) {
	if got := usableSize(256 << 20); got != 262100 { // DRBD reports this size.
		t.Errorf("got %d KiB", got)
	}
}

func TestTheRefusalOfAForeignCopyDoesNotAdviseToEraseIt(t *testing.T) {
	foreign := diskContent{signatures: []string{"drbd", "ext4"}}.refusal("/dev/sdb", "data")
	if strings.Contains(foreign.Error(), "wipefs") {
		t.Errorf("got %q", foreign)
	}
}

func TestOnlyAnUnusedDiskOfTheSameVolumeIsUnfinished(t *testing.T) {
	own := newCopyID("data")
	for _, tt := range []struct {
		content diskContent
		want    bool
	}{
		{diskContent{copyID: own, signatures: []string{"drbd"}}, true},
		{diskContent{copyID: own, signatures: []string{"drbd", "ext4"}, neverMounted: true}, true},
		{diskContent{copyID: own, signatures: []string{"drbd", "ext4"}}, false},
		{diskContent{copyID: own, signatures: []string{"drbd", "xfs"}, neverMounted: true}, false},
		{diskContent{copyID: newCopyID("other"), signatures: []string{"drbd"}}, false},
		{diskContent{signatures: []string{"ext4"}, neverMounted: true}, false},
	} {
		if got := tt.content.isUnfinished("data"); got != tt.want {
			t.Errorf("%+v: got %v", tt.content, got)
		}
	}
	if _, id := parseSignatures("drbd ab34567890abcd\next4 1-2\n"); id != "00AB34567890ABCD" {
		t.Errorf("an ID with leading zeros is read as %q", id)
	}
}

func TestChooseNumbers(t *testing.T) {
	records := []volume.Record{{Minor: 100, Port: 7800}}
	own, other := blankDisk{Minors: []int{101}}, blankDisk{Ports: []int{7801}}
	if minor, port, err := chooseNumbers(records, 0, own, other); minor != 102 || port != 7802 || err != nil {
		t.Errorf("got minor %d, port %d, %v", minor, port, err)
	}
	if _, _, err := chooseNumbers(records, 7801, own, other); err == nil {
		t.Error("a port that the other node uses was accepted")
	}
}

func TestHandlerOutlastsADaemon(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	exited := make(chan int, 1)
	go func() { exited <- CallDaemon(path, "data") }()

	// The first daemon ends without an answer, and the second one releases the call.
	for _, end := range []func(*handlerCalls){(*handlerCalls).abandon, func(c *handlerCalls) { c.end(exitPeerOutdated) }} {
		var calls handlerCalls
		called := make(chan string, 1)
		socket := handlerSocket{path: path, deliver: func(id string, call net.Conn) bool {
			calls.add(call)
			called <- id
			return true
		}}
		if _, err := socket.open(); err != nil {
			t.Fatal(err)
		}
		select {
		case <-called:
		case code := <-exited:
			t.Fatalf("the handler has exited with %d without an answer", code)
		}
		socket.close()
		end(&calls)
	}
	if code := <-exited; code != exitPeerOutdated {
		t.Errorf("the handler has exited with %d", code)
	}
}

func TestLockLastsAsLongAsACommand(t *testing.T) {
	d := newDRBD(plugin.Host{Run: t.TempDir()}, "data")
	lock, err := d.lock()
	if err != nil {
		t.Fatal(err)
	}
	command := exec.Command("sleep", "1000")
	command.Stdin = lock
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	lock.Close() // as when the daemon ends
	if _, err := d.lock(); err != errBusy {
		t.Errorf("while the command runs: %v", err)
	}
	_ = command.Process.Signal(os.Kill)
	_ = command.Wait()
	if lock, err = d.awaitLock(t.Context()); err != nil {
		t.Fatalf("after the command: %v", err)
	}
	lock.Close()
}
