package alert

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

// circle is a world of five nodes, each with its courier.
type circle struct {
	*world
	t        *testing.T
	couriers []*courier
	// hang is for how long an attempt of a node that is cut off lasts.
	hang      time.Duration
	busyUntil map[*courier]time.Time
}

func newCircle(t *testing.T) *circle {
	c := &circle{world: newWorld(t), t: t, busyUntil: map[*courier]time.Time{}}
	for _, name := range []string{"c", "d", "e"} {
		c.state.Members = append(c.state.Members, cluster.Member{Name: name, State: cluster.NodeOnline, Incarnation: cluster.Incarnation{Node: name, Counter: 1}})
	}
	for _, m := range c.state.Members {
		c.couriers = append(c.couriers, c.courier(m.Name))
	}
	return c
}

// pass runs the couriers as their dispatchers do.
func (c *circle) pass(d time.Duration) {
	for end := c.now.Add(d); c.now.Before(end); c.now = c.now.Add(pause) {
		for _, x := range c.couriers {
			for !c.now.Before(c.busyUntil[x]) && x.step(c.t.Context(), localNews{}, c.now) {
				if x.outcome != nil && x.outcome.Error != "" {
					c.busyUntil[x] = c.now.Add(c.hang)
				}
			}
		}
	}
}

func (c *circle) expect(codes string) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	var got []string
	for _, m := range c.got {
		got = append(got, m.Code)
	}
	if strings.Join(got, " ") != codes {
		c.t.Fatalf("got %q, want %q; attempts: %v", got, codes, c.attempts)
	}
}

func TestAHealthyClusterSendsEachMessageOnce(t *testing.T) {
	c := newCircle(t)
	c.leader = "c"
	c.raise("one", "two")
	before := c.state.Index
	c.pass(time.Hour)
	c.expect("one two")
	if commits := c.state.Index - before; commits != 4 || len(c.attempts) != 1 || c.attempts["c"] != 2 {
		t.Errorf("%d commits, and the attempts %v", commits, c.attempts)
	}
}

func TestAnyNodeDelivers(t *testing.T) {
	for _, hang := range []time.Duration{0, 30 * time.Second} {
		for place, name := range []string{"b", "c", "d", "e"} {
			t.Run(name+" after attempts of "+hang.String(), func(t *testing.T) {
				c := newCircle(t)
				c.hang = hang
				c.cutOff = slices.DeleteFunc([]string{"a", "b", "c", "d", "e"}, func(n string) bool { return n == name })
				c.raise("one", "two")
				c.pass(time.Duration(place+1) * (hang + turnPause + 2*pause))
				c.expect("one two")
				if failure := c.state.Outbox.Delivery("hook/1").Error; failure != "" {
					t.Errorf("the status still reports %q", failure)
				}

				c.pass(time.Minute)
				c.raise("three")
				c.pass(pause)
				c.expect("one two three")

				c.cutOff = []string{name}
				c.raise("four")
				c.pass(hang + 2*turnPause)
				c.expect("one two three four")
			})
		}
	}
}

func TestNodesBackOffFromADeadRecipient(t *testing.T) {
	c := newCircle(t)
	c.answer(http.StatusBadGateway)
	c.raise("one")
	c.pass(10 * time.Minute)
	clear(c.attempts)
	c.pass(10 * time.Minute)
	for _, m := range c.state.Members {
		if n := c.attempts[m.Name]; n < 9 || n > 10 {
			t.Errorf("%s has tried %d times in ten minutes", m.Name, n)
		}
	}
	c.answer(http.StatusOK)
	c.pass(maxRetryPause)
	c.expect("one")
}

func TestAScriptRunsOnlyOnTheLeader(t *testing.T) {
	c := newCircle(t)
	c.state.Config.Alerts[0].Path, c.state.Config.Alerts[0].Select = "/no/such/script", []string{"troubles"}
	c.raise("one")
	c.pass(time.Minute)
	if len(c.attempts) != 1 || c.attempts["a"] < 2 {
		t.Errorf("the attempts are %v", c.attempts)
	}
}

// The node has lost its route to the recipient together with the address.
func TestAnotherNodeEndsTheAlertOfAFormerPartition(t *testing.T) {
	c := newCircle(t)
	c.state.Format, c.leader = cluster.Format, ""
	hook := &c.state.Config.Alerts[0]
	hook.Recipients = append(hook.Recipients, hook.Recipients[0])
	c.couriers[0].step(t.Context(), noQuorum(), c.now)
	c.expect("no-quorum")

	c.leader, c.cutOff = "a", []string{"a"}
	c.pass(10 * time.Second)
	c.expect("no-quorum no-quorum")
	if ended := c.got[1]; ended.Kind != cluster.NoticeResolved || ended.Trouble != c.got[0].ID {
		t.Errorf("%+v does not end %+v", ended, c.got[0])
	}
	if c.state.Outbox.Notices != nil {
		t.Errorf("the other recipient, which never had the alert, waits for %+v", c.state.Outbox.Notices[0])
	}
}

func TestAHolderReportsWithoutQuorum(t *testing.T) {
	w := newWorld(t)
	w.state.Format = cluster.Format
	cfg := w.state.Config
	cfg.Resources = []cluster.Resource{{
		ID: "gateway", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "ha", Type: "ip"},
		Params: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "address", Value: "192.0.2.1/24"}, {Name: "takeover", Value: "vrrp"}}}},
	}}
	state := w.state.WithConfig(cfg)
	for flag, want := range map[heartbeat.Address]bool{heartbeat.AddressOf("gateway"): true, heartbeat.UnfitFor("gateway"): false} {
		local := &event.Local{Node: "b", Contact: time.Minute, Holds: []heartbeat.Address{flag}, Peers: []event.PeerView{{Node: "a", Reachable: true}}}
		var watch localWatch
		var news localNews
		for second := range 20 {
			news = watch.look(state, local, false, w.now.Add(time.Duration(second)*time.Second))
		}
		if reports := news.troubles != nil; reports != want {
			t.Errorf("as the holder (%t), the second node of a partition reports %+v", want, news.troubles)
		}
	}
}
