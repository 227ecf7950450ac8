package mirror

import (
	"errors"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/devmapper"
)

func viewOfSpare() (volume.View, kernelStatus) {
	record := volume.Record{Resource: "data", Serial: 7, Primary: "alpha"}
	record.Copies = [2]volume.Copy{{Node: "alpha", Current: true}, {Node: "beta", Current: true}}
	status := kernelStatus{replication: "Established"}
	status.Disk = volume.UpToDate
	return volume.View{Record: record, Node: "beta", CanCommit: true}, status
}

func TestOnlyACurrentSpareGetsASnapshot(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*volume.View, *kernelStatus)
		want   string
	}{
		"whole":        {func(*volume.View, *kernelStatus) {}, ""},
		"compared":     {func(_ *volume.View, s *kernelStatus) { s.replication = "VerifyT" }, ""},
		"primary":      {func(_ *volume.View, s *kernelStatus) { s.Primary = true }, "run this on the spare, alpha"},
		"promoting":    {func(v *volume.View, _ *kernelStatus) { v.Promoted = true }, "is the primary"},
		"no quorum":    {func(v *volume.View, _ *kernelStatus) { v.CanCommit = false }, "no quorum"},
		"excluded":     {func(v *volume.View, _ *kernelStatus) { v.Record.Copies[1].Current = false }, "not current"},
		"resync":       {func(_ *volume.View, s *kernelStatus) { s.replication = "SyncTarget" }, "not current"},
		"disconnected": {func(_ *volume.View, s *kernelStatus) { s.replication = "Off" }, "not current"},
		"diskless":     {func(_ *volume.View, s *kernelStatus) { s.Disk = volume.Diskless }, "not current"},
	} {
		view, status := viewOfSpare()
		c.change(&view, &status)
		err := checkSpare(view, status)
		if _, isTemporary := errors.AsType[notNow](err); isTemporary != (c.want != "") || isTemporary && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestASnapshotEndsWithAnyChangeOfTheMirror(t *testing.T) {
	view, _ := viewOfSpare()
	if err := checkSerial(view, 7); err != nil {
		t.Error(err)
	}
	if checkSerial(view, 6) == nil {
		t.Error("it outlasts a new serial")
	}
	if view.Promoted = true; checkSerial(view, 7) == nil {
		t.Error("it outlasts the promoted grant")
	}
}

func TestTheStatusOfASnapshot(t *testing.T) {
	for text, want := range map[string]bool{
		"0 8 snapshot 32/2048 0": true, "0 8 snapshot Invalid": false, "0 8 snapshot Overflow": false, "0 8 snapshot Unknown": false, "0 8 error": false,
	} {
		if status, err := devmapper.ParseTable(text); err != nil || isValidSnapshot(status) != want {
			t.Errorf("%q: want valid: %t, %v", text, want, err)
		}
	}
}

func TestTheStoreOfASnapshot(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for volumeSize, want := range map[int64]int64{256 * mib: 257 * mib, 5 * gib: gib, 100 * gib: 10 * gib} {
		if got := defaultStoreSize(volumeSize); got != want {
			t.Errorf("a volume of %d MiB gets %d MiB, want %d", volumeSize>>20, got>>20, want>>20)
		}
	}
	for r, want := range map[storeRequest]int64{
		{size: gib, least: gib}:             gib,
		{size: gib + 1, least: gib + 1}:     0,
		{size: 50 * gib, least: 256 * mib}:  gib,
		{size: 300 * mib, least: 256 * mib}: 300 * mib,
	} {
		if got, err := r.fit(2 * gib); got != want || (err != nil) != (want == 0) {
			t.Errorf("with 2 GiB free, %+v gets %d bytes: %v", r, got, err)
		}
	}
	if _, err := newStore(storeRequest{t.TempDir(), 1 << 62, 1 << 62}); err == nil || !strings.Contains(err.Error(), "MiB free") {
		t.Errorf("a store that does not fit: %v", err)
	}
	for _, bad := range []client.SnapshotOptions{{Store: "tmp"}, {Size: 4096}, {Size: -1}, {Limit: -1}} {
		if checkSnapshotOptions(bad) == nil {
			t.Errorf("%+v is accepted", bad)
		}
	}
}

// TestDeviceNamesKeepVolumesApart matters because a daemon removes the snapshots that have a volume's prefix.
func TestDeviceNamesKeepVolumesApart(t *testing.T) {
	long := strings.Repeat("x", 200)
	ids := []string{"data", "data-snapshot-1", "данные", "архивы", long, long + "y"}
	for _, id := range ids {
		name := string(deviceName(id, "snapshot-12345678"))
		if len(name) > 127 || strings.ContainsFunc(name, func(r rune) bool { return r > '~' }) {
			t.Errorf("device-mapper cannot take the name %q", name)
		}
		for _, other := range ids {
			if other != id && strings.HasPrefix(name, string(deviceName(other, "snapshot-"))) {
				t.Errorf("%s passes for a snapshot of %s", name, other)
			}
		}
	}
}
