package timeline

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/config"
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func second(n int) time.Time { return epoch.Add(time.Duration(n) * time.Second) }

// story is a cluster of a and b whose log a test writes. From second 10 on a serves web, and both serve pool.
type story struct {
	*testing.T
	state *cluster.State
}

const services = `resource "web" { agent = "ocf:x:x" }
resource "app" { agent = "ocf:x:x" }
resource "one" { agent = "ocf:x:x" }
clone "pool" { resource = "one" }
resource "pg" { agent = "ocf:x:x" }
clone "db" {
  resource   = "pg"
  promotable = true
}
fence_device "power" { agent = "fence_x" }`

func begin(t *testing.T) *story {
	s := &story{t, &cluster.State{Format: 5, Lineage: cluster.Lineage{ID: "l"}}}
	for _, node := range []string{"a", "b"} {
		s.state.Members = append(s.state.Members, cluster.Member{Name: node, State: cluster.NodeOnline, Reported: true, Incarnation: cluster.Incarnation{Node: node, Counter: 1, Boot: "1"}})
	}
	s.configure(0, services)
	s.run(10, "start web a")
	s.run(10, "start one a")
	s.run(10, "start one b")
	return s
}

func (s *story) at(n int, commands ...cluster.Command) {
	s.Helper()
	next, rejections := history.Apply(s.state, s.state.Index+1, &cluster.Entry{Time: second(n), Commands: commands})
	for _, r := range rejections {
		if r != nil {
			s.Fatal(r)
		}
	}
	s.state = next
}

func (s *story) configure(n int, text string) {
	s.Helper()
	cfg, err := config.Parse(config.Source{Name: "t.hcl", Text: []byte(text)})
	if err != nil {
		s.Fatal(err)
	}
	s.at(n, cluster.Command{Config: &cluster.ConfigChange{Config: *cfg, By: "anna"}})
}

// run records "OPERATION RESOURCE NODE", which has taken a second.
func (s *story) run(n int, what string, changes ...func(*cluster.HistoryEntry)) {
	s.Helper()
	words := strings.Fields(what)
	m := s.state.Member(words[2])
	e := cluster.HistoryEntry{Operation: words[0], CallID: m.LastCall + 1, ExecTime: "1000", TransitionKey: "1:1:0:x"}
	for _, change := range changes {
		change(&e)
	}
	s.at(n, cluster.Command{History: &cluster.HistoryChange{Incarnation: m.Incarnation, Resource: words[1], Entry: e}})
}

func fails(e *cluster.HistoryEntry) { e.RC = cluster.CodeError }

// lose misses a, which has been silent for two seconds, and begins to fence it.
func (s *story) lose(n int) {
	a := s.state.Member("a").Incarnation
	s.at(n, cluster.Command{Node: &cluster.NodeChange{Incarnation: a, State: cluster.NodeLost}},
		cluster.Command{Event: &cluster.Event{Node: "a", Cause: a.Cause(), Stage: "detect", Took: 2 * time.Second, Text: "silent"}},
		cluster.Command{Fence: &cluster.FenceBegin{Target: a, Action: cluster.FenceOff}})
}

func (s *story) fenced(n int, result cluster.FencingResult) {
	s.at(n, cluster.Command{FenceDone: &cluster.FenceEnd{Target: s.state.Member("a").Incarnation, Result: result, Device: "power"}})
}

func (s *story) read() *Timeline {
	return Read(s.state, epoch, second(1000), second(1000), time.Time{})
}

func TestOutages(t *testing.T) {
	for name, c := range map[string]struct {
		play func(*story)
		want string
	}{
		"a move": {func(s *story) { s.run(21, "stop web a"); s.run(25, "start web b") }, "web planned 20+5"},
		"a move that goes wrong": {func(s *story) {
			s.run(21, "stop web a")
			s.run(25, "start web b", fails)
			s.run(30, "start web a")
		}, "web planned 20+4, web unplanned 24+6"},
		"a live migration": {func(s *story) {
			s.run(21, "migrate_to web a")
			s.run(22, "migrate_from web b")
			s.run(23, "stop web a")
		}, ""},
		"a cleanup": {func(s *story) {
			s.at(20, cluster.Command{Forget: &cluster.HistoryForget{}})
			s.run(21, "monitor web b", func(e *cluster.HistoryEntry) { e.RC = cluster.CodeNotRunning })
			s.run(22, "monitor web a")
		}, ""},
		"a lost node, and what depends on it": {func(s *story) {
			s.run(11, "start app b")
			s.lose(22)
			s.run(24, "stop app b")
			s.fenced(25, cluster.FencingOK)
			s.run(27, "start web b")
			s.run(29, "start app b")
		}, "web unplanned 20+7, app unplanned 23+6"},
		"a failure, then people stop it": {func(s *story) {
			s.run(21, "monitor web a", fails)
			s.configure(50, strings.Replace(services, `{ agent = "ocf:x:x" }`, "{\nagent = \"ocf:x:x\"\nmeta = { target_role = \"stopped\" }\n}", 1))
		}, "web unplanned 20+30, web planned 50+950"},
		"no quorum": {func(s *story) {
			byItself := func(e *cluster.HistoryEntry) { e.TransitionKey, e.LastRun = "", second(20).Unix() }
			s.run(90, "stop one a", byItself)
			s.run(90, "stop one b", byItself)
			s.run(92, "start one b")
		}, "pool unplanned 20+72"},
		"a dead node seems to serve until quorum is back": {func(s *story) {
			s.run(90, "stop one a", func(e *cluster.HistoryEntry) { e.TransitionKey, e.LastRun = "", second(24).Unix() })
			s.run(91, "start one a")
			s.at(92, cluster.Command{Node: &cluster.NodeChange{Incarnation: cluster.Incarnation{Node: "b", Counter: 2, Boot: "2"}, State: cluster.NodeJoining}})
			s.at(93, cluster.Command{Event: &cluster.Event{Node: "b", Cause: "b.1", Details: map[string]string{cluster.DeadBy: second(20).Format(time.RFC3339)}}})
		}, "pool unplanned 24+67"},
		"an ordered fencing fails": {func(s *story) {
			s.at(20, cluster.Command{Fence: &cluster.FenceBegin{Target: s.state.Member("a").Incarnation, Action: cluster.FenceOff, Requested: "anna"}})
			s.fenced(80, cluster.FencingFailed)
		}, "web unplanned 20+980"},
		"all lose power": {func(s *story) {
			s.run(11, "start pg a")
			s.run(12, "promote pg b")
			for _, node := range []string{"a", "b"} {
				s.at(900, cluster.Command{Node: &cluster.NodeChange{Incarnation: cluster.Incarnation{Node: node, Counter: 2, Boot: "2"}, State: cluster.NodeJoining}})
			}
			for _, node := range []string{"b", "a"} {
				s.at(901, cluster.Command{Event: &cluster.Event{Node: node, Cause: node + ".1", Details: map[string]string{cluster.DeadBy: second(100).Format(time.RFC3339)}}})
			}
		}, "db unplanned 100+900, pool unplanned 100+900, web unplanned 100+900"},
	} {
		t.Run(name, func(t *testing.T) {
			s := begin(t)
			first := s.state
			before, _ := cluster.EncodeState(first)
			c.play(s)
			var got []string
			for _, o := range s.read().Outages {
				got = append(got, fmt.Sprintf("%s %s %g+%g", o.Service, map[bool]string{true: "planned", false: "unplanned"}[o.Planned], o.Began.Sub(epoch).Seconds(), o.Took.Seconds()))
			}
			if strings.Join(got, ", ") != c.want {
				t.Errorf("got %q, want %s", got, c.want)
			}
			if after, _ := cluster.EncodeState(first); !bytes.Equal(before, after) {
				t.Error("an earlier state was changed")
			}
		})
	}
}

func TestAFailoverAndAMomentInIt(t *testing.T) {
	stages := func(s *story) (text string) {
		f := s.read().Failovers[0]
		for _, x := range f.Stages {
			text += fmt.Sprint(x.Name, " ", x.Took, " ")
		}
		return fmt.Sprint(text, f.Open)
	}
	stuck, s := begin(t), begin(t)
	stuck.lose(22)
	if stuck.fenced(40, cluster.FencingFailed); stages(stuck) != "detect 2s fence 18s wait 16m0s true" {
		t.Error(stages(stuck))
	}
	s.lose(22)
	s.fenced(25, cluster.FencingOK)
	if s.run(29, "start web b"); stages(s) != "detect 2s fence 3s start 4s false" {
		t.Error(stages(s))
	}
	for n, want := range map[int]string{15: "online [a b] [a]", 21: "lost [b] []", 29: "fenced [b] [b]"} {
		then := Read(s.state, second(n), second(n), second(1000), time.Time{})
		if got := fmt.Sprint(then.Nodes[0].Spans[0].State, " ", then.Services[0].Spans[0].On, then.Services[1].Spans[0].On); got != want {
			t.Errorf("at %d: %s, want %s", n, got, want)
		}
	}
	if orders := s.read().Orders; len(orders) != 1 || orders[0].By != "anna" {
		t.Errorf("%+v", orders)
	}
	proven := s.state.Chronicle.Node("a").Fenced
	if s.configure(50, strings.Replace(services, "fence_x", "fence_y", 1)); proven.Took != 3*time.Second || s.state.Chronicle.Node("a").Fenced != nil {
		t.Error("a fencing proves the device as it was then, and no other")
	}
}

// A service that fails every three hours for more than a year fills no state, and its totals stay right.
func TestTotalsOutliveTheirSpans(t *testing.T) {
	const times = 3500
	s := begin(t)
	for h := 1; h <= times; h++ {
		s.run(10800*h+1, "monitor web a", fails)
		s.run(10800*h+108, "start web a")
	}
	now := second(10800 * (times + 1))
	if a := Availabilities(s.state, epoch, now, time.Time{})[0]; a.Unplanned != (cluster.Downtime{Count: times, Total: times * 108 * time.Second, Longest: 108 * time.Second}) {
		t.Errorf("%+v", a)
	}
	if a := Availabilities(s.state, now.AddDate(0, 0, -30), now, time.Time{})[0]; fmt.Sprintf("%.4f", a.Ratio) != "0.9900" || a.From.After(now.AddDate(0, 0, -29)) {
		t.Errorf("%+v", a)
	}
	if r := s.state.Chronicle.Services[1]; len(r.Spans) > 400 || len(r.Sums) > 400 {
		t.Errorf("%d spans, %d sums", len(r.Spans), len(r.Sums))
	}
}
