package cluster

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster/replication"
)

// databaseWorld has the replicated resource pg on the nodes a and b.
type databaseWorld struct {
	*world
	calls map[string]int
}

func databaseConfig() Config {
	return Config{Resources: []Resource{{
		ID: "main", Kind: Clone, Meta: []AttrSet{{Pairs: []NVPair{{Name: "promotable", Value: "true"}}}},
		Children: []Resource{{ID: "pg", Kind: Primitive, Agent: PostgresAgent}},
	}}}
}

var (
	firstTimeline  = replication.History{{Timeline: 1}}
	secondTimeline = replication.History{{Timeline: 1}, {Timeline: 2, Start: 100}}
)

// newDatabaseWorld returns one in which a is the primary, and b confirms its commits.
func newDatabaseWorld(t *testing.T) *databaseWorld {
	w := &databaseWorld{world: newWorld(t, "a", "b"), calls: map[string]int{}}
	w.inFormat(FormatReplication)
	w.ok(Command{Config: &ConfigChange{Config: databaseConfig()}})
	for _, node := range []string{"a", "b"} {
		w.ok(grant("pg:0", GrantStarted, w.life(node)), w.did(node, "start", CodeOK))
		w.ok(w.proposal(node, replication.Change{Kind: replication.ChangeAnswer, Data: replication.Empty}))
	}
	w.ok(w.proposal("a", replication.Change{Kind: replication.ChangeClaim}))
	w.ok(w.at("a", replication.ChangeFound, firstTimeline, 100))
	w.ok(w.proposal("b", replication.Change{Kind: replication.ChangeRenew}))
	w.ok(w.at("a", replication.ChangeAnswer, firstTimeline, 100), w.at("b", replication.ChangeAnswer, firstTimeline, 100))
	w.ok(w.promotion("a"), w.did("a", "promote", CodeOK))
	w.ok(w.at("a", replication.ChangeServe, secondTimeline, 200))
	return w
}

func (w *databaseWorld) life(node string) Incarnation { return w.s.Member(node).Incarnation }

func (w *databaseWorld) did(node, operation string, rc int) Command {
	w.calls[node]++
	return result(w.life(node), w.calls[node], "pg", operation, rc)
}

func (w *databaseWorld) promotion(node string) Command {
	return grant("pg:0", GrantPromoted, w.life(node))
}

func (w *databaseWorld) proposal(node string, c replication.Change) Command {
	r := w.s.Replicated("pg")
	c.Node, c.Epoch, c.Open, c.Copy = node, r.Epoch, r.IsOpen(), r.Copies[node].ID
	return Command{Replication: &ReplicationChange{Resource: "pg", Change: c, From: w.life(node)}}
}

func (w *databaseWorld) at(node string, kind replication.ChangeKind, h replication.History, offset uint64) Command {
	return w.proposal(node, replication.Change{Kind: kind, System: "7", History: h, Position: replication.Position{Timeline: h.Timeline(), Offset: offset}})
}

func (w *databaseWorld) candidates(afterClose time.Duration) string {
	return strings.Join(w.s.Candidates("pg", w.s.Database("pg").Closed.Add(afterClose)), " ")
}

func TestWhatClosesAnEpoch(t *testing.T) {
	a := inc("a", 1, "b1")
	reload := func(role GrantRole) []Command {
		next := inc("a", 2, "b1")
		return []Command{change(next, NodeJoining), {Report: &Report{Incarnation: next, Running: []Running{{Resource: "pg", Instance: "pg:0", Role: role}}}}}
	}
	for name, c := range map[string]struct {
		commands []Command
		closes   bool
	}{
		"a loss alone":               {[]Command{change(a, NodeLost)}, false},
		"the begin of a fencing":     {[]Command{change(a, NodeLost), fence(a)}, true},
		"a boot":                     {[]Command{change(inc("a", 2, "b2"), NodeJoining)}, true},
		"a demotion":                 {[]Command{result(a, 9, "pg", "demote", CodeOK)}, true},
		"a dead server":              {[]Command{result(a, 9, "pg", "monitor", CodeNotRunning)}, true},
		"a probe of the primary":     {[]Command{result(a, 9, "pg", "monitor", CodePromoted)}, false},
		"a dead replica":             {[]Command{result(inc("b", 1, "b1"), 9, "pg", "monitor", CodeNotRunning)}, false},
		"a reload of the daemon":     {reload(GrantPromoted), false},
		"a demotion during a reload": {reload(GrantStarted), true},
		"a doubt":                    {[]Command{{Replication: &ReplicationChange{Resource: "pg", Doubt: "boot"}}}, true},
		"its removal":                {[]Command{{Config: &ConfigChange{}}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDatabaseWorld(t)
			if w.ok(c.commands...); w.s.Replicated("pg").IsOpen() == c.closes {
				t.Errorf("open: %t, want %t", c.closes, !c.closes)
			}
		})
	}
}

func TestThePromotedRoleNeedsTheSeals(t *testing.T) {
	w := newDatabaseWorld(t)
	w.want("candidates of an open epoch", w.candidates(time.Hour), "a b")
	w.ok(w.did("a", "demote", CodeOK))
	w.want("candidates while the copies seal", w.candidates(0), "b")
	w.want("candidates when that takes too long", w.candidates(SealTime), "")
	w.rejected("cannot be promoted", w.promotion("b"))

	stale := w.at("b", replication.ChangeAnswer, secondTimeline, 200)
	stale.Replication.From.Counter--
	w.rejected("newest incarnation", stale)

	w.ok(w.at("b", replication.ChangeAnswer, secondTimeline, 200))
	both := w.promotion("b")
	both.Grant.Grants = append(both.Grant.Grants, w.promotion("a").Grant.Grants...)
	if w.rejected("promoted already", both); w.s.Replicated("pg").IsOpen() {
		t.Fatal("a grant that was refused as a whole has opened an epoch")
	}
	if w.ok(w.promotion("b")); !w.s.IsPrimary("pg", "b") {
		t.Errorf("the grant has not opened an epoch: %+v", w.s.Replicated("pg"))
	}
}

func TestARecordOutlastsItsResource(t *testing.T) {
	w := newDatabaseWorld(t)
	w.ok(w.did("a", "demote", CodeOK), Command{Config: &ConfigChange{}})
	w.ok(Command{Config: &ConfigChange{Config: databaseConfig()}})
	w.ok(w.at("b", replication.ChangeAnswer, secondTimeline, 200))
	w.rejected("cannot be promoted", w.promotion("b")) // a may have served by hand meanwhile

	empty := replication.Change{Kind: replication.ChangeAnswer, Data: replication.Empty}
	w.ok(w.proposal("a", empty), w.proposal("b", empty)) // as after a typo in the directory's name
	w.want("system", w.s.Replicated("pg").System, "7")
}

func TestAFailureInMaintenanceKeepsTheEpoch(t *testing.T) {
	w, c := newDatabaseWorld(t), databaseConfig()
	c.Nodes = []Node{{Name: "a", Attributes: []AttrSet{{Pairs: []NVPair{{Name: "maintenance", Value: "true"}}}}}}
	if w.ok(Command{Config: &ConfigChange{Config: c}}, w.did("a", "monitor", CodeError)); !w.s.IsPrimary("pg", "a") {
		t.Error("the replicas seal although no failover follows")
	}
}

func TestAReloadKeepsAReplicaUp(t *testing.T) {
	for boot, want := range map[string]replication.Presence{"b1": replication.Up, "b2": replication.Lost} {
		w := newDatabaseWorld(t)
		w.ok(change(inc("b", 2, boot), NodeJoining))
		if got := w.s.ReplicationContext("pg").Presence["b"]; got != want {
			t.Errorf("joining in boot %s: presence %d, want %d", boot, got, want)
		}
	}
}

func TestOnlyCopy(t *testing.T) {
	w := newDatabaseWorld(t)
	if w.s.HasOnlyCopy("a") || w.s.HasOnlyCopy("b") {
		t.Error("a node has the only copy although the other confirms its commits")
	}
	w.ok(w.proposal("a", replication.Change{Kind: replication.ChangePropose, Set: replication.Set{Serial: w.s.Replicated("pg").Set().Serial}}))
	if !w.s.HasOnlyCopy("a") || w.s.HasOnlyCopy("b") {
		t.Error("the primary does not have the only copy although it may commit alone")
	}
}

func TestADatabaseWaitsForItsFormat(t *testing.T) {
	w := newWorld(t, "a")
	w.inFormat(FormatReplication - 1)
	if stored := encode(t, w.s); strings.Contains(stored, "databases") {
		t.Errorf("an older daemon gets a member that it does not know: %s", stored)
	}
	configure := Command{Config: &ConfigChange{Config: databaseConfig()}}
	w.rejected("upgrade it first", configure)
	w.inFormat(FormatReplication)
	w.ok(configure)
	w.want("replicated", strings.Join(w.s.Agreed().Replicated(), " "), "pg")
}

func TestARecordSurvivesASnapshot(t *testing.T) {
	w := newDatabaseWorld(t)
	data, err := EncodeState(w.s)
	if err != nil {
		t.Fatal(err)
	}
	restored, err := DecodeState(data, Format)
	if err != nil || !reflect.DeepEqual(restored.Replicated("pg"), w.s.Replicated("pg")) || !restored.Agreed().IsReplicated("pg:1") {
		t.Errorf("restored %+v (%v), want %+v", restored.Databases, err, w.s.Databases)
	}
}

func TestOnlyARemovedDatabaseIsForgotten(t *testing.T) {
	w := newDatabaseWorld(t)
	forget := Command{Replication: &ReplicationChange{Resource: "pg", Forget: true, By: "root"}}
	w.rejected("still configured", forget)
	w.ok(Command{Config: &ConfigChange{}})
	w.rejected("may still be running", forget)
	for _, node := range []string{"a", "b"} {
		next := inc(node, 2, "b2")
		w.ok(change(next, NodeJoining), Command{Report: &Report{Incarnation: next}})
	}
	w.ok(forget)
	w.rejected("no record", forget)
	w.ok(Command{Config: &ConfigChange{Config: databaseConfig()}})
	w.want("system identifier", w.s.Replicated("pg").System, "")
}

func TestTheReloadOfAPrimaryIsNoPromotion(t *testing.T) {
	w := newDatabaseWorld(t)
	reload := w.did("a", "promote", CodeOK)
	reload.History.Reload, reload.History.Entry.ExecTime = true, "7"
	if (&State{Format: FormatSatellites}).TooNew(&reload) == nil {
		t.Error("an older format takes the result")
	}
	w.ok(reload)
	w.want("the event", w.s.Events[len(w.s.Events)-1].Text, "pg reloaded on a")
	if w.s.Presence(w.s.Member("a"), "pg") != Primary || !w.s.IsPrimary("pg", "a") {
		t.Error("a is no longer the primary")
	}
	if took := w.s.Facts.Service(w.s.Agreed().ServiceOf("pg")).Took; took["pg promote"] != 0 {
		t.Errorf("the reload counts as the time of a promotion: %v", took)
	}
}
