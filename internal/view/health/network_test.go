package health

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestTroublesOfPeers(t *testing.T) {
	half := []event.LinkView{{Link: 0}, {Link: 1, Up: true}}
	for _, tt := range []struct {
		name      string
		state     cluster.NodeState
		peer      event.PeerView
		says, not string
	}{
		{"one link is down", cluster.NodeOnline, event.PeerView{Reachable: true, Links: half}, "link 1 does not work between a and b (10.0.1.2)", "link 2"},
		{"it is off", cluster.NodeFenced, event.PeerView{Links: half}, "b is off", "does not work"},
		{"it has booted", cluster.NodeFenced, event.PeerView{Heard: true, Reachable: true}, "b is up and has not rejoined yet", "has not come back"},
		{"it was left behind", cluster.NodeFenced, event.PeerView{Ahead: true}, "b is up and cannot join", "has not come back"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := &cluster.State{Members: []cluster.Member{
				{Name: "a", State: cluster.NodeOnline, Links: []string{"10.0.1.1", "10.0.2.1"}},
				{Name: "b", State: tt.state, Reason: "no heartbeat", Links: []string{"10.0.1.2", "10.0.2.2"}, Incarnation: cluster.Incarnation{Node: "b", Counter: 1}},
			}}
			tt.peer.Node = "b"
			var said string
			for _, w := range warningsOf(s, &event.Local{Node: "a", Quorate: true, Age: time.Minute, Peers: []event.PeerView{tt.peer}}) {
				said += w.Text + "\n"
			}
			if !strings.Contains(said, tt.says) || strings.Contains(said, tt.not) {
				t.Errorf("the status says:\n%s", said)
			}
		})
	}
}

func TestANewDaemonHasNotHeardEveryLink(t *testing.T) {
	self := cluster.Incarnation{Node: "a", Counter: 2, Boot: "one"}
	s := &cluster.State{Members: []cluster.Member{
		{Name: "a", Voter: true, State: cluster.NodeOnline, Links: []string{"10.0.1.1", "10.0.2.1"}, Incarnation: self},
		{Name: "b", Voter: true, State: cluster.NodeOnline, Links: []string{"10.0.1.2", "10.0.2.2"}},
	}}
	peers := []event.PeerView{{Node: "b", Reachable: true, Links: []event.LinkView{{Up: true}}}}
	for age, want := range map[time.Duration]bool{50 * time.Millisecond: false, 2 * time.Second: true} {
		found := warningsOf(s, &event.Local{Node: "a", Quorate: true, Incarnation: self, Age: age, Peers: peers})
		if got := slices.ContainsFunc(found, func(w client.Warning) bool { return w.Code == "link-down" }); got != want {
			t.Errorf("after %v a link is reported down: %t", age, got)
		}
	}
}

func TestAWatchdogDoesNotProveThatANodeIsOff(t *testing.T) {
	s := &cluster.State{Members: []cluster.Member{
		{Name: "a", State: cluster.NodeOnline},
		{Name: "b", State: cluster.NodeFenced, Reason: cluster.WatchdogWaited, Incarnation: cluster.Incarnation{Node: "b", Counter: 1}},
	}}
	s.DeriveFacts()
	var said string
	for _, w := range warningsOf(s, &event.Local{Node: "a", Quorate: true, Age: time.Minute}) {
		said += w.Text + "\n"
	}
	if !strings.Contains(said, "b is offline and has not rejoined") {
		t.Errorf("the status says:\n%s", said)
	}
}
