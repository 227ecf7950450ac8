package executor

import "linuxha/internal/cluster"

// carryOver keeps in a new entry what would be lost with the one that it replaces: a
// history has one entry for the last operation, which tells both the role of a resource
// and the parameters that it runs with.
func (r *resource) carryOver(e *cluster.HistoryEntry) {
	switch e.Operation {
	case "reload", "reload-agent":
		if r.role == promoted { // as a start it would make room for a second primary
			e.Operation = "promote"
		}
	case "demote": // it may be the first step of a restart, and the rest must not be forgotten
		for _, last := range r.history.Operations {
			if last.ID == r.history.ID+"_last_0" && !e.Failed() {
				e.OpDigest, e.RestartDigest, e.ForceRestart = last.OpDigest, last.RestartDigest, last.ForceRestart
			}
		}
	}
}
