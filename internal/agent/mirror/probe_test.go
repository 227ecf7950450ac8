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

func TestLocalRequests(t *testing.T) {
	const text = `version: 8.4.11 (api:1/proto:86-101)

100: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
    ns:20560 nr:0 dw:392688 dr:839694 al:14 bm:0 lo:7 pe:0 ua:0 ap:7 ep:1 wo:f oos:0
101: cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate C r-----
    ns:0 nr:20560 dw:20560 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
`
	for minor, want := range map[string]bool{"100": true, "101": false, "0": false, "": false} {
		if got := hasLocalRequests(text, minor); got != want {
			t.Errorf("minor %q: got %v", minor, got)
		}
	}
}
