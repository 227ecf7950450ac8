package cluster

import "fmt"

// codeWords say what an agent's exit code means.
var codeWords = map[int]string{
	0: "success", 1: "error", 2: "wrong parameters", 3: "not supported", 4: "not permitted", 5: "not installed", 6: "not configured", 7: "not running",
	8: "promoted", 9: "promoted and failed", 126: "not executable", 127: "command not found", 189: "not ready", 190: "degraded", 191: "promoted and degraded",
}

// Outcome says in words what came of an operation: what its agent said, or else what its
// exit code means, and the code.
func (e *HistoryEntry) Outcome() string {
	words := codeWords[e.RC]
	switch {
	case e.Status != StatusDone && e.ExitReason != "": // the agent has not answered, so the code is not its own
		return e.ExitReason
	case e.Status == StatusTimeout:
		return "timed out"
	case e.ExitReason == "" && words == "":
		return fmt.Sprintf("exit code %d", e.RC)
	case e.ExitReason == "":
		return fmt.Sprintf("%s (code %d)", words, e.RC)
	case words == "" || e.RC == CodeError || e.RC == CodeNotRunning: // which adds nothing
		return fmt.Sprintf("%s (code %d)", e.ExitReason, e.RC)
	}
	return fmt.Sprintf("%s (%s, code %d)", e.ExitReason, words, e.RC)
}
