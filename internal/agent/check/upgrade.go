package check

import "linuxha/internal/cluster"

// A unit that a package upgrade has stopped passes its monitor, so that nothing recovers it. Clients
// must still avoid it, even if it has no check, so it counts as failing one.
var stoppedForUpgrade = cluster.CheckResult{
	Key: "package", Name: "the unit", State: cluster.CheckFailed, Reason: "the package manager has stopped it",
}

// FollowUpgrades sets the function that reports such resources. It must not block.
func (s *Supervisor) FollowUpgrades(upgrading func(resource string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.upgrading = upgrading
}

func (s *Supervisor) isUpgrading(resource string) bool {
	return s.upgrading != nil && s.upgrading(resource)
}
