package health

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

// Who is off without anybody's wish is told, and so is what the cluster lacks for want of
// nodes, whoever wanted that.
func TestNodesAway(t *testing.T) {
	online := cluster.Member{State: cluster.NodeOnline}
	left := cluster.Member{State: cluster.NodeOffline, Reason: cluster.HasLeft}
	reset := cluster.Member{State: cluster.NodeOffline, Reason: "its watchdog has reset it"}
	fenced := cluster.Member{State: cluster.NodeFenced, Reason: "confirmed off"}
	fencing := func(action cluster.FencingAction, by string, result cluster.FencingResult) []cluster.Fencing {
		return []cluster.Fencing{{Target: cluster.Incarnation{Node: "b", Counter: 1}, Action: action, Requested: by, Result: result, Reason: "not heard"}}
	}
	for _, tt := range []struct {
		name     string
		b, c     cluster.Member
		fencings []cluster.Fencing
		standby  string // nodes
		resource cluster.Resource
		want     string
	}{
		{name: "all is well", b: online, c: online},
		{name: "one was stopped", b: left, c: online},
		{name: "two were stopped", b: left, c: left, want: "last-node"},
		{name: "one crashed", b: fenced, c: online, fencings: fencing("reboot", "", "ok"), want: "node-off"},
		{name: "two crashed", b: fenced, c: reset, fencings: fencing("off", "", "ok"), want: "node-off node-off last-node"},
		{name: "one was switched off by people", b: fenced, c: online, fencings: fencing("off", "root", "ok")},
		{name: "one was reset by people, and stays away", b: fenced, c: online, fencings: fencing("reboot", "root", "ok"), want: "node-off"},
		{name: "one crashed, as people confirmed", b: fenced, c: online, fencings: fencing("off", "root", "confirmed"), want: "node-off"},
		{name: "all are in standby", b: online, c: online, standby: "abc", want: "no-place"},
		{name: "all that run are in standby", b: left, c: left, standby: "a", want: "no-place"},
		{name: "a service stays away for a node", b: online, c: online, standby: "b", resource: cluster.Resource{ID: "db"}, want: "not-running"},
		{name: "a service is to be stopped", b: online, c: online, standby: "b",
			resource: cluster.Resource{ID: "db", Meta: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "target-role", Value: "Stopped"}}}}}},
		{name: "a service waits for its ticket", b: online, c: online, standby: "b", resource: cluster.Resource{ID: "elsewhere"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := &cluster.State{Members: []cluster.Member{online, tt.b, tt.c}, Fencings: tt.fencings}
			s.Config.TicketRules = []cluster.TicketRule{{Ticket: "west", Resource: "elsewhere"}}
			for i, name := range []string{"a", "b", "c"} {
				s.Members[i].Name, s.Members[i].Incarnation = name, cluster.Incarnation{Node: name, Counter: 1}
				if strings.Contains(tt.standby, name) {
					s.Config.Nodes = append(s.Config.Nodes, cluster.Node{Name: name, Attributes: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "standby", Value: "true"}}}}})
				}
			}
			if tt.resource.ID != "" {
				tt.resource.Kind = cluster.Primitive
				s.Config.Resources = []cluster.Resource{tt.resource}
			}
			var got []string
			for _, w := range warningsOf(s, quorate) {
				if slices.Contains([]string{"node-off", "last-node", "no-place", "not-running"}, w.Code) {
					got = append(got, w.Code)
				}
			}
			if strings.Join(got, " ") != tt.want {
				t.Errorf("warned of %q, want %q", got, tt.want)
			}
		})
	}
}

func TestTheHintOfAnAvoidedNodeNamesItsCause(t *testing.T) {
	var fencings []cluster.Fencing
	for counter := range uint64(3) {
		power := cluster.Fencing{Target: cluster.Incarnation{Node: "b", Counter: counter}, Action: cluster.FenceReboot, Result: cluster.FencingOK, Ended: time.Now()}
		storage := power
		storage.Cut = true
		fencings = append(fencings, storage, power) // they count as one
	}
	for _, tt := range []struct {
		disk     bool
		fencings int
	}{{true, 2}, {false, 3}, {true, 3}, {false, 0}} {
		s := &cluster.State{Fencings: fencings[:2*tt.fencings], Members: []cluster.Member{
			{Name: "a", State: cluster.NodeOnline},
			{Name: "b", State: cluster.NodeOnline, Attributes: []cluster.NVPair{{Name: cluster.AvoidAttribute, Value: "why"}}},
		}}
		warnings := warningsOf(s, &event.Local{Node: "a", Quorate: true, Peers: []event.PeerView{{Node: "b", Reachable: true, Disk: event.Disk{Failed: tt.disk}}}})
		hint := warnings[slices.IndexFunc(warnings, func(w client.Warning) bool { return w.Code == "node-avoided" })].Hint
		if strings.Contains(hint, "disk") != tt.disk || strings.Contains(hint, "fencings") != (tt.fencings == 3) {
			t.Errorf("%+v: %s", tt, hint)
		}
	}
}

func TestNoPlaceIsAWarningWhileANodeJoins(t *testing.T) {
	for _, tt := range []struct {
		name, node, config string // a is the answering node
		since              time.Duration
		severity           string
	}{
		{"it has just begun", "a", "", 0, "warning"},
		{"it takes too long", "a", "", time.Minute, "error"},
		{"it is unreachable", "b", "", 0, "error"},
		{"it is in standby", "a", `node "a" { standby = true }`, 0, "error"},
	} {
		cfg, err := config.Parse(config.Source{Text: []byte("resource \"web\" { agent = \"systemd:web\" }\n" + tt.config)})
		if err != nil {
			t.Fatal(err)
		}
		s := &cluster.State{Config: *cfg, Members: []cluster.Member{{Name: tt.node, Voter: true, State: cluster.NodeJoining, Since: time.Now().Add(-tt.since)}}}
		found := warningsOf(s, quorate)
		if i := slices.IndexFunc(found, func(w client.Warning) bool { return w.Code == noPlace }); i < 0 || found[i].Severity != tt.severity {
			t.Errorf("%s: %+v", tt.name, found)
		}
	}
}
