package cluster

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestExclusiveGrantHasOneHolder(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	a, b := inc("a", 1, "b1"), inc("b", 1, "b1")
	w.ok(grant("web", GrantStarted, a))
	w.rejected("conflict: grant of web to b", grant("web", GrantStarted, b))
	w.ok(grant("web", GrantStarted, a)) // a restart uses the grant that is there
	w.want("holders", w.holders("web"), "a.1 Started")

	w.rejected("all or none", Command{Event: &Event{Text: "x"}}, Command{Grant: &GrantChange{Grants: []Grant{
		{Instance: "other", Role: GrantStarted, Holders: []Incarnation{b}},
		{Instance: "all or none", Role: GrantStarted, Holders: []Incarnation{inc("b", 7, "b1")}},
	}}})
	w.want("other", w.holders("other"), "")

	// A migration names both ends; the source's part ends by its own stop.
	w.ok(result(a, 1, "web", "start", 0))
	w.ok(grant("web", GrantStarted, a, b))
	w.rejected("conflict", grant("web", GrantStarted, b))
	id := w.s.Grants[0].ID
	w.rejected("unsafe: release of web: a has not reported it stopped", Command{Release: &Release{IDs: []uint64{id}, Holder: a}})
	w.ok(result(a, 2, "web", "stop", 0), Command{Release: &Release{IDs: []uint64{id}, Holder: a}})
	w.want("holders", w.holders("web"), "b.1 Started")
}

func TestGrantsOfClones(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	a, b := inc("a", 1, "b1"), inc("b", 1, "b1")
	w.ok(grant("dlm:0", GrantStarted, a), grant("dlm:0", GrantStarted, b))
	w.want("anonymous", w.holders("dlm:0"), "a.1 Started, b.1 Started")
	if g := w.s.GrantFor("dlm:1", "b"); g == nil || g.Holders[0] != b {
		t.Fatalf("instances of an anonymous clone must share a node's grant, got %v", g)
	}
	w.ok(grant("uni:0", GrantStarted, a))
	w.rejected("conflict", grant("uni:0", GrantStarted, b))
	w.ok(grant("uni:1", GrantStarted, b))

	w.ok(grant("db:0", GrantStarted, a), grant("db:1", GrantStarted, b), grant("db:0", GrantPromoted, a))
	w.rejected("promoted already", grant("db:1", GrantPromoted, b))
	w.ok(result(a, 1, "db", "demote", 1))
	w.rejected("promoted already", grant("db:1", GrantPromoted, b))
	w.ok(result(a, 2, "db", "demote", 0))
	w.ok(grant("db:1", GrantPromoted, b))
	w.want("db", w.holders("db:0")+"; "+w.holders("db:1"), "a.1 Started; b.1 Promoted")
}

func TestOnlyTheHealthyHold(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	b := inc("b", 1, "b1")
	w.rejected("not its newest", grant("web", GrantStarted, inc("b", 2, "b1")))
	w.ok(change(b, NodeLost))
	w.rejected("b is lost", grant("web", GrantStarted, b))
	w.ok(change(b, NodeJoining))
	w.rejected("b is joining", grant("web", GrantStarted, b))
	w.ok(Command{Report: &Report{Incarnation: b}}, change(b, NodeOnline), grant("web", GrantStarted, b))
	w.ok(fence(b))
	w.state("b", NodeLost)
	w.rejected("unsafe: release", Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}}})
}

// Lost means unknown: each way out of it, and what is no way out.
func TestLostMeansUnknown(t *testing.T) {
	a1 := inc("a", 1, "b1")
	setup := func(t *testing.T) *world {
		w := newWorld(t, "a", "b", "c")
		w.ok(grant("web", GrantStarted, a1), result(a1, 1, "web", "start", 0), change(a1, NodeLost))
		return w
	}
	t.Run("keeps its grant and its membership", func(t *testing.T) {
		w := setup(t)
		w.rejected("conflict", grant("web", GrantStarted, inc("b", 1, "b1")))
		w.rejected("only a node that is confirmed off", Command{Remove: &Remove{Node: "a", RaftID: 1}})
		w.rejected("time alone", change(a1, NodeOffline))
		w.rejected("reported no watchdog", change(a1, NodeFenced))
		w.rejected("cannot become online", change(a1, NodeOnline))
		w.want("holders", w.holders("web"), "a.1 Started")
	})
	t.Run("fenced", func(t *testing.T) {
		w := setup(t)
		w.ok(fence(a1))
		w.rejected("being fenced already", fence(a1))
		w.rejected("fencing", Command{Remove: &Remove{Node: "a", RaftID: 1}}, change(inc("a", 2, "b2"), NodeJoining))
		w.ok(fenced(1, a1, FencingOK))
		w.state("a", NodeFenced)
		w.want("holders", w.holders("web"), "")
		w.rejected("must boot", change(inc("a", 2, "b1"), NodeJoining))
		w.ok(change(inc("a", 2, "b2"), NodeJoining))
	})
	t.Run("failed fencing is final too", func(t *testing.T) {
		w := setup(t)
		w.ok(fence(a1), fenced(1, a1, FencingFailed))
		w.state("a", NodeLost)
		w.want("holders", w.holders("web"), "a.1 Started")
		w.rejected("must boot", change(a1, NodeJoining))
		w.rejected("must boot", change(inc("a", 2, "b1"), NodeJoining))
	})
	t.Run("abandoned fencing never began", func(t *testing.T) {
		w := setup(t)
		w.ok(fence(a1))
		w.rejected("is open", change(a1, NodeJoining))
		w.ok(fenced(1, a1, FencingAbandoned), change(a1, NodeJoining))
		w.ok(Command{Report: &Report{Incarnation: a1, Running: []Running{{Resource: "web", Instance: "web", Role: GrantStarted}}}}, change(a1, NodeOnline))
		w.want("holders", w.holders("web"), "a.1 Started")
	})
	t.Run("late result names an older life", func(t *testing.T) {
		w := setup(t)
		w.ok(fence(a1), fenced(1, a1, FencingFailed))
		a2 := inc("a", 2, "b2")
		w.online(a2)
		w.ok(grant("web", GrantStarted, a2), change(a2, NodeLost))
		w.rejected("no fencing", fenced(1, a1, FencingOK))
		w.rejected("another life", fence(a1))
		w.state("a", NodeLost)
		w.want("holders", w.holders("web"), "a.2 Started")
	})
	t.Run("another boot", func(t *testing.T) {
		w := setup(t)
		w.ok(change(inc("a", 2, "b2"), NodeJoining))
		w.want("holders", w.holders("web"), "")
	})
	t.Run("back in the same boot", func(t *testing.T) {
		w := setup(t)
		a2 := inc("a", 2, "b1")
		w.online(a2, Running{Resource: "web", Instance: "web", Role: GrantStarted})
		w.want("holders", w.holders("web"), "a.2 Started")
		w.rejected("not its newest", result(a1, 9, "web", "stop", 0))
	})
	t.Run("back with nothing running", func(t *testing.T) {
		w := setup(t)
		a2 := inc("a", 2, "b1")
		looked := ResourceHistory{ID: "web", Operations: []HistoryEntry{{ID: "web_last_0", Operation: "monitor", CallID: 1, RC: 7}}}
		w.ok(change(a2, NodeJoining), Command{Report: &Report{Incarnation: a2, History: []ResourceHistory{looked}, LastCall: 1}}, change(a2, NodeOnline))
		w.want("holders", w.holders("web"), "")
	})
	t.Run("watchdog time", func(t *testing.T) {
		w := newWorld(t, "a", "b", "c")
		a2 := inc("a", 2, "b1")
		w.ok(Command{Node: &NodeChange{Incarnation: a2, State: NodeJoining, WatchdogTimeout: time.Second, Lease: time.Second}})
		w.ok(Command{Report: &Report{Incarnation: a2}}, change(a2, NodeOnline), grant("web", GrantStarted, a2))
		w.rejected("cannot become fenced", change(a2, NodeFenced))
		w.ok(change(a2, NodeLost), change(a2, NodeFenced))
		w.want("holders", w.holders("web"), "")
	})
}

func TestLeaving(t *testing.T) {
	w := newWorld(t, "a", "b")
	b := inc("b", 1, "b1")
	w.ok(grant("web", GrantStarted, b), result(b, 1, "web", "start", 0), change(b, NodeLeaving))
	w.rejected("still holds", change(b, NodeOffline))
	w.ok(result(b, 2, "web", "stop", 0), Command{Release: &Release{IDs: []uint64{1}}}, change(b, NodeOffline))
	w.rejected("cannot become online", change(b, NodeOnline))
	w.ok(change(b, NodeJoining))
	w.rejected("joining (reported false): it cannot become leaving", change(b, NodeLeaving))
	w.ok(Command{Report: &Report{Incarnation: b}}, change(b, NodeLeaving), change(b, NodeOffline))
	w.ok(Command{Remove: &Remove{Node: "b", RaftID: 2}})
	w.rejected("has left the cluster", Command{Admit: &Admit{Member: Member{Name: "b", RaftID: 2}}})
}

func TestAdmit(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.rejected("needs a join token", Command{Admit: &Admit{Member: Member{Name: "c", RaftID: 9}}})
	w.rejected("unknown, used or too old", Command{Admit: &Admit{Member: Member{Name: "c", RaftID: 9}, TokenHash: "b"}})
	w.rejected("is in use", Command{Admit: &Admit{Member: Member{Name: "b", RaftID: 1}}})
	w.rejected("is a member and online", Command{Admit: &Admit{Member: Member{Name: "b", RaftID: 9}}})
	w.ok(change(inc("b", 1, "b1"), NodeLost), Command{Admit: &Admit{Member: Member{Name: "b", RaftID: 9}}})
	w.state("b", NodeLost) // a new Raft identity confirms nothing
	w.rejected("has left", Command{Admit: &Admit{Member: Member{Name: "b", RaftID: 2}}})
	w.ok(Command{Voters: &Voters{IDs: []uint64{1}}})
	if w.s.Member("b").Voter || !w.s.Member("a").Voter {
		t.Fatal("voters are not those that were set")
	}
}

func TestReportPassesGrantsOn(t *testing.T) {
	w := newWorld(t, "a", "b")
	a2 := inc("a", 2, "b1")
	w.ok(grant("web", GrantStarted, inc("a", 1, "b1")), grant("uni:0", GrantStarted, inc("a", 1, "b1")), grant("uni:1", GrantStarted, inc("b", 1, "b1")))
	w.ok(change(a2, NodeJoining), Command{Report: &Report{Incarnation: a2, Running: []Running{
		{Instance: "web", Role: GrantStarted}, {Instance: "extra", Role: GrantPromoted, InFlight: "promote"}, {Instance: "uni:1", Role: GrantStarted},
	}}})
	w.want("web", w.holders("web"), "a.2 Started")
	w.want("uni:0", w.holders("uni:0"), "")
	w.want("uni:1", w.holders("uni:1"), "b.1 Started")
	w.want("extra", w.holders("extra"), "a.2 Promoted")
	last := w.s.Events[len(w.s.Events)-1]
	if last.Kind != "alarm" || !strings.Contains(last.Text, "uni:1 is active on a") {
		t.Fatalf("a double owner must raise an alarm, got %+v", last)
	}
}

func TestAtomicEntries(t *testing.T) {
	w := newWorld(t, "a")
	e := Entry{Atomic: true, Commands: []Command{{Ticket: &Ticket{ID: "t"}}, {Config: &ConfigChange{Base: 99}}}}
	next, rejections := w.s.Apply(50, &e)
	if next.Index != 50 || len(next.Tickets) != 0 || rejections[0] == nil || rejections[1] == nil {
		t.Fatalf("an atomic entry must have no effect: %+v %v", next.Tickets, rejections)
	}
	e.Atomic = false
	next, rejections = w.s.Apply(50, &e)
	if len(next.Tickets) != 1 || rejections[0] != nil || rejections[1] == nil {
		t.Fatalf("commands must stand for themselves: %+v %v", next.Tickets, rejections)
	}
	if _, r := w.s.Apply(51, &Entry{Commands: []Command{{}}}); r[0] == nil {
		t.Fatal("an empty command must be rejected")
	}
}

func TestMovesAreNeverStored(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.rejected("no resource", Command{Move: &Move{Resource: "nothing", Node: "b"}})
	w.ok(Command{Move: &Move{Resource: "web", Node: "b"}}, Command{Move: &Move{Resource: "web", Away: "a"}})
	c := Above.Config(w.s)
	if len(c.Locations) != 1 || c.Locations[0].Node != "b" || c.Locations[0].Score != "500000" || len(w.s.Config.Locations) != 0 {
		t.Fatalf("got %+v, stored %+v", c.Locations, w.s.Config.Locations)
	}
	if len(c.Nodes) != 2 || len(w.s.Config.Nodes) != 0 {
		t.Fatalf("nodes: %+v", c.Nodes)
	}
	w.ok(Command{MoveDone: &Move{Resource: "web", Away: "a"}})
	if len(Above.Config(w.s).Locations) != 0 {
		t.Fatal("a move left something behind")
	}
	w.ok(Command{Move: &Move{Resource: "web", Node: "b"}}, change(inc("b", 1, "b1"), NodeLost))
	if len(w.s.Moves) != 0 {
		t.Fatal("a move must end when its target is lost")
	}
}

func TestEventsAreBoundedAndOldStatesKeepTheirs(t *testing.T) {
	w := newWorld(t, "a")
	old := w.s
	first := encode(t, old.Events)
	for i := range EventLimit + 100 {
		w.s, _ = w.s.Apply(w.s.Index+1, &Entry{Commands: []Command{{Event: &Event{Text: fmt.Sprint(i)}}}})
	}
	branch, _ := old.Apply(old.Index+1, &Entry{Commands: []Command{{Event: &Event{Text: "branch"}}}})
	if len(w.s.Events) != EventLimit || w.s.Events[EventLimit-1].Text != fmt.Sprint(EventLimit+99) {
		t.Fatalf("%d events, last %q", len(w.s.Events), w.s.Events[len(w.s.Events)-1].Text)
	}
	if encode(t, old.Events) != first || branch.Events[len(branch.Events)-1].Text != "branch" {
		t.Fatal("states share events that they should not")
	}
	for i := 1; i < EventLimit; i++ {
		if w.s.Events[i].Number != w.s.Events[i-1].Number+1 {
			t.Fatalf("numbers %d, %d", w.s.Events[i-1].Number, w.s.Events[i].Number)
		}
	}
}

func TestStatus(t *testing.T) {
	w := newWorld(t, "a", "b", "c", "d", "e")
	w.ok(change(inc("b", 1, "b1"), NodeLost), change(inc("c", 1, "b1"), NodeLeaving), change(inc("d", 2, "b2"), NodeJoining))
	w.ok(fence(inc("e", 1, "b1")), fenced(1, inc("e", 1, "b1"), FencingConfirmed))
	got := map[string]string{}
	for _, n := range Above.Status(w.s, start).Nodes {
		text := strings.Join([]string{n.InCCM, n.Crmd, n.Join, n.Expected}, " ")
		if len(n.Attributes) > 0 {
			text += " " + n.Attributes[0].Pairs[0].Name
		}
		got[n.Name] = text
	}
	want := map[string]string{
		"a": "true online member member",
		"b": "false offline down member",
		"c": "true online member member shutdown",
		"d": "true online pending member",
		"e": "false offline down down",
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

// TestApplyIsTotal feeds commands that make no sense: none may panic, and a
// snapshot taken at any point must go on like the original.
func TestApplyIsTotal(t *testing.T) {
	w := newWorld(t, "a", "b")
	odd := []Command{
		{Init: &Init{}}, {Fork: &Lineage{}}, {Admit: &Admit{}}, {Remove: &Remove{}}, {Node: &NodeChange{}}, {Report: &Report{}},
		{Voters: &Voters{}}, {Grant: &GrantChange{Grants: []Grant{{}}}}, {Grant: &GrantChange{Grants: []Grant{{Instance: "x", Role: GrantStarted, Holders: make([]Incarnation, 2)}}}},
		{Release: &Release{IDs: []uint64{77}}}, {History: &HistoryChange{}}, {Forget: &HistoryForget{Node: "?"}}, {Attribute: &AttributeChange{}},
		{Fence: &FenceBegin{}}, {FenceDone: &FenceEnd{}}, {Ticket: &Ticket{}}, {Token: &Token{}}, {Move: &Move{}}, {MoveDone: &Move{}}, {},
		{Transition: &TransitionChange{}}, {Event: &Event{}}, {Config: &ConfigChange{Base: 1 << 60}},
	}
	for _, from := range []*State{{}, w.s} {
		for _, c := range odd {
			_, r := from.Apply(1000, &Entry{Commands: []Command{c}})
			if c.Event == nil && r[0] == nil {
				t.Errorf("took effect: %s", encode(t, c))
			}
		}
	}
	var snapshot State
	if err := json.Unmarshal([]byte(encode(t, w.s)), &snapshot); err != nil {
		t.Fatal(err)
	}
	e := Entry{Commands: []Command{grant("web", GrantStarted, inc("a", 1, "b1")), {Event: &Event{Text: "x"}}}}
	x, _ := w.s.Apply(500, &e)
	y, _ := snapshot.Apply(500, &e)
	if encode(t, x) != encode(t, y) {
		t.Fatal("a restored snapshot goes on differently")
	}
	if !slices.IsSortedFunc(x.Members, func(a, b Member) int { return strings.Compare(a.Name, b.Name) }) {
		t.Fatal("members are not sorted")
	}
}

func TestAConfigEventIsDecodedAsItWasWritten(t *testing.T) {
	w := newWorld(t, "a")
	for _, c := range []ConfigChange{{}, {By: "anna via a"}, {Note: "b: in standby"}, {By: "anna", Note: "b: in standby"}} {
		c.Config = w.s.Config
		w.ok(Command{Config: &c})
		e := w.s.Events[len(w.s.Events)-1]
		if by, note, _ := DecodeConfigEvent(e.Text); !e.ChangesConfig() || by != c.By || note != c.Note {
			t.Errorf("%q is by %q, with the note %q", e.Text, by, note)
		}
	}
	if e := (Event{Kind: "config", Text: new(ClusterStop).String()}); e.ChangesConfig() {
		t.Errorf("%q is no change", e.Text)
	}
}
