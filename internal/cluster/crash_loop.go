package cluster

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/settings"
)

// A crash loop begins with loopFailures failures on one node within loopWindow. It continues for as
// long as each restart fails within loopWindow.
const (
	loopFailures = 3
	loopWindow   = time.Minute
	loopBan      = 10 * time.Minute // after the last failure of the loop
	firstBackoff = 5 * time.Second  // keeps restarts below systemd's default start limit
	maxBackoff   = time.Minute
)

// CrashLoop is a resource that keeps failing on one node soon after its start. It is derived from
// events and fail counts, so it needs no state of its own, and a cleanup ends it.
type CrashLoop struct {
	Resource string // by its name in histories
	Node     string
	Failures int
	Last     time.Time // failure

	RestartAt   time.Time // it does not start there earlier
	BannedUntil time.Time // till then it starts there only if no other node can run it
}

// Ongoing reports whether a failure at the moment now would continue the loop.
func (l CrashLoop) Ongoing(now time.Time) bool { return now.Sub(l.RestartAt) <= loopWindow }

// CrashLoops returns those that have an effect at the moment now, oldest first.
func (s *State) CrashLoops(now time.Time) (loops []CrashLoop) {
	for at, failures := range s.crashes() {
		loop := lastLoop(failures)
		// A failure in the future means that the clock was set back; waiting for it could take any time.
		if now.Before(loop.BannedUntil) && loop.Last.Sub(now) < loopWindow {
			loop.Resource, loop.Node = at.resource, at.node
			loops = append(loops, loop)
		}
	}
	if loops == nil {
		return nil
	}
	options := s.Config.At(now)
	loops = slices.DeleteFunc(loops, func(l CrashLoop) bool { return !options.recoversByDefault(ConfiguredID(l.Resource)) })
	slices.SortFunc(loops, func(a, b CrashLoop) int {
		return cmp.Or(a.Last.Compare(b.Last), strings.Compare(a.Resource, b.Resource), strings.Compare(a.Node, b.Node))
	})
	return loops
}

// LastCrash returns the text of the event of a loop's last failure.
func (s *State) LastCrash(l CrashLoop) string {
	for _, e := range slices.Backward(s.Events) {
		if e.isMonitorFailure() && e.Node == l.Node && s.historyName(e.Resource) == l.Resource {
			return e.Text
		}
	}
	return ""
}

// lastLoop finds the last crash loop in the times of failures, which are in order. The zero value
// is none.
func lastLoop(failures []time.Time) (loop CrashLoop) {
	for i, at := range failures {
		switch {
		case loop.Failures > 0 && at.Sub(loop.RestartAt) <= loopWindow:
			loop.Failures++
		case i+1 >= loopFailures && at.Sub(failures[i+1-loopFailures]) <= loopWindow:
			loop.Failures = loopFailures
		default:
			continue
		}
		backoff := min(firstBackoff<<min(loop.Failures-loopFailures, 8), maxBackoff)
		loop.Last, loop.RestartAt, loop.BannedUntil = at, at.Add(backoff), at.Add(loopBan)
	}
	return loop
}

type resourceOnNode struct{ resource, node string }

// crashes returns when monitors have failed, oldest first, as far as the fail counts still include it.
func (s *State) crashes() map[resourceOnNode][]time.Time {
	counts := s.monitorFailCounts()
	if len(counts) == 0 {
		return nil
	}
	crashes := map[resourceOnNode][]time.Time{}
	failing := map[resourceOnNode]bool{} // by the next event; several monitors can report one crash
	for i := len(s.Events) - 1; i >= 0; i-- {
		e := &s.Events[i]
		if e.Kind != "resource" {
			continue
		}
		at := resourceOnNode{s.historyName(e.Resource), e.Node}
		if counts[at] == 0 {
			continue
		}
		failed := e.isMonitorFailure()
		if failed {
			counts[at]--
			if !failing[at] {
				crashes[at] = append(crashes[at], e.Time)
			}
		}
		failing[at] = failed
	}
	for _, times := range crashes {
		slices.Reverse(times)
	}
	return crashes
}

// isMonitorFailure recognizes what historyEvent writes for a failed monitor.
func (e *Event) isMonitorFailure() bool {
	return e.Severity == "warning" && e.Details[OfOperation] == "monitor"
}

// monitorFailCounts sums up what countFailure has counted for monitors.
func (s *State) monitorFailCounts() map[resourceOnNode]int {
	counts := map[resourceOnNode]int{}
	for i := range s.Members {
		for c := range s.Members[i].FailCounts() {
			if c.Operation == "monitor" {
				n, _ := strconv.Atoi(c.Value) // INFINITY bans the node anyway
				counts[resourceOnNode{s.historyName(c.Instance), s.Members[i].Name}] += max(n, 0)
			}
		}
	}
	return counts
}

// recoversByDefault reports whether a primitive is configured, and the configuration sets nothing
// about repeated failures: no migration threshold, and no other recovery than one in place.
func (e *Evaluation) recoversByDefault(id string) bool {
	path := pathTo(e.config.Resources, id)
	return path != nil && e.recoversOnlyBy(path, settings.FailRestart, settings.FailDemote)
}

func (e *Evaluation) recoversOnlyBy(path []*Resource, ways ...settings.OnFail) bool {
	if e.Resource(path).ThresholdGiven {
		return false
	}
	r := path[len(path)-1]
	return !slices.ContainsFunc(e.references.OperationsOf(r), func(op Operation) bool {
		said := e.references.Operation(&op)
		if said == nil || said.Name != "monitor" {
			return false
		}
		onFail := e.operation(r, said).OnFail
		return onFail != "" && !slices.Contains(ways, onFail)
	})
}

// pathTo returns a resource after those that contain it, or nil.
func pathTo(resources []Resource, id string) []*Resource {
	for i := range resources {
		r := &resources[i]
		if r.ID == id {
			return []*Resource{r}
		}
		if rest := pathTo(r.Children, id); rest != nil {
			return append([]*Resource{r}, rest...)
		}
	}
	return nil
}
