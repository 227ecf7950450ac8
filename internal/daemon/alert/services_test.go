package alert

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
)

// shop is a world with the stateless service web on both nodes, and a dispatcher on the node a.
type shop struct {
	*world
	t       *testing.T
	leader  tracker
	own     localWatch
	courier *courier
}

func newShop(t *testing.T, w *world) *shop {
	w.state.Format = cluster.Format
	cfg := w.state.Config
	cfg.Alerts[0].Select = []string{cluster.TopicServices}
	cfg.Resources = []cluster.Resource{{
		ID: "web-clone", Kind: cluster.Clone, Meta: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "stateless", Value: "true"}}}},
		Children: []cluster.Resource{{ID: "web", Kind: cluster.Primitive}},
	}}
	w.state = w.state.WithConfig(cfg)
	w.state.Members[0].Reported, w.state.Members[1].Reported = true, true
	s := &shop{world: w, t: t, courier: w.courier("a")}
	s.result("start", 0, "a", "b")
	s.pass(10)
	return s
}

func (s *shop) result(operation string, rc int, nodes ...string) {
	for _, node := range nodes {
		m := s.state.Member(node)
		entry := cluster.HistoryEntry{Operation: operation, RC: rc, CallID: m.LastCall + 1}
		change := &cluster.HistoryChange{Incarnation: m.Incarnation, Resource: "web", Entry: entry}
		if reply := s.Request(s.t.Context(), event.Request{Commands: []cluster.Command{{History: change}}}); reply.Err != nil {
			s.t.Fatal(reply.Err)
		}
	}
}

// pass runs the dispatcher's loop for some seconds.
func (s *shop) pass(seconds int) {
	for range seconds {
		s.now = s.now.Add(time.Second)
		state, local := s.courier.Node.State()
		if changes := s.leader.look(state, local, s.now); changes != nil {
			s.courier.commit(s.t.Context(), changes...)
		}
		news := s.own.look(state, local, s.courier.told.hasAny(state), s.now)
		for s.courier.step(s.t.Context(), news, s.now) {
		}
	}
}

// partition ends the quorum of a, which goes on serving.
func (s *shop) partition() { s.world.leader = "" }
func (s *shop) heal()      { s.world.leader = "a" }

func TestOneMessageForEachChangeOfAService(t *testing.T) {
	for name, c := range map[string]struct {
		play func(*shop)
		want string
	}{
		"nothing happens": {func(*shop) {}, ""},
		"the spare fails for a moment": {func(s *shop) {
			s.result("monitor", 1, "b")
			s.pass(2)
			s.result("start", 0, "b")
		}, ""},
		"the spare is lost and returns": {func(s *shop) {
			s.result("monitor", 1, "b")
			s.pass(60)
			s.result("start", 0, "b")
		}, "at-risk up"},
		"an outage between two looks": {func(s *shop) {
			s.result("monitor", 1, "a", "b")
			s.now = s.now.Add(time.Second / 2)
			s.result("start", 0, "a", "b")
		}, "up"},
		"an outage that lasts": {func(s *shop) {
			s.result("monitor", 1, "a", "b")
			s.pass(60)
			s.result("start", 0, "a")
			s.pass(1)
			s.result("start", 0, "b")
		}, "down up"},
		"an outage before the first message": {func(s *shop) {
			next := *s.state
			next.Outbox.Services = nil
			s.state = &next
			s.result("monitor", 1, "a", "b")
		}, "down"},
		"a new leader repeats nothing": {func(s *shop) {
			s.result("monitor", 1, "b")
			s.pass(10)
			s.leader = tracker{}
		}, "at-risk"},
		"a service that is removed": {func(s *shop) {
			s.result("monitor", 1, "b")
			s.pass(10)
			cfg := s.state.Config
			cfg.Resources = nil
			s.state = s.state.WithConfig(cfg)
		}, "at-risk stopped"},
		"an election": {func(s *shop) {
			s.partition()
			s.pass(5)
			s.heal()
		}, ""},
		"the other host is away for a minute": {func(s *shop) {
			s.partition()
			s.pass(60)
			s.heal()
		}, "at-risk(a) up"},
		"the message of a partition arrives after the leader's": {func(s *shop) {
			s.partition()
			for s.got == nil {
				s.pass(1)
			}
			next := *s.state
			newer := *next.Outbox.Services[0]
			newer.Time = s.now.Add(time.Microsecond) // The delivery was under way then.
			next.Outbox.Services = []*cluster.Notice{&newer}
			s.state = &next
			s.heal()
		}, "at-risk(a) up"},
		"a failed spare is configured away": {func(s *shop) {
			s.result("monitor", 1, "b")
			s.pass(10)
			cfg := s.state.Config
			cfg.Locations = []cluster.Location{{ID: "off-b", Resource: "web-clone", Node: "b", Score: "-" + cluster.Infinity}}
			s.state = s.state.WithConfig(cfg)
		}, "at-risk at-risk"},
		"quorum is lost after the spare": {func(s *shop) {
			s.result("monitor", 1, "b")
			s.pass(10)
			s.partition()
		}, "at-risk at-risk(a)"},
		"a clock is behind the end of an outage": {func(s *shop) {
			s.result("monitor", 1, "a", "b")
			s.now = s.now.Add(time.Second)
			s.result("start", 0, "a", "b")
			s.now, s.leader = s.now.Add(-5*time.Second), tracker{}
			s.pass(600)
		}, "up"},
		"a clock was a year ahead": {func(s *shop) {
			outage := func() {
				s.result("monitor", 1, "a", "b")
				s.now = s.now.Add(time.Second)
				s.result("start", 0, "a", "b")
				s.pass(60)
			}
			s.now = s.now.AddDate(1, 0, 0)
			outage()
			s.now, s.leader = s.now.AddDate(-1, 0, 0), tracker{}
			s.pass(60)
			outage()
		}, "up up"},
		"it crashes every six seconds for a minute": {func(s *shop) {
			for range 10 {
				s.result("monitor", 1, "a", "b")
				s.pass(1)
				s.result("start", 0, "a", "b")
				s.pass(5)
			}
		}, "up up up"},
		"the node is removed while it has no quorum": {func(s *shop) {
			s.partition()
			s.pass(60)
			s.removedBy = "b"
		}, "at-risk(a) stopped"},
		"the leader reports the end of a partition": {func(s *shop) {
			s.partition()
			s.pass(60)
			s.heal()
			s.result("monitor", 1, "a", "b")
		}, "at-risk(a) down"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, newWorld(t))
			c.play(s)
			s.pass(60)
			var states []string
			for _, m := range s.got {
				if m.Kind != cluster.NoticeService || m.Object != "web" || m.Service != "web" {
					t.Errorf("%+v", m)
				}
				states = append(states, strings.TrimSuffix(m.State+"("+m.SeenFrom+")", "()"))
			}
			if got := strings.Join(states, " "); got != c.want {
				t.Errorf("sent %q, want %q: %+v", got, c.want, s.got)
			}
		})
	}
}

func TestAFlappingServiceIsReported(t *testing.T) {
	s := newShop(t, newWorld(t))
	for range 30 {
		s.result("monitor", 1, "a", "b")
		s.pass(1)
		s.result("start", 0, "a", "b")
		s.pass(1)
	}
	if n := len(s.got); n < 1 || n > 2 {
		t.Errorf("%d messages in a minute: %+v", n, s.got)
	}
}

// Each mock keeps the severities of the open alerts by their identity.
var pagers = map[string]func(open map[string]string, body []byte) error{
	cluster.AlertPagerDuty: func(open map[string]string, body []byte) error {
		var e struct {
			Action  string `json:"event_action"`
			Key     string `json:"dedup_key"`
			Payload struct{ Severity string }
		}
		err := json.Unmarshal(body, &e)
		if e.Action == "resolve" {
			delete(open, e.Key)
		} else if open[e.Key] == "" { // a further trigger changes nothing
			open[e.Key] = e.Payload.Severity
		}
		return err
	},
	cluster.Alertmanager: func(open map[string]string, body []byte) error {
		var alerts []postableAlert
		err := json.Unmarshal(body, &alerts)
		for _, a := range alerts {
			identity := fmt.Sprint(a.Labels)
			if open[identity] = a.Labels["severity"]; a.EndsAt.Before(time.Now().Add(shortLifetime / 2)) {
				delete(open, identity)
			}
		}
		return err
	},
}

func TestPagersKeepOneAlertForEachService(t *testing.T) {
	for agent, mock := range pagers {
		t.Run(agent, func(t *testing.T) {
			w, open := newWorld(t), map[string]string{}
			w.now = w.now.Add(-time.Hour) // the mock's clock is never behind
			w.serve(t, agent, func(_ *http.Request, body []byte) error { return mock(open, body) })
			s := newShop(t, w)
			for _, step := range []struct {
				what string
				do   func()
				want string
			}{
				{"the spare fails", func() { s.result("monitor", 1, "b") }, "warning"},
				{"the other fails too", func() { s.result("monitor", 1, "a") }, "critical"},
				{"one returns", func() { s.result("start", 0, "a") }, "warning"},
				{"both serve", func() { s.result("start", 0, "b") }, ""},
				{"quorum is lost", s.partition, "warning"},
				{"it returns, and the service fails", func() { s.heal(); s.result("monitor", 1, "a", "b") }, "critical"},
				{"the repair", func() { s.result("start", 0, "a", "b") }, ""},
			} {
				step.do()
				s.pass(70)
				if got := strings.Join(slices.Sorted(maps.Values(open)), " "); got != step.want {
					t.Fatalf("%s: open are %q, want %q", step.what, got, step.want)
				}
			}
		})
	}
}

func TestWhatPagesAgain(t *testing.T) {
	inState := func(state client.ClientState, node string, sites ...string) health.ServiceAlert {
		return health.ServiceAlert{HasLabels: true, NamedService: client.NamedService{
			Name: "web", State: state, On: strings.Fields(node), NeedsAction: true, SitesDown: sites,
		}}
	}
	now := time.Now()
	last := inState(client.StateAtRisk, "a", "blog", "shop").Notice(nil, now)
	for name, c := range map[string]struct {
		next   health.ServiceAlert
		atOnce bool
		events string
	}{
		"an outage":       {inState(client.StateDown, ""), true, "resolve trigger"},
		"a further site":  {inState(client.StateAtRisk, "a", "blog", "shop", "wiki"), true, "resolve trigger"},
		"another site":    {inState(client.StateAtRisk, "a", "blog", "wiki"), true, "resolve trigger"},
		"a repaired site": {inState(client.StateAtRisk, "a", "blog"), false, "resolve trigger"},
		"a move":          {inState(client.StateAtRisk, "b", "blog", "shop"), true, "trigger"},
	} {
		if c.next.IsDue(last, now) != c.atOnce || !c.next.IsDue(last, now.Add(time.Minute)) {
			t.Errorf("%s: it should be sent at once: %t", name, c.atOnce)
		}
		m := compose("c", c.next.Notice(last, now))
		var actions []string
		for _, e := range pagerDutyEvents(m) {
			actions = append(actions, fmt.Sprint(e["event_action"]))
		}
		if got := strings.Join(actions, " "); got != c.events {
			t.Errorf("%s: PagerDuty gets %q, want %q", name, got, c.events)
		}
		if slices.Contains(c.next.SitesDown, "wiki") && !strings.Contains(m.Text, "wiki") {
			t.Errorf("%s: the message does not name the site: %s", name, m.Text)
		}
	}
}

func TestPagersGetTheRunbookOfAService(t *testing.T) {
	for _, agent := range []string{cluster.AlertWebhook, cluster.AlertPagerDuty, cluster.Alertmanager} {
		t.Run(agent, func(t *testing.T) {
			w, last := newWorld(t), ""
			w.serve(t, agent, func(_ *http.Request, body []byte) error {
				last = string(body)
				return nil
			})
			s := newShop(t, w)
			s.partition()
			s.pass(60)
			if want := `"runbook":"/usr/share/doc/linux-ha/operate/runbooks.md#a-host-is-dead"`; !strings.Contains(last, want) {
				t.Errorf("the message lacks %s: %s", want, last)
			}
		})
	}
}

func TestAProblemIsRepeatedWithItsNewRemedy(t *testing.T) {
	w := newWorld(t)
	w.state.Format, w.leader = cluster.Format, ""
	w.state.Members[0].Voter, w.state.Members[1].Voter = true, true
	failed := cluster.Fencing{Target: w.state.Members[1].Incarnation, Result: cluster.FencingFailed, Attempts: 1, Error: "no route to the BMC"}
	a := w.courier("a")
	var watch localWatch
	for _, calls := range [][]cluster.Fencing{nil, {failed}} {
		local := &event.Local{Node: "a", Contact: time.Minute, Suspect: "b", Calls: calls, Peers: []event.PeerView{{Node: "b"}}}
		for range 20 {
			w.now = w.now.Add(time.Second)
			for a.step(t.Context(), watch.look(w.state, local, false, w.now), w.now) {
			}
		}
	}
	sent := func(code string) []message {
		return slices.DeleteFunc(slices.Clone(w.got), func(m message) bool { return m.Code != code })
	}
	quorum := sent("no-quorum")
	if len(quorum) != 2 || !strings.Contains(quorum[0].Hint, "automatically") || !strings.Contains(quorum[1].Hint, "ha quorum force") || len(sent("fencing-failed")) != 1 {
		t.Fatalf("%+v", w.got)
	}
	w.leader = "a"
	for a.step(t.Context(), localNews{}, w.now) {
	}
	if quorum = sent("no-quorum"); quorum[1].ID == quorum[0].ID || quorum[1].Trouble != quorum[0].ID || quorum[2].Trouble != quorum[0].ID {
		t.Errorf("the later messages do not refer to the first: %+v", quorum)
	}
}

func TestAnOutageThatBecomesCertainPagesOnce(t *testing.T) {
	outage := cluster.Labels{State: "down"}
	unknown := &cluster.Notice{Kind: cluster.NoticeService, State: "unknown", Severity: "error", Labels: outage}
	down := &cluster.Notice{Kind: cluster.NoticeService, State: "down", Severity: "error", Labels: outage}
	if down.Replaces = cluster.Replacing(unknown); endsReplaced(down) {
		t.Error("the alert of the outage is ended, and so pages again")
	}
}

func TestAnOutageThatBecomesCertainGetsANewID(t *testing.T) {
	s := newShop(t, newWorld(t))
	var w serviceWatch
	var last *cluster.Notice
	for _, state := range []client.ClientState{client.StateUnknown, client.StateDown} {
		s.now = s.now.Add(time.Minute)
		web := client.NamedService{Name: "web", State: state, NeedsAction: true}
		last = w.look(s.state, []client.NamedService{web}, "a", s.now)[0].noticeAfter(last)
		if !last.Time.Equal(s.now) {
			t.Errorf("the message that says %s bears a time %v before that state", state, s.now.Sub(last.Time))
		}
	}
}

func TestRepeatedStartsDoNotDelayThePage(t *testing.T) {
	s := newShop(t, newWorld(t))
	var w serviceWatch
	for second := range 11 {
		web := client.NamedService{Name: "web", State: client.StateDown, NeedsAction: second%2 == 0}
		states := w.look(s.state, []client.NamedService{web}, "", s.now.Add(time.Duration(second)*time.Second))
		if isDue := second == 10; states[0].hasSettled() != isDue {
			t.Errorf("after %d s, the state has settled: %t", second, !isDue)
		}
	}
}
