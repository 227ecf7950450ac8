package timeline

import (
	"testing"

	"linuxha/internal/cluster"
)

const balancedSite = `
resource "nginx" {
  agent = "ocf:x:x"
  check { http = "/" }
}
clone "front" {
  resource    = "nginx"
  health_port = 8008
}`

func TestABalancerNoticesARecoveryLate(t *testing.T) {
	s := begin(t)
	s.state.Format = cluster.Format
	s.configure(10, services+balancedSite)
	s.run(10, "start nginx a")
	awaitsBalancer := func(n int) bool {
		return AwaitsBalancer(s.state, cluster.NamedServiceOf(s.state, "front"), second(n))
	}
	if awaitsBalancer(11) {
		t.Error("the first start counts as a recovery")
	}

	s.checks(20, "a", cluster.CheckFailed)
	s.checks(30, "a", "")
	s.run(31, "start nginx b")
	if !awaitsBalancer(31) || awaitsBalancer(32) {
		t.Errorf("it awaits its balancer after 1 s: %t, and after 2 s: %t", awaitsBalancer(31), awaitsBalancer(32))
	}
	if got, want := s.summary(), "20: 10-12 [a b]"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
