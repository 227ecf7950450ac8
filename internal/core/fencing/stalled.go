package fencing

import "linuxha/internal/cluster"

// TakesOverFromStalled reports whether one of two voters fences the other if that one's state
// disk stays stalled: it must be able to run services, and to end the other's boot.
func TakesOverFromStalled(s *cluster.State, survivor, stalled string) bool {
	return !s.Standby(survivor) && s.Agreed().Fencing && len(EndingBoot(Configured(s, stalled))) > 0
}
