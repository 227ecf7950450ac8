package timeline

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// An external load balancer polls the health ports, so its clients are served again some time after the service is.

// balancerDelay is how long a balancer may take to notice a recovery. It allows for two passes at an interval of 1 s.
const balancerDelay = 2 * time.Second

// isBehindBalancer reports whether the clients of a resource find it only by its health port.
func isBehindBalancer(s *cluster.State, v *cluster.Service) bool {
	isHealthPort := func(e *cluster.Endpoint) bool { return e.HealthPort }
	if !slices.ContainsFunc(s.Agreed().EndpointsOf(v), isHealthPort) {
		return false
	}
	n := cluster.NamedServiceOf(s, v.ID)
	return n != nil && len(n.Addresses) == 0
}

// AwaitsBalancer reports whether a service has recovered from a failure so lately that its clients may still fail.
func AwaitsBalancer(s *cluster.State, n *cluster.NamedService, now time.Time) bool {
	r := s.Chronicle.Service(n.Main)
	if r == nil || !isBehindBalancer(s, n.Main) {
		return false
	}
	for i := len(r.Spans) - 1; i > 0 && now.Sub(r.Spans[i].From).Abs() < balancerDelay; i-- {
		if r.Spans[i-1].State == cluster.SpanUnplanned {
			return true
		}
	}
	return false
}

// withBalancerDelay has each outage last until a balancer has noticed its end, or else until the next one begins.
func withBalancerDelay(spans []Span) (out []Span) {
	var noticed time.Time
	for i, s := range spans {
		if i > 0 && spans[i-1].Away() {
			noticed = s.From.Add(balancerDelay)
		}
		if s.State == cluster.SpanServing && s.From.Before(noticed) {
			if i+1 < len(spans) && !spans[i+1].From.After(noticed) {
				continue
			}
			s.From = noticed
		}
		out = append(out, s)
	}
	return out
}
