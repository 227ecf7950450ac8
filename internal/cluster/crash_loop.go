package cluster

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster/settings"
)

// A crash loop begins with loopFailures failures on one node within loopWindow. It continues for as
// long as each restart fails within loopWindow.
const (
	loopFailures = 3
	loopWindow   = time.Minute
	FailureBan   = 10 * time.Minute // after the last failure of the loop
	firstBackoff = 5 * time.Second  // keeps restarts below systemd's default start limit
	maxBackoff   = time.Minute
	// StatelessBackoff is the longest that a stateless instance waits for its next start.
	StatelessBackoff = 10 * time.Second
)

// CrashLoop is a resource that keeps failing on one node soon after its start. A cleanup ends it.
type CrashLoop struct {
	Resource string // by its name in histories
	Node     string
	Failures int
	Last     time.Time // failure
	Text     string    // describes that

	RestartAt   time.Time // it does not start there earlier
	BannedUntil time.Time // till then it starts there only if no other node can run it
}

// Ongoing reports whether a failure at the moment now would continue the loop.
func (l CrashLoop) Ongoing(now time.Time) bool { return now.Sub(l.RestartAt) <= loopWindow }

// CrashLoops returns those that have an effect at the moment now, oldest first.
func (s *State) CrashLoops(now time.Time) (loops []CrashLoop) {
	for _, n := range s.Facts.Nodes {
		if len(n.Crashes) == 0 {
			continue
		}
		counts := s.monitorFailCounts(s.Member(n.Name))
		for _, c := range n.Crashes {
			// A failure in the future means that the clock was set back; waiting for it could take any time.
			loop := c.loop(n.Name)
			if latest := loop.Last.Add(StatelessBackoff); s.Agreed().Stateless(c.Resource) && loop.RestartAt.After(latest) {
				loop.RestartAt = latest
			}
			if now.Before(loop.BannedUntil) && loop.Last.Sub(now) < loopWindow && counts[c.Resource] >= loopFailures {
				loops = append(loops, loop)
			}
		}
	}
	if loops == nil {
		return nil
	}
	options := s.Config.At(now)
	loops = slices.DeleteFunc(loops, func(l CrashLoop) bool { return !options.RecoversByDefault(ConfiguredID(l.Resource)) })
	slices.SortFunc(loops, func(a, b CrashLoop) int {
		return cmp.Or(a.Last.Compare(b.Last), strings.Compare(a.Resource, b.Resource), strings.Compare(a.Node, b.Node))
	})
	return loops
}

// Crashes are the recent crashes of a resource on one node.
type Crashes struct {
	Resource string      `json:"resource"` // by its name in histories
	Times    []time.Time `json:"times"`    // at most loopFailures, oldest first
	Text     string      `json:"text"`     // describes the newest
	// LoopFailures and LoopLast are those of its last crash loop.
	LoopFailures int       `json:"loop_failures,omitempty"`
	LoopLast     time.Time `json:"loop_last,omitzero"`
}

// loop returns the last crash loop. The zero value is none.
func (c Crashes) loop(node string) CrashLoop {
	if c.LoopFailures < loopFailures {
		return CrashLoop{}
	}
	backoff := min(firstBackoff<<min(c.LoopFailures-loopFailures, 8), maxBackoff)
	return CrashLoop{c.Resource, node, c.LoopFailures, c.LoopLast, c.Text, c.LoopLast.Add(backoff), c.LoopLast.Add(FailureBan)}
}

func (n *NodeFacts) addCrash(resource string, at time.Time, text string) {
	i := slices.IndexFunc(n.Crashes, func(c Crashes) bool { return c.Resource == resource })
	if n.Crashes = slices.Clone(n.Crashes); i < 0 {
		i, n.Crashes = len(n.Crashes), append(n.Crashes, Crashes{Resource: resource})
	}
	c := &n.Crashes[i]
	c.Times, c.Text = append(slices.Clone(c.Times[max(0, len(c.Times)+1-loopFailures):]), at), text
	switch {
	case c.loop(n.Name).Ongoing(at):
		c.LoopFailures, c.LoopLast = c.LoopFailures+1, at
	case len(c.Times) == loopFailures && at.Sub(c.Times[0]) <= loopWindow:
		c.LoopFailures, c.LoopLast = loopFailures, at
	}
}

// noteCrash records a failed monitor, before the history has it.
func (a *applier) noteCrash(m *Member, h *ResourceHistory, c *HistoryChange) {
	if isNewCrash(h, c) {
		a.s.Facts.editNode(m.Name).addCrash(a.s.historyName(c.Resource), a.time, c.failureText())
	}
}

// isNewCrash reports whether a result is a failed monitor that the history does not end with already.
// Several monitors can report one crash.
func isNewCrash(h *ResourceHistory, c *HistoryChange) bool {
	crashed := func(e *HistoryEntry) bool { return e != nil && e.Operation == "monitor" && e.Failed() }
	return c.FailCount && !c.Agent.IsFence() && crashed(&c.Entry) && !crashed(h.Newest())
}

// forgetCrashes drops the crashes whose fail counts an entry has ended, as a cleanup or a boot does.
func (a *applier) forgetCrashes(before *State) {
	for _, n := range a.s.Facts.Nodes {
		if len(n.Crashes) == 0 {
			continue
		}
		if was, m := before.Member(n.Name), a.s.Member(n.Name); was == nil || m == nil || !sameSlice(was.Attributes, m.Attributes) {
			counts := a.s.monitorFailCounts(m)
			a.s.Facts.editNode(n.Name).Crashes = slices.DeleteFunc(slices.Clone(n.Crashes), func(c Crashes) bool { return counts[c.Resource] == 0 })
		}
	}
}

// monitorFailCounts sums up by resource what countFailure has counted for monitors. m may be nil.
func (s *State) monitorFailCounts(m *Member) map[string]int {
	counts := map[string]int{}
	for c := range cmp.Or(m, &Member{}).FailCounts() {
		if c.Operation == "monitor" {
			n, _ := strconv.Atoi(c.Value) // INFINITY bans the node anyway
			counts[s.historyName(c.Instance)] += max(n, 0)
		}
	}
	return counts
}

// RecoversByDefault reports whether a primitive is configured, and the configuration sets nothing
// about repeated failures: no migration threshold, and no other recovery than one in place.
func (e *Evaluation) RecoversByDefault(id string) bool {
	path := PathTo(e.config.Resources, id)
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
