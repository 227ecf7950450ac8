package replica

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
)

// recovery is what a node has seen of its crashed primary's recovery.
type recovery struct {
	stallsAt time.Duration // unless there is further progress
	failed   bool
}

func (r *recovery) observe(now time.Duration, answer *event.ReplicaInspected) {
	if answer.Report.Recovers {
		r.stallsAt = now + cluster.RecoveryPatience
	}
	// No monitor watches a copy that waits for its promotion, so only its seal finds that the server has ended.
	if answer.OrderError != "" && answer.Report.Role == replication.Down {
		r.failed = true
	}
}

func (r *recovery) progress(now time.Duration) cluster.RecoveryProgress {
	switch {
	case r.failed:
		return cluster.RecoveryFailed
	case now < r.stallsAt:
		return cluster.RecoveryAdvances
	}
	return ""
}

// reportRecovery tells the leader how the recovery of this node's crashed primary gets on. A recovery
// can take minutes, and the leader waits for it only as long as it advances.
func (l *local) reportRecovery(now time.Duration, answer *event.ReplicaInspected) {
	crashedHere := l.state.Database(l.id).Recovering && l.record.Primary.Node == l.self.Node
	if crashedHere {
		l.recovery.observe(now, answer)
	} else {
		l.recovery = recovery{}
	}
	m := l.state.Member(l.self.Node)
	if m == nil || now < l.nextRecovery {
		return
	}
	if commands := cluster.SetRecoveryProgress(m, l.id, l.recovery.progress(now)); len(commands) > 0 {
		l.nextRecovery = now + proposeWait
		l.out.Proposals = append(l.out.Proposals, commands...)
	}
}
