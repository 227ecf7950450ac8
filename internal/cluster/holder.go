package cluster

import (
	"slices"
	"time"
)

// SetHeld returns the commands after which m has reported that it holds these addresses and no others.
func (m *Member) SetHeld(ids []string) []Command {
	return holderReport.replace(m, flagsFor(ids))
}

// HoldsAddress reports whether m has reported that it holds a VRRP address.
func (m *Member) HoldsAddress(id string) bool { return holderReport.Has(m, id) }

// Behind returns the service that a virtual IP serves, or nil, and whether the address is balanced.
// Otherwise clients reach only the instance on its holder.
func (s *State) Behind(address string) (served *Service, balanced bool) {
	r := s.Config.FindResource(address)
	return s.Agreed().ServiceOf(s.Config.Param(r, ServesParam)), s.Config.Param(r, BalanceParam) != ""
}

// answering returns the speakers that hold a VRRP address, and can serve its clients.
func (s *State) answering(v *Service, speakers []string) []string {
	speakers = slices.DeleteFunc(speakers, func(node string) bool { return !s.Member(node).HoldsAddress(v.ID) || s.Undelivered(v.ID, node) })
	if served, balanced := s.Behind(v.ID); served != nil {
		on, _ := s.Serving(served)
		speakers = slices.DeleteFunc(speakers, func(node string) bool { return len(on) == 0 || !balanced && !slices.Contains(on, node) })
	}
	return speakers
}

// LastOperation returns when an operation of a primitive last began on any member, to the second.
func (s *State) LastOperation(id string) (last time.Time) {
	for i := range s.Members {
		if h := s.Members[i].HistoryOf(id); h != nil && h.Newest() != nil {
			last = Later(last, time.Unix(h.Newest().LastRun, 0))
		}
	}
	return last
}
