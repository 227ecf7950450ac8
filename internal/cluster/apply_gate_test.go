package cluster

import (
	"testing"

	"linuxha/internal/cluster/replication"
)

func promotingAfter(after PromoteAfter, params ...NVPair) Command {
	c := databaseConfig()
	c.Resources[0].Children[0].Params = []AttrSet{{Pairs: append(params, NVPair{Name: PromoteAfterParam, Value: string(after)})}}
	return Command{Config: &ConfigChange{Config: c}}
}

// newGatedWorld returns a databaseWorld with sealing, whose primary has loaded its gate.
func newGatedWorld(t *testing.T) *databaseWorld {
	w := newDatabaseWorld(t)
	w.rejected("older version", promotingAfter(AfterSealing))
	w.s.Format = FormatRevocation
	w.ok(promotingAfter(AfterSealing))
	w.ok(w.gateOfA(GateLoaded))
	return w
}

func (w *databaseWorld) gateOfA(to GateState) Command {
	m := w.s.Member("a")
	return m.Gate("pg").Change(m, to, "")
}

func (w *databaseWorld) wantGateOfA(want GateState) {
	w.t.Helper()
	w.want("the gate", string(w.s.Member("a").Gate("pg").State), string(want))
}

func TestAGateCountsOnlyAsItWasLoaded(t *testing.T) {
	w := newGatedWorld(t)
	w.ok(promotingAfter(AfterLease))
	w.wantGateOfA(GateLoaded)
	late := w.gateOfA(GateLoaded)
	w.ok(promotingAfter(AfterLease, NVPair{Name: "port", Value: "5433"}))
	w.rejected("has changed", late)
	w.wantGateOfA(GateWanted)
	w.ok(w.gateOfA(GateLoaded), change(inc("a", 2, "b1"), NodeJoining))
	w.wantGateOfA(GateLoaded)
	w.ok(change(inc("a", 3, "b2"), NodeJoining))
	w.wantGateOfA(GateWanted)
}

func TestOnlyAStopEndsARevocation(t *testing.T) {
	w := newGatedWorld(t)
	w.rejected("cannot be revoked", w.gateOfA(GateRevoked))
	w.ok(w.did("a", "stop", CodeError))
	w.rejected("is closing", w.gateOfA(GateWanted))
	w.ok(w.gateOfA(GateRevoked), promotingAfter(AfterFencing))
	w.restore()
	w.rejected("is revoked", w.gateOfA(GateLoaded))
	w.rejected("is revoked", w.promotion("a"))
	w.rejected("has not reported", w.gateOfA(GateWanted))
	w.ok(w.did("a", "stop", CodeOK), w.gateOfA(GateWanted))
	if m := w.s.Member("a"); len(m.Gates) > 0 || m.CannotStop("pg") {
		t.Errorf("a gate or the failed stop is left: %+v", m)
	}
}

// The loss was accepted while the primary's grant still held the promotion back.
func TestARevocationVoidsAnAcceptedLoss(t *testing.T) {
	w := newGatedWorld(t)
	w.ok(change(w.life("a"), NodeLost), fence(w.life("a")))
	w.ok(w.proposal("b", replication.Change{Kind: replication.ChangeRenew}))
	w.ok(w.at("b", replication.ChangeAnswer, firstTimeline, 100))
	w.ok(w.proposal("b", replication.Change{Kind: replication.ChangeAccept}))
	w.ok(w.gateOfA(GateRevoked))
	w.rejected("waiting for a", w.promotion("b"))
}
