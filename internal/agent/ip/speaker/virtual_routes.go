package speaker

import (
	"maps"
	"time"
)

// routePoll is how often a holder restores its routes. The kernel does not announce every removal,
// and following all changes would be costly on a host with a large routing table.
const routePoll = time.Second

// keepRoutes adds and restores the routes of a holder. A refusal counts only when it is repeated,
// because another program may be in the middle of reconfiguring the interface.
func (k *keeper) keepRoutes(addresses Addresses) {
	err := addresses.KeepRoutes()
	if err != nil || len(addresses.Routes()) > 0 {
		k.routesDue = time.After(routePoll)
	}
	switch {
	case err == nil:
		k.refusedSince = time.Time{}
		k.s.setRouteFailure("")
	case k.refusedSince.IsZero():
		k.refusedSince = time.Now()
	case time.Since(k.refusedSince) >= routePoll:
		k.s.setRouteFailure(err.Error())
	}
}

// setRouteFailure takes effect in the election's next turn. The failure outlasts the tenure: only a
// holder can try again, so nodes that forgot it would pass the address back and forth.
func (s *speaker) setRouteFailure(why string) {
	s.election.mu.Lock()
	changed := s.routeFailure != why
	s.routeFailure = why
	s.election.mu.Unlock()
	if changed {
		s.host.NoteFinding()
	}
}

// RouteFailures returns why this host could not route when it last held a resource's addresses. A backup
// cannot repeat that test, so the failure counts until it holds them again, or until a cleanup.
func (set *Set) RouteFailures() map[string]string {
	set.mu.Lock()
	speakers := maps.Clone(set.speakers)
	set.mu.Unlock()
	failures := map[string]string{}
	for resource, s := range speakers {
		s.election.mu.Lock()
		switch {
		case s.routeFailure != "":
			failures[resource] = s.routeFailure
		case s.suspectLink && s.router.HoldsUntil() == 0:
			failures[resource] = "got no answer from its gateway"
		}
		s.election.mu.Unlock()
	}
	return failures
}

// ForgetRouteFailure lets this host compete for a resource's addresses again.
func (set *Set) ForgetRouteFailure(resource string) {
	if s := set.get(resource); s != nil {
		s.election.update(func() { s.suspectLink = false })
		s.setRouteFailure("")
		s.keeper.wake() // a holder tries again at once
	}
}
