package cli

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/placement"
)

// TestAnAddressLeavesANodeWithoutGateway, whatever it serves.
func TestAnAddressLeavesANodeWithoutGateway(t *testing.T) {
	for _, served := range []string{"site", "db", "web"} {
		w := newWorld(t, "alpha", "beta", "gamma")
		w.add(`resource "nginx" { agent = "systemd:nginx" }
clone "web" { resource = "nginx" }
resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9", serves = "` + served + `" }
}`)
		holder := func() []string { return w.state.ActiveOn(w.state.Config.FindResource("ip")) }
		first := holder()[0]
		w.attribute(first, "#no-gateway-ip", "10.0.0.254")
		w.settle()
		if on := holder(); len(on) != 1 || on[0] == first {
			t.Errorf("serving %s, it was on %s and is on %v", served, first, on)
		}

		w.change(func(s *cluster.State) { s.Format = cluster.FormatChecks - 1 })
		if w.state.TooNew(&cluster.Command{Config: &cluster.ConfigChange{Config: w.state.Config}}) == nil {
			t.Error("serves is accepted before every node knows it")
		}
	}
}

func TestALostGatewayOutweighsEarlierFailures(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.add(`resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9", serves = "site" }
}`)
	start := &cluster.Action{Name: "c", Instance: "c", Node: "beta", Agent: w.state.Config.FindResource("c").Agent}
	w.result(start, "start", cluster.CodeUnhealthy)
	w.attribute("beta", "fail-count-c#start_0", "1")
	w.settle()
	if bans := placement.Status(w.state, time.Now()).SoftBans; !slices.ContainsFunc(bans, func(b cluster.SoftBan) bool { return b.Resource == "c" && b.Cause == cluster.BanUnhealthy }) {
		t.Fatalf("bans: %+v", bans)
	}
	w.attribute("alpha", "#no-gateway-ip", "10.0.0.254")
	w.settle()
	if on := w.state.ActiveOn(w.state.Config.FindResource("ip")); !slices.Equal(on, []string{"beta"}) {
		t.Errorf("the address is on %v", on)
	}
}

func TestALostGatewayOpensNoNode(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.add(`resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9" }
}`)
	w.change(func(s *cluster.State) {
		s.Config.Locations = append(s.Config.Locations, cluster.Location{ID: "not-there", Resource: "ip", Node: "beta", Score: "-500"})
	})
	w.attribute("alpha", "#no-gateway-ip", "10.0.0.254")
	w.settle()
	if on := w.state.ActiveOn(w.state.Config.FindResource("ip")); !slices.Equal(on, []string{"alpha"}) {
		t.Errorf("the address is on %v", on)
	}
}

func TestALostGatewayLiftsNoBanOfAnotherService(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.add(`resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9" }
}`)
	start := &cluster.Action{Name: "c", Instance: "c", Node: "beta", Agent: w.state.Config.FindResource("c").Agent}
	w.result(start, "start", cluster.CodeUnhealthy)
	w.attribute("beta", "fail-count-c#start_0", "1")
	w.attribute("alpha", "#no-gateway-ip", "10.0.0.254")
	w.settle()
	if bans := placement.Status(w.state, time.Now()).SoftBans; !slices.ContainsFunc(bans, func(b cluster.SoftBan) bool { return b.Resource == "c" && b.Cause == cluster.BanUnhealthy }) {
		t.Errorf("bans: %+v", bans)
	}
}

func TestALostGatewayIsNoPlannedOutage(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.add(`resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9" }
}`)
	first := w.state.ActiveOn(w.state.Config.FindResource("ip"))[0]
	w.attribute(first, "#no-gateway-ip", "10.0.0.254")
	w.settle()
	spans := w.state.Chronicle.Service(w.state.Agreed().ServiceOf("ip")).Spans
	if !slices.ContainsFunc(spans, func(s cluster.Span) bool {
		return s.State == cluster.SpanUnplanned && s.Why == first+" lost the clients' network"
	}) {
		t.Errorf("the history is %+v", spans)
	}
}
