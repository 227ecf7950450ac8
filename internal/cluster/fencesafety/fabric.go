package fencesafety

import "slices"

// LeavesRunning reports whether an agent is known by its name to cut only storage or network, or
// nothing at all. For other agents, their metadata decides.
func LeavesRunning(agent string) bool { return slices.Contains(leaveRunning, agent) }

var leaveRunning = []string{
	"fence_scsi", "fence_mpath", "fence_sanbox2", "fence_brocade", "fence_ifmib", "fence_cisco_mds", "fence_hds_cb", "fence_compute", "fence_evacuate",
	"fence_heuristics_ping",
}
