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

func TestNoQuorum(t *testing.T) {
	const duringOutage = "it restarts while a service is down"
	restarting := func(silent time.Duration) []event.PeerView {
		return []event.PeerView{{Node: "b", Restarting: true, Links: []event.LinkView{{Age: silent}}}}
	}
	for _, tt := range []struct {
		name, voters   string
		peers          []event.PeerView
		severity, text string
	}{
		{"one of three is left", "abc", nil, "error", "a has no quorum, and begins to stop its services within 24s unless"},
		{"one of two is left", "ab", nil, "error", "a has no quorum: "},
		{"the other daemon restarts", "ab", restarting(time.Second), "warning", "a has no quorum while the daemon of b restarts"},
		{duringOutage, "ab", restarting(time.Second), "error", "a has no quorum: "},
		{"the other daemon is overdue", "ab", restarting(10 * time.Second), "error", "a has no quorum: "},
		{"another voter is missing too", "abc", restarting(time.Second), "error", "a has no quorum, and begins to stop"},
	} {
		s := &cluster.State{Config: cluster.Config{Resources: []cluster.Resource{{ID: "web", Kind: cluster.Primitive}}}}
		for name := range strings.SplitSeq(tt.voters, "") {
			s.Members = append(s.Members, cluster.Member{Name: name, Voter: true, State: cluster.NodeOnline})
		}
		s.Members[0].History = []cluster.ResourceHistory{{ID: "web", Operations: []cluster.HistoryEntry{{Operation: "start", CallID: 1}}}}
		if tt.name == duringOutage {
			s.Facts.Services = []*cluster.ServiceFacts{{Name: "web", State: cluster.ServiceDown}}
		}
		found := false
		for _, w := range warningsOf(s, &event.Local{Node: "a", Contact: 10 * time.Second, Peers: tt.peers}) {
			found = found || w.Code == NoQuorum
			if w.Code == NoQuorum && (w.Severity != tt.severity || !strings.HasPrefix(w.Text, tt.text)) {
				t.Errorf("%s: %s: %s", tt.name, w.Severity, w.Text)
			}
		}
		if !found {
			t.Errorf("%s: no problem", tt.name)
		}
	}
}

func TestNoQuorumRightAfterARestart(t *testing.T) {
	s := &cluster.State{Members: []cluster.Member{
		{Name: "a", Voter: true, State: cluster.NodeOnline, Incarnation: cluster.Incarnation{Node: "a", Counter: 1, Boot: "one"}}, {Name: "b", Voter: true, State: cluster.NodeOnline},
	}}
	for _, tt := range []struct {
		boot     string
		age      time.Duration
		critical bool
	}{{"one", time.Second, false}, {"one", 10 * time.Second, true}, {"two", time.Second, true}} {
		found := warningsOf(s, &event.Local{Node: "a", Contact: -1, Age: tt.age, Restarted: true, Incarnation: cluster.Incarnation{Node: "a", Counter: 2, Boot: tt.boot}})
		i := slices.IndexFunc(found, func(w client.Warning) bool { return w.Code == NoQuorum })
		if i < 0 || Critical(found[i:i+1]) != tt.critical {
			t.Errorf("%+v: %+v", tt, found)
		}
	}
}

// Without quorum the log still shows a service as running after this node has stopped it.
func TestARestartHidesNoServiceThatWasGivenUp(t *testing.T) {
	running := []cluster.ResourceHistory{{ID: "web", Operations: []cluster.HistoryEntry{{Operation: "start", CallID: 1}}}}
	s := &cluster.State{Config: cluster.Config{Resources: []cluster.Resource{{ID: "web", Kind: cluster.Primitive}}}, Members: []cluster.Member{
		{Name: "a", Voter: true, State: cluster.NodeOnline, Incarnation: cluster.Incarnation{Node: "a", Counter: 1, Boot: "one"}, History: running},
		{Name: "b", Voter: true, State: cluster.NodeOnline},
	}}
	s.Facts.Services = []*cluster.ServiceFacts{{Name: "web", State: cluster.ServiceServing, On: []string{"a"}}}
	for severity, own := range map[string][]cluster.ResourceHistory{"warning": running, "error": {}} {
		w := noQuorumOf(t, s, &event.Local{Node: "a", Contact: -1, Restarted: true, Incarnation: cluster.Incarnation{Node: "a", Counter: 2, Boot: "one"}, Own: own})
		if w.Severity != severity {
			t.Errorf("with %+v: %s: %s", own, w.Severity, w.Text)
		}
	}
}

func TestMayBeStale(t *testing.T) {
	warns := func(members string, l event.Local) bool {
		s := &cluster.State{}
		for name := range strings.SplitSeq(members, "") {
			s.Members = append(s.Members, cluster.Member{Name: name, State: cluster.NodeOnline})
		}
		return slices.ContainsFunc(warningsOf(s, &l), func(w client.Warning) bool { return w.Code == "may-be-stale" })
	}
	alone := event.Local{Node: "a", Quorate: true, Unheard: "b"}
	if !warns("ab", alone) {
		t.Error("no warning")
	}
	if warns("a", alone) || warns("ab", event.Local{Node: "a", Quorate: true}) {
		t.Error("a warning about a node that was removed or heard")
	}
}

func noQuorumOf(t *testing.T, s *cluster.State, l *event.Local) client.Warning {
	t.Helper()
	found := warningsOf(s, l)
	i := slices.IndexFunc(found, func(w client.Warning) bool { return w.Code == NoQuorum })
	if i < 0 {
		t.Fatalf("no such problem: %+v", found)
	}
	return found[i]
}

func TestStagesOfARestart(t *testing.T) {
	const calm, lost = "needs no action", "bring back b"
	dead := cluster.Detection{}.Resolve().DeadTime
	for _, tt := range []struct {
		name         string
		state        cluster.NodeState
		logged       uint64
		age, contact time.Duration
		reachable    bool
		severity     string
		hint         string
	}{
		{"nobody is heard yet", cluster.NodeOnline, 1, dead / 2, -1, false, "warning", calm},
		{"nobody is heard after the dead time", cluster.NodeOnline, 1, dead + 1, -1, false, "error", lost},
		{"the peer is heard after the dead time", cluster.NodeOnline, 1, dead + 1, -1, true, "warning", calm},
		{"joining without a lease", cluster.NodeJoining, 2, dead / 2, -1, true, "warning", calm},
		{"online without a lease", cluster.NodeOnline, 2, dead / 2, -1, true, "warning", calm},
		{"a lease without a leader", cluster.NodeOnline, 1, dead / 2, 0, true, "warning", calm},
		{"the peer is lost after the restart", cluster.NodeOnline, 2, dead + 1, dead, false, "error", lost},
		{"no leader for long", cluster.NodeOnline, 2, time.Minute, -1, true, "error", "all voters are reachable"},
	} {
		s := &cluster.State{Members: []cluster.Member{
			{Name: "a", Voter: true, State: tt.state, Incarnation: cluster.Incarnation{Node: "a", Counter: tt.logged, Boot: "one"}}, {Name: "b", Voter: true, State: cluster.NodeOnline},
		}}
		w := noQuorumOf(t, s, &event.Local{
			Node: "a", Age: tt.age, Contact: tt.contact, Restarted: true, Incarnation: cluster.Incarnation{Node: "a", Counter: 2, Boot: "one"},
			Peers: []event.PeerView{{Node: "b", Reachable: tt.reachable}},
		})
		if w.Severity != tt.severity || !strings.Contains(w.Hint, tt.hint) {
			t.Errorf("%s: %s: %s", tt.name, w.Severity, w.Hint)
		}
	}
}

func TestOnlyVoterAwaitsItsPeer(t *testing.T) {
	s := &cluster.State{Members: []cluster.Member{{Name: "a", Voter: true, State: cluster.NodeOnline}, {Name: "b", State: cluster.NodeFenced}}}
	for _, tt := range []struct {
		awaited     event.Awaited
		unconfirmed bool
	}{{event.Awaited{Node: "b"}, true}, {event.Awaited{Node: "b", Power: "on"}, false}, {event.Awaited{Node: "b", Sign: event.SignRefuses}, false}} {
		hint := noQuorumOf(t, s, &event.Local{Node: "a", Contact: -1, Awaited: []event.Awaited{tt.awaited}}).Hint
		if !strings.HasPrefix(hint, "it waits for b") || strings.Contains(hint, "no fence device confirms that b has no power") != tt.unconfirmed {
			t.Errorf("%+v: %s", tt.awaited, hint)
		}
	}
}

func TestPeerIsNoSuspectBeforeARestartedDaemonCanHearIt(t *testing.T) {
	s := &cluster.State{Members: []cluster.Member{
		{Name: "a", Voter: true, State: cluster.NodeOnline, Incarnation: cluster.Incarnation{Node: "a", Counter: 1, Boot: "one"}}, {Name: "b", Voter: true, State: cluster.NodeOnline},
	}}
	dead := s.Config.Detection.Resolve().DeadTime
	for age, suspect := range map[time.Duration]bool{dead / 2: false, dead + 1: true} {
		found := warningsOf(s, &event.Local{Node: "a", Contact: -1, Age: age, Suspect: "b", Restarted: true, Incarnation: cluster.Incarnation{Node: "a", Counter: 2, Boot: "one"}})
		if slices.ContainsFunc(found, func(w client.Warning) bool { return w.Code == "peer-suspect" }) != suspect {
			t.Errorf("after %v: %+v", age, found)
		}
	}
}

func TestRestartedDaemonDoesNotPromiseToWinTheRace(t *testing.T) {
	s := &cluster.State{Members: []cluster.Member{
		{Name: "a", Voter: true, State: cluster.NodeOnline, Incarnation: cluster.Incarnation{Node: "a", Counter: 1, Boot: "one"}}, {Name: "b", Voter: true, State: cluster.NodeOnline},
	}}
	for _, unreached := range []bool{true, false} {
		found := warningsOf(s, &event.Local{Node: "a", Contact: -1, Unmet: unreached, Age: 10 * time.Second, Suspect: "b", Restarted: true, Incarnation: cluster.Incarnation{Node: "a", Counter: 2, Boot: "one"}})
		w := found[slices.IndexFunc(found, func(w client.Warning) bool { return w.Code == "peer-suspect" })]
		if strings.Contains(w.Text, "may fence a first") != unreached || strings.Contains(w.Hint, "needs no action") == unreached {
			t.Errorf("unreached %v: %s: %s", unreached, w.Text, w.Hint)
		}
	}
}
