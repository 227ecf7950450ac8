package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/api/healthport"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/report"
	"linuxha/internal/config"
	"linuxha/internal/view/health"
	"linuxha/internal/view/readiness"
)

// gatedDatabase adds the database orders with a value of promote_after, and loads its gates.
func (w *world) gatedDatabase(after string) {
	w.database(fmt.Sprintf("promote_after = %q", after), "beta", "gamma")
	for _, m := range w.state.Members {
		if m.Gates != nil {
			w.setGate(m.Name, cluster.GateLoaded, "")
		}
	}
}

func (w *world) setGate(node string, state cluster.GateState, problem string) {
	w.change(func(s *cluster.State) {
		g := s.Member(node).Gates[0]
		g.State, g.Problem = state, problem
		s.Member(node).Gates = []cluster.Gate{g}
	})
}

// unfencedWorld has three nodes without a fence device, the database orders and further blocks.
func unfencedWorld(t *testing.T, after, blocks string) *world {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.change(func(s *cluster.State) {
		s.Grants = nil
		for i := range s.Members {
			s.Members[i].History = nil
		}
	})
	w.text = "cluster \"web\" {}\n" + blocks + "\n"
	w.gatedDatabase(after)
	return w
}

func (w *world) ifLost(service string, nodes ...string) *report.Effect {
	var faults []report.Fault
	for _, node := range nodes {
		faults = append(faults, report.Fault(report.NodeFault+":"+node))
	}
	s := readiness.New(readiness.Facts{State: w.state, Now: time.Now(), Leader: "alpha"}).WhatIf(faults...)
	return s.On(service)
}

const mailOnAlpha = `resource "mail" { agent = "systemd:mail" }
location "mail-home" {
  resource = "mail"
  node     = "alpha"
  score    = 100
}`

func TestPromoteAfterNeedsNoFenceDevice(t *testing.T) {
	outages := map[string]time.Duration{}
	for _, after := range []string{"sealing", "lease"} {
		w := unfencedWorld(t, after, "")
		if s := health.Of(w.View(), nil).Status(); s.Level != client.LevelOK || !s.FencingOptional {
			t.Errorf("%s: %+v", after, s.Problems)
		}
		for _, service := range []string{"orders", "orders-address"} {
			e := w.ifLost(service, "alpha")
			if outages[after] = e.Outage; e.Outcome != report.Moves {
				t.Errorf("%s: %+v", after, e)
			}
		}
	}
	if outages["lease"]-outages["sealing"] < 4*time.Second {
		t.Errorf("the forecast lacks the lease: %v", outages)
	}
	w := unfencedWorld(t, "fencing", "")
	w.shows("nothing will be recovered", `promote_after = "sealing"`)
	if e := w.ifLost("orders", "alpha"); e.Outcome != report.Waits {
		t.Errorf("with fencing: %+v", e)
	}
}

func TestPromoteAfterCoversNoOtherService(t *testing.T) {
	w := unfencedWorld(t, "sealing", mailOnAlpha)
	w.shows("no fence device is configured: mail will not be recovered")
	if db, mail := w.ifLost("orders", "alpha"), w.ifLost("mail", "alpha"); db.Outcome != report.Moves || mail.Outcome != report.Waits {
		t.Errorf("got %+v and %+v", db, mail)
	}
	w.viewFrom("beta")
	w.silence("alpha", cluster.NodeLost, "no heartbeat")
	w.apply(w.state.Revocations("alpha")[0])
	w.shows("alpha is lost and cannot be fenced")
}

func TestPromoteAfterWithoutAGate(t *testing.T) {
	w := unfencedWorld(t, "sealing", "")
	w.setGate("alpha", cluster.GateWanted, "no BPF")
	w.shows("alpha cannot load the gate of orders, so a failover from it needs fencing: no BPF")
	if e := w.ifLost("orders", "alpha"); e.Outcome != report.Waits || !strings.Contains(e.Why, "no BPF") {
		t.Errorf("got %+v", e)
	}
}

func TestPromoteAfterDuringTheFirstCopy(t *testing.T) {
	w := unfencedWorld(t, "sealing", "")
	r := w.state.Replicated("orders-server")
	r.Sets = []replication.Set{{Serial: 4}}
	w.record(r)
	if e := w.ifLost("orders", "alpha"); e.Outcome != report.Waits || e.Mend != nil || !strings.Contains(e.Why, "wait until") {
		t.Errorf("got %+v", e)
	}
}

func TestPromoteAfterOverridesNoQuorum(t *testing.T) {
	w := unfencedWorld(t, "sealing", "")
	w.text = strings.Replace(w.text, "{}", `{ no_quorum = "freeze" }`, 1)
	w.configure("")
	if e := w.ifLost("orders", "beta", "gamma"); e == nil || e.Outcome != report.Stops {
		t.Errorf("got %+v", e)
	}
}

func TestPromoteAfterShowsALostNode(t *testing.T) {
	w := unfencedWorld(t, "sealing", "")
	w.silence("gamma", cluster.NodeLost, "no heartbeat")
	w.shows("gamma is lost: no service waits for its fencing", "ha fence confirm gamma")
	if p := health.Of(w.View(), nil).Status().Problems; len(p) != 1 || p[0].Severity != client.SeverityWarning {
		t.Errorf("got %+v", p)
	}

	w = unfencedWorld(t, "sealing", "")
	w.viewFrom("beta")
	w.silence("alpha", cluster.NodeLost, "no heartbeat")
	w.shows("unless it returns, its databases fail over without fencing")
	w.apply(w.state.Revocations("alpha")[0])
	w.shows("alpha is lost: no service waits for its fencing", "ha fence confirm alpha", "alpha cut off")
	w.text = strings.Replace(w.text, "sealing", "fencing", 1) // that undoes no revocation
	w.configure("")
	if on := w.View().Resource("orders-address").On; on != nil {
		t.Errorf("the address is on %+v", on)
	}
	if on := w.state.PromotedOn(w.state.Config.FindResource("orders")); on != nil {
		t.Errorf("a switchover would begin on %v", on)
	}
}

func TestPromoteAfterClosesTheHealthPort(t *testing.T) {
	for after, inMinority := range map[string]int{"sealing": 503, "lease": 200} {
		w := unfencedWorld(t, after, "")
		expect := func(when string, want int) {
			for _, id := range []string{"orders", "orders-address"} {
				if got := healthport.Judge(w.View(), id, "/").Code; got != want {
					t.Errorf("%s with %s, %s: got %d, want %d", id, after, when, got, want)
				}
			}
		}
		w.local.Quorate = false
		expect("during an election", 200)
		w.local.Minority = true
		expect("in a minority", inMinority)
		w.local.Minority, w.local.ClosedGates = false, []string{"orders-server"}
		expect("behind a closed gate", 503)
		w.shows("its server is cut off from the network", "unless quorum returns: orders")
		w.local.ClosedGates, w.local.Contact = nil, -1
		w.peer("beta").Reachable, w.peer("gamma").Reachable = false, false
		expect("after a restart in a minority", 503)
	}
}

func TestPromoteAfterInThePlan(t *testing.T) {
	w := unfencedWorld(t, "fencing", mailOnAlpha)
	const order = "order \"o\" {\n first = \"mail\"\n then = \"orders\"\n}"
	for _, c := range []struct{ after, more, want string }{
		{"fencing", "", `this line: promote_after = "sealing"`},
		{"sealing", "", "stale reads and grant advisory locks"},
		{"lease", "", "a paused VM may serve stale reads for up to 4s"},
		{"lease", "", "colocated with the primary: mail"},
		{"sealing", order, "the database depends on mail"},
	} {
		cfg, err := config.Parse(config.Source{Name: "x.hcl", Text: []byte(strings.Replace(w.text, "fencing", c.after, 1) + c.more)})
		if err != nil {
			t.Fatal(err)
		}
		said := ""
		for _, p := range config.CheckDatabases(cfg, w.state) {
			said += p.Text + "; " + p.Hint + "\n"
		}
		if !strings.Contains(said, c.want) {
			t.Errorf("%s: want %q in:\n%s", c.after, c.want, said)
		}
	}
}
