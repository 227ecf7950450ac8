package fencing

import "linuxha/internal/cluster"

// TakesOverFromStalled reports whether one of two voters fences the other if that one's state
// disk stays stalled: it must be able to run services, and to end the other's boot by a device or,
// with a tie-breaker, by its watchdog.
func TakesOverFromStalled(s *cluster.State, survivor, stalled string) bool {
	if s.Standby(survivor) {
		return false
	}
	if m := s.Member(stalled); s.Tiebreaker != nil && m != nil && m.WatchdogTimeout > 0 {
		return true
	}
	return s.Agreed().Fencing && len(EndingBoot(Configured(s, stalled))) > 0
}
