package core

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// issueBulletin sums up what this leader knows beyond the log.
func (c *Core) issueBulletin() event.Bulletin {
	var silent []cluster.Incarnation
	for i := range c.state.Members {
		if m := &c.state.Members[i]; c.isMissing(m) {
			silent = append(silent, m.Incarnation)
		}
	}
	c.board.Note(c.self.Node, c.executor.Endings())
	c.board.NoteReplicas(c.self.Node, c.replicas.Reports())
	return c.board.Issue(c.state.Members, silent, c.failedCalls())
}

// failedCalls returns the failures in the open fencings, those that a former leader saw included.
func (c *Core) failedCalls() []event.FailedCall {
	calls := c.fences.Failing()
	for _, call := range c.board.Current().Failing {
		if f := c.state.OpenFencing(call.Node); f != nil && c.fencingOlder(f) && !slices.Contains(calls, call) {
			calls = append(calls, call)
		}
	}
	return calls
}

// isMissing reports whether a member that the log records as up is not heard, for longer than a usual restart.
func (c *Core) isMissing(m *cluster.Member) bool {
	if m.Name == c.self.Node || m.Off() || m.State == cluster.NodeLost || c.detector.InDoubt(c.now.Mono) {
		return false
	}
	v := c.peer(m.Name)
	if v.Heard || c.tooSoon(&v) {
		return false
	}
	return !c.restarts(m.Name) || c.now.Mono-v.HeardAt > event.UsualRestart
}
