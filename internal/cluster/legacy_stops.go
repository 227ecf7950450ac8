package cluster

import "slices"

// The rules by which Apply decides the stops of rolling restarts and rollouts in formats 16 and 17.
// They must not change: nodes of those releases apply the same log.

func (s *State) decidesStopsInLog() bool { return s.FormatInUse() < FormatGuard }

func (a *applier) legacyTurn(x Restart) {
	if a.s.stopsTheLast(x) {
		a.endRestart(x, x.Node+" has the only healthy instance, and was not restarted")
		return
	}
	a.setStep(x, RestartStopping, x.Limit)
}

// legacyRollout takes the step of a rollout that is due, and reports whether it is over.
func (a *applier) legacyRollout(x *Rollout) (over bool) {
	s := a.s
	v := s.Agreed().ServiceOf(x.Resource)
	order := s.ailingFirst(s.ActiveOn(s.Config.FindResource(v.ID)), v.Parts)
	restart := RollingUpdate(s, v, order, s.RecoversFirst(x))
	if len(restart.Rolling) <= 1 {
		return true
	}
	if restart.Step == RestartStarting || !s.stopsTheLast(restart) {
		a.beginUpdate(restart)
	}
	return false
}

// stopsTheLast reports whether the instance whose turn it is serves the clients alone.
func (s *State) stopsTheLast(x Restart) bool {
	healthy := func(m *Member) bool {
		if m == nil || m.State != NodeOnline {
			return false
		}
		return s.ServesAll(m, x.Parts) && !s.Vacates(m.Name, x.Parts[0]) && s.mayTakeOver(m.Name, x.Parts[0])
	}
	return healthy(s.Member(x.Node)) && !slices.ContainsFunc(s.Members, func(m Member) bool {
		return m.Name != x.Node && healthy(&m) && !s.BalancersSkip(&m, s.Agreed().ServiceOf(x.Parts[0]).ID)
	})
}
