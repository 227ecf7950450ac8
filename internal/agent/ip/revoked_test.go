package ip

import (
	"testing"
	"time"

	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

var revokedGate = cluster.Gate{Parts: []string{"vip"}, Lease: time.Hour, State: cluster.GateRevoked}

// setRevoked applies the revocation of vip from its former holder, or undoes it. It returns the earlier value.
func setRevoked(daemon *plugintest.Node, revoked bool) (was bool) {
	daemon.Change(func(state *cluster.State, _ *event.Local) {
		former := state.Member("former")
		was = former.Revoked("vip")
		former.Gates = nil
		if revoked {
			former.Gates = []cluster.Gate{revokedGate}
		}
	})
	return was
}

func TestARevokedHolderIsNoDuplicate(t *testing.T) {
	for _, address := range []string{"10.9.0.2/24", "fd09::2/64"} {
		t.Run(address, func(t *testing.T) {
			w := newWorld(t)
			daemon := plugintest.New("here", "former")
			w.agent.o.Host.Daemon = daemon
			w.agent.o.Host.Granted = func(event.Operation) bool { return setRevoked(daemon, true) }
			w.expect("start", address, cluster.CodeError)
			setRevoked(daemon, true)
			w.expect("start", address, cluster.CodeOK)

			setRevoked(daemon, false) // the start has overtaken the log
			w.agent.checkLater(event.Operation{Name: "vip"})
			w.expect("monitor", address, cluster.CodeOK)
		})
	}
}

func TestAnnouncementsOutlastARevokedLease(t *testing.T) {
	var a Agent
	daemon := plugintest.New("here", "former")
	setRevoked(daemon, true)
	a.o.Host.Daemon = daemon
	for round := 1; round < 2*len(pauses); round++ {
		if pause := a.pauseBefore(&holding{resource: "vip", since: time.Now()}, round); pause == 0 || pause > revokedPause {
			t.Errorf("round %d: a pause of %v during the lease", round, pause)
		}
	}
	if pause := a.pauseBefore(&holding{resource: "vip", since: time.Now().Add(-revokedGate.Expiry())}, len(pauses)+1); pause != 0 {
		t.Errorf("a pause of %v after the lease, want the end", pause)
	}
}
