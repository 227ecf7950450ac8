package readiness

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/tiebreaker"
)

var mendTiebreaker = &report.Mend{Command: "ha tiebreaker test"}

// CountsOnWatchdog reports whether the others recover from the loss of a member by waiting for its
// watchdog (SAFETY.md#lease). One of two voters gives up its lease only to an active tie-breaker.
func CountsOnWatchdog(s *cluster.State, m *cluster.Member) bool {
	voters := 0
	for i := range s.Members {
		if s.Members[i].Voter {
			voters++
		}
	}
	return m.WatchdogTimeout > 0 && (voters > 2 || voters == 2 && s.Tiebreaker != nil || voters == 1 && len(s.Members) == 2 && !m.Voter)
}

// byTiebreaker is what two voters with an active tie-breaker do when they do not hear each other:
// the first to take the record has quorum, and the other loses its lease (SAFETY.md#tie-breaker).
func (m *Model) byTiebreaker(s *report.Scenario, f *failure, alive []string) {
	winner, why := "", ""
	for _, node := range m.votersAmong(alive) {
		switch {
		case f.store:
			why = "the tie-breaker has failed, so no node can continue alone"
		case m.CannotTake[node] != "":
			why = fmt.Sprintf("%s cannot continue alone: %s", node, m.CannotTake[node])
		case winner == "" || m.takeDelay(node, f) < m.takeDelay(winner, f):
			winner = node
		}
	}
	if winner != "" {
		m.goOn(s, f, []string{winner}, winner)
		return
	}
	m.standStill(s, f, alive, m.agreed.NoQuorum, report.Stops, why)
	for i := range s.Effects {
		if e := &s.Effects[i]; e.Why == why && why != "" && !f.store {
			e.Mend = mendTiebreaker
		}
	}
}

// takeDelay is how long one of two voters waits before it takes the record.
func (m *Model) takeDelay(node string, f *failure) time.Duration {
	other := without(m.voters(), node)[0]
	own, others := m.contender(node, other), m.contender(other, node)
	return tiebreaker.Standing{Outranked: others.Outranks(own), Isolated: m.isolated(node, f) && !own.Irreplaceable(others)}.Delay()
}
