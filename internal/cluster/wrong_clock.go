package cluster

import "time"

// clockError is how much leaders' clocks may differ before the earlier one is taken for a correction.
const clockError = time.Minute

// earliestTime precedes every release. A clock that shows less has lost its setting, and corrects nothing.
var earliestTime = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// IsFromWrongClock reports whether a stored time lies so far after the present that a wrong clock has set it.
func IsFromWrongClock(stored, now time.Time) bool {
	return now.After(earliestTime) && stored.Sub(now) > clockError
}

// IsFromLostClock reports whether a time comes from a clock without a setting, unlike a stored one.
func IsFromLostClock(t, stored time.Time) bool {
	return t.Before(earliestTime) && stored.After(earliestTime)
}

// ClocksApart is the code of the problem of a node whose clock differs from the leader's.
const ClocksApart = "clocks-apart"

// ClockDisputes counts the nodes that disagree with the leader's clock, and the nodes that are online.
func ClockDisputes(s *State) (disagreeing, online int) {
	for i := range s.Members {
		m := &s.Members[i]
		if m.State != NodeOnline {
			continue
		}
		online++
		if s.Facts.Node(m.Name).Problem(ClocksApart).Code != "" {
			disagreeing++
		}
	}
	return disagreeing, online
}
