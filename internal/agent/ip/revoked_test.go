package ip

import (
	"sync/atomic"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestARevokedHolderIsNoDuplicate(t *testing.T) {
	for _, address := range []string{"10.9.0.2/24", "fd09::2/64"} {
		t.Run(address, func(t *testing.T) {
			w := newWorld(t)
			var applied atomic.Bool
			w.agent.o.Host.Revoked = func(string) (time.Duration, bool) { return time.Hour, applied.Load() }
			w.agent.o.Host.Granted = func(event.Operation) bool { return applied.Swap(true) }
			w.expect("start", address, cluster.CodeError)
			applied.Store(true)
			w.expect("start", address, cluster.CodeOK)

			applied.Store(false) // the start has overtaken the log
			w.agent.checkLater(event.Operation{Name: "vip"})
			w.expect("monitor", address, cluster.CodeOK)
		})
	}
}

func TestAnnouncementsOutlastARevokedLease(t *testing.T) {
	var a Agent
	a.o.Host.Revoked = func(string) (time.Duration, bool) { return time.Hour, true }
	for round := 1; round < 2*len(pauses); round++ {
		if pause := a.pauseBefore(&holding{since: time.Now()}, round); pause == 0 || pause > revokedPause {
			t.Errorf("round %d: a pause of %v during the lease", round, pause)
		}
	}
	if pause := a.pauseBefore(&holding{since: time.Now().Add(-time.Hour)}, len(pauses)+1); pause != 0 {
		t.Errorf("a pause of %v after the lease, want the end", pause)
	}
}
