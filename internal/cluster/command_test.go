package cluster

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster/replication"
)

// commandFormats has the format that introduced each member of Command. A released row never
// changes, and a new row needs a format that no release has.
var commandFormats = map[string]int{
	"Init": 1, "Fork": 1, "Admit": 1, "Remove": 1, "Node": 1, "Report": 1, "Voters": 1, "Config": 1,
	"Grant": 1, "Release": 1, "History": 1, "Forget": 1, "Attribute": 1, "Fence": 1, "FenceDone": 1,
	"Ticket": 1, "Token": 1, "Move": 1, "MoveDone": 1, "Transition": 1, "Event": 1, "Device": 1, "Format": 1,
	"Stop":   3,
	"Access": 4, "Keys": 4, "Outbox": 4, "TicketAttribute": 4, "Block": 4,
	"Drill":  5,
	"Called": 16, "Restart": 16, "Applied": 16,
	"Reboot": 17,
	"Guard":  18, "Turn": 18, "Rollout": 18,

	"Replication": 16, "Tiebreaker": 16, "GuestDisks": 17, "Gate": 17,
	"Volume": 19,

	"RuledMaintenance": 18, "Storage": 18,

	"Project": 20,
}

// forEachKind runs a subtest for each member of Command, with a command that has only that member.
func forEachKind(t *testing.T, test func(t *testing.T, kind string, c Command)) {
	for field := range reflect.TypeFor[Command]().Fields() {
		var c Command
		reflect.ValueOf(&c).Elem().FieldByIndex(field.Index).Set(reflect.New(field.Type.Elem()))
		t.Run(field.Name, func(t *testing.T) { test(t, field.Name, c) })
	}
}

func TestEveryCommandHasOneRow(t *testing.T) {
	forEachKind(t, func(t *testing.T, kind string, c Command) {
		if _, rows := kindOf(&c); rows != 1 {
			t.Fatalf("commandTable has %d rows for %s", rows, kind)
		}
		w := newWorld(t, "a")
		w.s.Format = Format
		if r := w.s.TooNew(&c); r != nil {
			t.Fatalf("%s needs a format after cluster.Format", kind)
		}
		w.apply(c) // The applier may reject an empty command, but must neither panic nor change the old state.
	})
}

// A daemon stops at a command that it cannot read, so none may be applied before its format.
func TestEveryCommandHasAFormat(t *testing.T) {
	forEachKind(t, func(t *testing.T, kind string, c Command) {
		want, listed := commandFormats[kind]
		if !listed {
			t.Fatalf("%s has no row in commandFormats: see the checklist in CONTRIBUTING.md", kind)
		}
		format, refusal := c.Needs()
		if format != want {
			t.Fatalf("Command.Needs returns format %d for %s, want %d", format, kind, want)
		}
		if format == 1 {
			return
		}
		w := newWorld(t, "a")
		w.s.Format = format - 1
		if r := w.apply(c)[0]; r == nil || r.Text != refusal || refusal == "" {
			t.Errorf("in format %d: got %v, want a rejection with the text from Command.Needs (%q)", format-1, r, refusal)
		}
	})
}

func TestAnEmptyReloadNeedsItsFormat(t *testing.T) {
	var c Command
	if err := json.Unmarshal([]byte(`{"config": {"config": {"files": [{"reload": []}]}}}`), &c); err != nil {
		t.Fatal(err)
	}
	if format, _ := c.Needs(); format != FormatFilesReload {
		t.Errorf("it needs format %d", format)
	}
}

func TestTheHighestFormatCountsInAnyOrder(t *testing.T) {
	older, newer := since(FormatAlerts, "older"), since(FormatGuard, "newer")
	unused := since(Format, "unused").when(func(*Command) bool { return false })
	for _, requirements := range [][]requirement{{older, newer, unused}, {unused, newer, older}} {
		kind := commandKind{requirements: requirements}
		if got := kind.needs(&Command{}); got.format != FormatGuard || got.refusal != "newer" {
			t.Errorf("got format %d and the refusal %q", got.format, got.refusal)
		}
	}
}

func TestAnAdoptionKeepsItsReleasedFormat(t *testing.T) {
	change := replication.Change{Kind: replication.ChangeAdopt, ByHand: true}
	c := Command{Replication: &ReplicationChange{Change: change}}
	if format, _ := c.Needs(); format != FormatAdoption {
		t.Errorf("it needs format %d", format)
	}
}

func TestRequestPermissions(t *testing.T) {
	own, other := inc("a", 1, "b1"), inc("b", 1, "b1")
	rebuild := replication.Change{Kind: replication.ChangeRebuild}
	for name, test := range map[string]struct {
		command Command
		want    RequestPermission
	}{
		"no command":          {Command{}, RequestNever},
		"grant":               {Command{Grant: &GrantChange{}}, RequestNever},
		"result of a fencing": {Command{FenceDone: &FenceEnd{}}, RequestNever},
		"configuration":       {Command{Config: &ConfigChange{}}, RequestUnlessStopping},
		"cleanup":             {Command{Forget: &HistoryForget{}}, RequestAlways},

		"begin of a stop":  {Command{Stop: &StopStep{Step: StopAsked}}, RequestAlways},
		"end of a stop":    {Command{Stop: &StopStep{Step: StopDone}}, RequestNever},
		"detached members": {Command{Stop: &StopStep{Step: StopAsked, Detached: []string{"a"}}}, RequestNever},

		"own gate":            {Command{Gate: &GateChange{Incarnation: own}}, RequestAlways},
		"another node's gate": {Command{Gate: &GateChange{Incarnation: other}}, RequestNever},
		"revocation":          {Command{Gate: &GateChange{Incarnation: own, State: GateRevoked}}, RequestNever},

		"own replica":            {Command{Replication: &ReplicationChange{From: own}}, RequestAlways},
		"another node's replica": {Command{Replication: &ReplicationChange{From: other}}, RequestNever},
		"doubt":                  {Command{Replication: &ReplicationChange{From: own, Doubt: "l2"}}, RequestNever},
		"rebuild":                {Command{Replication: &ReplicationChange{Change: rebuild}}, RequestUnlessStopping},
		"forget a database":      {Command{Replication: &ReplicationChange{Forget: true}}, RequestUnlessStopping},
	} {
		if got := PermissionFor(&test.command, own); got != test.want {
			t.Errorf("%s: got permission %d, want %d", name, got, test.want)
		}
	}
}

func TestOlderNodesGetNoNewOptionOfACheck(t *testing.T) {
	for _, check := range []Check{{DNS: "a.test"}, {HTTP: "/", Proves: "application"}} {
		r := Resource{ID: "app", Kind: Primitive, Agent: Agent{Class: "systemd", Type: "app"}, Checks: []Check{check}}
		s := &State{Lineage: Lineage{ID: "l"}, Format: FormatCheckProofs - 1}
		_, no := s.Suppose(time.Unix(1e9, 0), Command{Config: &ConfigChange{Config: Config{Resources: []Resource{r}}}})
		if no == nil || !strings.Contains(no.Error(), NoCheckProofs) {
			t.Errorf("%+v: %v", check, no)
		}
	}
}
