package daemon

import (
	"log/slog"
	"net"
	"net/netip"
	"testing"
	"time"

	"linuxha/internal/agent"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/keys/keystest"
	"linuxha/internal/driver/nettest"
	"linuxha/internal/driver/survey"
)

// The survey follows the interface of the configured virtual IP, not that of the cluster link.
func TestSurveyIsAnswered(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	other := nettest.NewHost(t)
	other.Connect("front")
	other.Connect("direct")
	other.Run("ip link set front down", "ip address add 10.2.0.11/24 dev direct")
	nettest.Run(t, "ip address add 10.1.0.10/24 dev front", "ip address add 10.2.0.10/24 dev direct", "ip route add default via 10.1.0.1")
	other.Do(func() {
		frozen, err := net.Listen("tcp", "10.2.0.11:7700") // nobody accepts
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { frozen.Close() })
	})

	settings := &Settings{Node: "a"}
	d := &Daemon{settings: settings, log: slog.Default(), credentials: &credentials{identity: keystest.NewIdentity(t, keystest.NewAuthority(t), "a")}}
	d.view.init(settings)
	d.view.setState(&cluster.State{Config: cluster.Config{Resources: []cluster.Resource{{
		ID: "vip", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"},
		Params: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "ip", Value: "10.1.0.100"}}}},
	}}}})
	runner, err := agent.New(agent.Options{Node: "a", Run: t.TempDir(), Results: func(event.Result) {}, Fenced: func(event.FenceCalled) {}})
	if err != nil {
		t.Fatal(err)
	}
	defer runner.Close()
	l := &coreRun{d: d, runner: runner, events: make(chan event.Event, 8), peers: []cluster.Member{{Name: "b", Links: []string{"10.2.0.11:7700"}}}}
	l.surveyor = survey.New([]netip.Addr{netip.MustParseAddr("10.2.0.10")}, l.virtualIPs, d.log)

	for _, s := range []event.Survey{{Limit: time.Hour}, {Peer: "b", Limit: 2 * time.Second}} {
		l.act(&event.Ready{Survey: &s})
		l.working.Wait()
		want := event.Surveyed{Stalled: s.Peer != "", NoCarrier: true, Gateway: "10.1.0.1"}
		if len(l.events) != 1 {
			t.Fatalf("%+v: %d answers", s, len(l.events))
		}
		if got := <-l.events; got != want {
			t.Errorf("%+v: got %+v, want %+v", s, got, want)
		}
	}
}
