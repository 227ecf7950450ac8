package api

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
)

// CrashLoop is the code of the warning about a resource that keeps failing on a node.
const CrashLoop = "crash-loop"

func crashLoopWarnings(s *cluster.State, now time.Time) (out []Warning) {
	clock := func(t time.Time) string { return t.UTC().Format("15:04:05 MST") }
	for _, l := range s.CrashLoops(now) {
		id := cluster.ConfiguredID(l.Resource)
		text := fmt.Sprintf("%s has crashed repeatedly on %s (%d times, last at %s)", l.Resource, l.Node, l.Failures, clock(l.Last))
		if v := s.Agreed().ServiceOf(id); v != nil && v.Kind != cluster.Clone {
			text += fmt.Sprintf("; until %s it is started there only if no other node can run it", clock(l.BannedUntil))
		}
		if now.Before(l.RestartAt) {
			text += fmt.Sprintf("; restarts there back off until %s", clock(l.RestartAt))
		}
		out = append(out, Warning{Code: CrashLoop, Object: id, Severity: "warning", Text: text, Hint: "fix the cause (see 'ha events'), then run: ha resource cleanup " + id})
	}
	return out
}
