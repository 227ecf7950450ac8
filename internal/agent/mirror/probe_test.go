package mirror

import (
	"testing"
	"time"

	"linuxha/internal/host/blockstat"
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
