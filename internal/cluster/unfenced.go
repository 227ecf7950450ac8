package cluster

import "slices"

// This file tells displays and forecasts what still needs fencing beside promote_after. Of
// the cluster's decisions, only the admission of a new host under a lost node's name depends on it.

// BlockOf returns the revocable resource that a service is, or in whose block it is; otherwise "".
func (a *Agreed) BlockOf(v *Service) string {
	if v == nil || len(v.Parts) == 0 {
		return ""
	}
	return a.blockOf(v.Parts[0])
}

// FencedServices returns the services that fail over only after a fencing, or only with a watchdog.
func (s *State) FencedServices() (ids []string) {
	revokes := s.HasThirdVote()
	for _, v := range s.Agreed().Services() {
		block := s.Agreed().BlockOf(v)
		isDatabase := block != "" && !s.Agreed().isVolumeBlock(block)
		if !v.Stateless && !(revokes && isDatabase) {
			ids = append(ids, v.ID)
		}
	}
	return ids
}

// FencingOptional reports whether there are services, and all of them fail over without fencing.
func (s *State) FencingOptional() bool {
	a := s.Agreed()
	return a.OnlyStateless() || len(a.revocable) > 0 && len(s.FencedServices()) == 0
}

// HasThirdVote reports whether the cluster is configured to keep its quorum when it loses a node
// that it cannot fence.
func (s *State) HasThirdVote() bool {
	voters := 0
	for i := range s.Members {
		if s.Config.MayVote(s.Members[i].Name) {
			voters++
		}
	}
	return voters > 2 || s.Config.Tiebreaker != nil && len(s.Members) == 2
}

// Bypassed reports whether m is lost, and no service waits for its fencing. A service also waits if a
// constraint ties it to one that m may run, or if it has to start and m was never probed for it.
func (s *State) Bypassed(m *Member) bool {
	if m.State != NodeLost {
		return false
	}
	involved, known := s.Involved(m)
	return !slices.ContainsFunc(s.Agreed().Services(), func(v *Service) bool {
		if id := s.Agreed().BlockOf(v); id != "" {
			return !s.Bypasses(m, id)
		}
		if v.Stateless {
			return false
		}
		return !known || slices.Contains(involved, v.ID) || s.startAwaitsProbe(m, v)
	})
}

// startAwaitsProbe reports whether a service is to start, and m has not been probed for one of its parts.
func (s *State) startAwaitsProbe(m *Member, v *Service) bool {
	isUnknown := func(part string) bool { return s.Unprobed(m, part) }
	if v.Stopped || s.IsWitness(m) || !slices.ContainsFunc(v.Parts, isUnknown) {
		return false
	}
	on, _ := s.Serving(v)
	return len(on) == 0
}
