package cluster

import (
	"testing"

	"linuxha/internal/cluster/replication"
)

func (w *databaseWorld) halted(node, why string) Command {
	return Command{Replication: &ReplicationChange{Resource: "pg", From: w.life(node), Halted: &why}}
}

func (w *databaseWorld) halt() string {
	now := w.s.Chronicle.HaltsOf(w.s.Agreed().ServiceOf("pg")).Now()
	return now.State + " " + now.Why
}

func TestAPrimaryReportsAHalt(t *testing.T) {
	w := newDatabaseWorld(t)
	if (&State{Format: FormatSatellites}).TooNew(new(w.halted("a", "full"))) == nil {
		t.Error("an older format takes the report")
	}
	w.rejected("does not come from its primary", w.halted("b", "full"))
	w.ok(w.halted("a", "full"))
	w.want("the halt", w.halt(), "unplanned full")
	w.ok(w.halted("a", ""))
	w.want("its end", w.halt(), "serving ")
	w.ok(w.halted("a", "full"))
	w.ok(w.did("a", "demote", CodeOK))
	w.want("its end with the epoch", w.halt()+w.s.Database("pg").Halted, "serving ")
}

func TestTheLossOfTheOnlyReplicaIsAHalt(t *testing.T) {
	w := newDatabaseWorld(t)
	w.ok(change(w.life("b"), NodeLost))
	w.want("the halt", w.halt(), "unplanned commits waited for the replica on b, which was lost")
	w.ok(w.proposal("a", replication.Change{Kind: replication.ChangePropose, Set: replication.Set{Serial: w.s.Replicated("pg").Set().Serial}}))
	if w.s.Chronicle.HaltsOf(w.s.Agreed().ServiceOf("pg")).Now().Away() {
		t.Error("the halt outlasts the set")
	}
}

func TestAReplicaMayOutliveItsDaemon(t *testing.T) {
	for _, primaryReports := range []bool{false, true} {
		w := newDatabaseWorld(t)
		w.ok(change(w.life("b"), NodeLost))
		if primaryReports {
			w.ok(w.halted("a", "waits"))
		}
		restarted := w.life("b")
		restarted.Counter++
		w.ok(change(restarted, NodeJoining), w.halted("a", ""))
		spans := w.s.Chronicle.HaltsOf(w.s.Agreed().ServiceOf("pg")).Spans
		isInDoubt := spans[0].Uncertain >= spans[1].From.Sub(spans[0].From)
		if isInDoubt == primaryReports {
			t.Errorf("with a report of the primary (%t), the halt is %+v", primaryReports, spans)
		}
	}
}

func TestAFaultDuringAPlannedHalt(t *testing.T) {
	for want, fault := range map[string]func(*databaseWorld) Command{
		"unplanned commits waited for the replica on b, which was lost": func(w *databaseWorld) Command { return change(w.life("b"), NodeLost) },
		"unplanned full": func(w *databaseWorld) Command {
			c := w.halted("a", "full")
			c.Replication.Refuses = true
			return c
		},
	} {
		w := newDatabaseWorld(t)
		config := databaseConfig()
		config.Nodes = []Node{{ID: "b", Name: "b", Attributes: []AttrSet{{Pairs: []NVPair{{Name: "standby", Value: "true"}}}}}}
		w.ok(Command{Config: &ConfigChange{Config: config}})
		w.ok(w.halted("a", "waits"))
		w.want("the halt", w.halt(), "planned waits")
		w.ok(fault(w))
		w.want("the halt after the fault", w.halt(), want)
	}
}
