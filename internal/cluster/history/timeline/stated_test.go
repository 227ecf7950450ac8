package timeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

// stateAt commits a statement about the address "ip".
func (s *story) stateAt(n int, node string, x cluster.Statement) {
	s.Helper()
	s.stateOf("ip", n, node, x)
}

func (s *story) stateOf(resource string, n int, node string, x cluster.Statement) {
	s.Helper()
	x.Node, x.Resource, x.ID = node, resource, fmt.Sprint(x.Site, x.Serves, x.From)
	s.at(n, cluster.Command{Event: cluster.StatementsEvent("a statement", []cluster.Statement{x})})
}

// failure lies between two passes. Without the last two moments it is open.
func failure(site string, passed, first int, end ...int) cluster.Statement {
	x := cluster.Statement{Site: site, Why: "it answered 502", Earliest: second(passed), From: second(first)}
	if end != nil {
		x.To, x.Latest = second(end[0]), second(end[1])
	}
	return x
}

func service(site string, from, to int) cluster.Statement {
	return cluster.Statement{Site: site, Serves: true, From: second(from), To: second(to)}
}

// summary returns the outages of "front" until second 100, with their ranges, and the unobserved time.
func (s *story) summary() string {
	var parts []string
	t := ReadNamed(s.state, epoch, second(100), second(100), time.Time{})
	for _, o := range slices.Concat(t.Outages, t.SiteOutages) {
		if o.Service != "front" {
			continue
		}
		least, most := (o.Took - o.Uncertain).Seconds(), o.Took.Seconds()
		parts = append(parts, fmt.Sprintf("%s%g: %g-%g %s", o.Site, o.Began.Sub(epoch).Seconds(), least, most, o.To))
	}
	for _, a := range NamedAvailabilities(s.state, epoch, second(100), time.Time{}) {
		if a.Service == "front" && a.Unobserved > 0 {
			parts = append(parts, fmt.Sprint("unobserved ", a.Unobserved))
		}
	}
	return strings.Join(parts, ", ")
}

func TestStatementsGiveTheDowntime(t *testing.T) {
	for name, c := range map[string]struct {
		play func(*story)
		want string
	}{
		"a port is closed until the address moves": {func(s *story) {
			s.stateAt(26, "a", failure("", 20, 22))
			s.holds(29, "b", "ip")
			s.holds(29, "a")
			s.stateAt(30, "a", failure("", 20, 22, 29, 29))
		}, "20: 7-9 [b]"},
		"a failure shows only after the move": {func(s *story) {
			s.holds(23, "b", "ip")
			s.holds(23, "a")
			s.stateAt(26, "a", failure("", 20, 23, 23, 23))
		}, "20: 0-3 [b]"},
		"a failure lasts": {func(s *story) { s.stateAt(26, "a", failure("", 20, 22)) }, "20: 78-80 []"},
		"the log learns late of a failure and of its end": {func(s *story) {
			s.checks(23, "b", cluster.CheckFailed)
			s.checks(23, "a", cluster.CheckFailed)
			s.checks(40, "a", "")
			s.stateAt(40, "a", failure("", 20, 21, 34, 35))
			recovery := service("", 35, 40)
			recovery.Earliest = second(34)
			s.stateAt(40, "a", recovery)
		}, "20: 13-15 [a]"},
		"a site fails on the holder": {func(s *story) {
			s.stateAt(24, "a", failure("/", 20, 21, 23, 23))
		}, "/20: 2-3 []"},
		"a site fails with all others": {func(s *story) {
			s.stateAt(24, "a", failure("/", 19, 21, 23, 23))
			s.stateAt(24, "a", failure("", 20, 22, 23, 23))
		}, "20: 1-3 [a]"},
		"a site that is not checked": {func(s *story) { s.stateAt(24, "a", failure("old", 20, 21, 23, 23)) }, ""},
		"a holder dies while it fails": {func(s *story) {
			s.stateAt(23, "a", failure("", 20, 21))
			s.lose(32)
			s.holds(33, "b", "ip")
		}, "20: 12-13 [b]"},
		"a holder outlives its daemon": {func(s *story) {
			s.loseSince(20, 30)
			s.holds(40, "b", "ip")
			s.stateAt(41, "b", cluster.Statement{Serves: true, InDoubt: true, From: second(22), To: second(30), Latest: second(32)})
		}, "30: 8-10 [b], unobserved 10s"},
		"a silent holder is not lost": {func(s *story) {
			s.stateAt(41, "b", cluster.Statement{Serves: true, InDoubt: true, From: second(22), To: second(30), Latest: second(32)})
		}, ""},
		"a holder dies just after it has recovered": {func(s *story) {
			s.stateAt(31, "a", failure("", 20, 21, 30, 31))
			recovery := service("", 31, 31)
			recovery.To = recovery.To.Add(250 * time.Millisecond)
			s.stateAt(32, "a", recovery)
			s.lose(32)
			s.holds(40, "b", "ip")
		}, "20: 9-11 [a], 31.25: 8.75-8.75 [b]"},
		"a backup takes over without quorum": {func(s *story) {
			s.at(60, cluster.Command{Event: cluster.Gap{From: second(22), To: second(60)}.Event("b")})
			s.loseSince(20, 60)
			s.holds(61, "b", "ip")
			s.stateAt(61, "b", service("", 21, 61))
		}, "20: 0.9-1 [b]"},
		"a holder serves throughout a time without quorum": {func(s *story) {
			s.gap(20, 60)
			s.stateAt(60, "a", service("", 10, 59))
		}, ""},
		"a holder boots without quorum": {func(s *story) {
			s.gap(20, 60)
			s.stateAt(60, "a", service("", 45, 60))
		}, "unobserved 25s"},
		"a holder that was cut off is replaced": {func(s *story) {
			s.lose(22)
			s.holds(23, "b", "ip")
			s.stateAt(60, "a", service("", 10, 59))
		}, "20: 2.9-3 [b]"},
		"a holder that was replaced goes on failing": {func(s *story) {
			s.lose(22)
			s.holds(23, "b", "ip")
			s.stateAt(60, "a", failure("", 24, 25, 58, 59))
			s.stateAt(60, "a", failure("/", 24, 25, 40, 41))
		}, "20: 2.9-3 [b]"},
		"a holder is replaced without noticing": {func(s *story) {
			s.lose(22)
			s.holds(23, "b", "ip")
			s.stateAt(60, "a", failure("", 15, 16, 58, 59))
		}, "15: 7-8 [b]"},
		"a backup fails without quorum": {func(s *story) {
			s.gap(20, 60)
			s.stateAt(60, "a", service("", 10, 59))
			s.stateAt(60, "b", failure("", 30, 31, 40, 41))
		}, "30: 9-11 [a]"},
		"the holder loses its gateway": {func(s *story) {
			doubt := failure("", 20, 22, 50, 50)
			doubt.InDoubt = true
			s.stateAt(51, "a", doubt)
		}, "unobserved 30s"},
		"one instance fails behind a balancer": {func(s *story) {
			s.stateOf("front", 40, "a", failure("/", 20, 21, 34, 35))
		}, ""},
		"all instances fail behind a balancer": {func(s *story) {
			s.stateOf("front", 40, "a", failure("/", 20, 21, 34, 35))
			s.stateOf("front", 40, "b", failure("/", 22, 24, 36, 37))
		}, "/22: 10-13 []"},
		"one instance is overloaded behind a balancer": {func(s *story) {
			result := cluster.CheckResult{Key: cluster.CheckKey(cluster.Check{HTTP: "/"}), Name: "/", State: cluster.CheckFailed, Load: true}
			reports := map[string]cluster.CheckReport{"nginx": {Results: []cluster.CheckResult{result}, Serves: true}}
			s.at(28, cluster.SetCheckReports(s.state, s.state.Member("a"), reports)...)
			s.at(35, cluster.SetCheckReports(s.state, s.state.Member("a"), nil)...)
			s.stateOf("front", 40, "a", failure("/", 20, 21, 35, 35))
		}, "/20: 14-15 []"},
		"the instances fail in turn": {func(s *story) {
			s.stateOf("front", 40, "a", failure("", 20, 21, 24, 25))
			s.stateOf("front", 40, "b", failure("", 30, 31, 36, 37))
		}, ""},
		"an instance returns while the other still fails": {func(s *story) {
			s.run(15, "stop nginx b")
			s.stateOf("front", 23, "a", failure("", 20, 21))
			s.run(50, "start nginx b")
		}, "20: 29-30 [a]"},
		"an instance stops beside one that fails": {func(s *story) {
			s.stateOf("front", 23, "a", failure("", 20, 21))
			s.run(70, "stop nginx b")
		}, "69: 31-31 []"},
		"the last holder shuts down": {func(s *story) {
			s.run(15, "stop ip b")
			s.at(20, cluster.Command{Node: &cluster.NodeChange{Incarnation: s.state.Member("a").Incarnation, State: cluster.NodeLeaving}})
			s.holds(25, "a")
		}, "23: 75-77 []"},
		"a statement about the future": {func(s *story) {
			s.stateAt(30, "a", failure("", 20, 20, 90, 90))
		}, "20: 10-10 [a]"},
	} {
		t.Run(name, func(t *testing.T) {
			s := beginSite(t)
			c.play(s)
			if got := s.summary(); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			stored, err := cluster.EncodeState(s.state)
			if err != nil {
				t.Fatal(err)
			}
			if s.state, err = cluster.DecodeState(stored, cluster.Format); err != nil {
				t.Fatal(err)
			}
			if got := s.summary(); got != c.want {
				t.Errorf("after a snapshot: got %q, want %q", got, c.want)
			}
		})
	}
}

func TestOverlappingStatementsDoNotMultiply(t *testing.T) {
	f := instanceFailures{merged: map[failureKind][]cluster.Statement{}}
	span := Span{From: epoch, State: cluster.SpanServing}
	for n := range 12 {
		span.On = append(span.On, fmt.Sprint(n))
		for _, x := range []cluster.Statement{failure("", 20, 21, 34, 35), failure("", 21, 22, 36, 37)} {
			x.Node = fmt.Sprint(n)
			f.all = append(f.all, x)
		}
	}
	if parts := f.whileAllFail(f.all[0], []Span{span}); len(parts) != 1 {
		t.Errorf("one failure has become %d", len(parts))
	}
}

func TestALossHasTheOutageThatNamesNoCause(t *testing.T) {
	s := beginSite(t)
	s.holds(11, "b", "ip")
	s.holds(11, "a")
	s.lose(22)
	s.stateAt(45, "b", failure("", 19, 21, 40, 41))
	failovers := ReadNamed(s.state, epoch, second(100), second(100), time.Time{}).Failovers
	isOfFront := func(o Outage) bool { return o.Service == "front" }
	if len(failovers) != 1 || !slices.ContainsFunc(failovers[0].Outages, isOfFront) {
		t.Errorf("got %+v", failovers)
	}
}

// loseSince commits the loss of a long after its last heartbeat.
func (s *story) loseSince(dead, n int) {
	s.lose(n)
	details := map[string]string{cluster.DeadBy: second(dead).Format(time.RFC3339)}
	cause := s.state.Member("a").Incarnation.Cause()
	s.at(n, cluster.Command{Event: &cluster.Event{Node: "a", Cause: cause, Details: details}})
}

func TestAMessageHasTheRangeOfAStatedOutage(t *testing.T) {
	s := beginSite(t)
	s.gap(15, 60)
	s.stateAt(60, "a", service("", 10, 21))
	s.stateAt(60, "a", failure("", 20, 21, 30, 31))
	s.stateAt(60, "a", service("", 31, 60))
	total, count := Total(EndedOutages(s.state, cluster.NamedServiceOf(s.state, "ip")), epoch)
	if count != 1 || total.Took != 11*time.Second || total.Uncertain != 2*time.Second || total.Why != "it answered 502" {
		t.Errorf("got %+v of %d outages", total, count)
	}
}

func TestAMessageHasADoubtAsAnUpperLimit(t *testing.T) {
	s := beginSite(t)
	doubt := failure("", 20, 22, 50, 50)
	doubt.InDoubt = true
	s.stateAt(51, "a", doubt)
	total, count := Total(EndedOutages(s.state, cluster.NamedServiceOf(s.state, "ip")), epoch)
	if count != 1 || total.Took != 30*time.Second || total.Uncertain != total.Took {
		t.Errorf("got %+v of %d outages", total, count)
	}
}

func TestStatementsAreBounded(t *testing.T) {
	s := beginSite(t)
	for n := 20; n < 2020; n += 4 {
		s.stateAt(n+2, "a", failure("", n, n, n+1, n+1))
	}
	if kept := len(s.state.Chronicle.Statements["ip"]); kept != 400 {
		t.Errorf("%d statements are kept", kept)
	}
	if s.configure(3000, services); len(s.state.Chronicle.Statements) > 0 {
		t.Error("the statements outlast their resource")
	}
}

func TestAHangHasTheReasonOfTheLog(t *testing.T) {
	s := beginSite(t)
	s.run(23, "monitor web a", fails)
	hang := failure("", 20, 22, 23, 23)
	hang.Node, hang.Resource, hang.Why = "a", "web", cluster.MonitorHung
	s.at(23, cluster.Command{Event: cluster.StatementsEvent("a statement", []cluster.Statement{hang})})
	s.run(25, "start web a")
	o := s.read().Outages[0]
	if o.Took != 5*time.Second || o.Uncertain != 2*time.Second || !strings.HasPrefix(o.Why, "monitor of web failed") {
		t.Errorf("got %+v", o)
	}
}

func TestAServiceMayOutliveItsDaemon(t *testing.T) {
	for boot, want := range map[string]time.Duration{"": 5 * time.Second, " and another": 100 * time.Millisecond} {
		s := begin(t)
		next := s.state.Member("a").Incarnation
		s.at(20, cluster.Command{Node: &cluster.NodeChange{Incarnation: next, State: cluster.NodeLost}})
		next.Counter, next.Boot = next.Counter+1, next.Boot+boot
		s.at(25, cluster.Command{Node: &cluster.NodeChange{Incarnation: next, State: cluster.NodeJoining}})
		if got := s.read().Outages[0]; got.Uncertain != want {
			t.Errorf("after the boot %q, %v of the outage is uncertain, want %v", next.Boot, got.Uncertain, want)
		}
	}
}

func TestADaemonMayReturnAfterTheFailover(t *testing.T) {
	s := begin(t)
	next := s.state.Member("a").Incarnation
	s.at(20, cluster.Command{Node: &cluster.NodeChange{Incarnation: next, State: cluster.NodeLost}})
	s.run(23, "start web b")
	next.Counter++
	s.at(25, cluster.Command{Node: &cluster.NodeChange{Incarnation: next, State: cluster.NodeJoining}})
	if got := s.read().Outages[0]; got.Open || got.Uncertain != 3*time.Second {
		t.Errorf("got %+v", got)
	}
}
