package core

import (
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
	return c.board.Issue(c.state.Members, silent, c.fences.Failing())
}

// isMissing tells whether a member that the log holds for up is silent, and not just for a usual restart.
func (c *Core) isMissing(m *cluster.Member) bool {
	if m.Name == c.self.Node || m.Off() || m.State == cluster.NodeLost || c.detector.InDoubt(c.now.Mono) {
		return false
	}
	v := c.peer(m.Name)
	return !v.Heard && !c.tooSoon(&v) && (!c.restarts(m.Name) || c.now.Mono-v.HeardAt > event.UsualRestart)
}
