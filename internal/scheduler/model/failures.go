package model

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// FailCount is the number of failures of r on n, those of resources inside it
// included for a container, and the moment of the last one (epoch seconds, 0 if
// unknown). With effective, expired failures do not count (SCHEDULER.md 9).
func (rn *Run) FailCount(r *Resource, n *Node, effective bool) (count Score, last int64) {
	count, last = rn.OwnFailCount(r, n, effective)
	if r.IsReplica {
		return count, last
	}
	for _, c := range r.Contents {
		more, when := rn.OwnFailCount(c, n, effective)
		count = count.Add(more)
		if more > 0 {
			last = max(last, when)
		}
	}
	return count, last
}

// RecordedFailures are the fail count and the last failure that n has for r.
func RecordedFailures(r *Resource, n *Node) (count Score, last int64) {
	if len(n.Failures) == 0 {
		return 0, 0
	}
	name := r.HistoryName
	base := BaseID(name)
	for _, f := range n.Failures[base] {
		if r.Unique && f.Name != name {
			continue
		}
		count = count.Add(f.Count)
		last = max(last, f.Last)
	}
	return count, last
}

// OwnFailCount is FailCount without what is inside r.
func (rn *Run) OwnFailCount(r *Resource, n *Node, effective bool) (count Score, last int64) {
	count, last = RecordedFailures(r, n)
	if effective && count > 0 && last > 0 && r.FailTimeout > 0 && !r.FailsForGood && !rn.neverExpires(r, n) {
		if rn.Now.Unix() > last+r.FailTimeout {
			count = 0
		} else {
			rn.Eval.RecheckAt(time.Unix(last+r.FailTimeout+1, 0))
		}
	}
	return count, last
}

// neverExpires tells whether the history of r on n has a failure of an operation
// that is written with on-fail=block.
func (rn *Run) neverExpires(r *Resource, n *Node) bool {
	for _, h := range r.History {
		if h.Node == n && slices.ContainsFunc(h.Entries, func(e *cluster.HistoryEntry) bool { return r.BlockedBy(e) }) {
			return true
		}
	}
	return false
}

// IsHalfStarted reports whether e is a stop that could not undo a failed start. One mistake often fails
// both, and would do so on the next node too, so it fences no node (SAFETY.md#mistakes).
func IsHalfStarted(e *cluster.HistoryEntry) bool {
	return e.Operation == TaskStop && e.RC == cluster.CodeHalfStarted
}

// BlockedBy tells whether e is such a stop, or a failure of an operation written with on-fail=block.
// It is found by the configured id: histories of numbered instances (old or unique
// clones) expire all the same (crm_simulate; no recorded case).
func (r *Resource) BlockedBy(e *cluster.HistoryEntry) bool {
	if IsHalfStarted(e) {
		return true
	}
	if r.Config == nil || !strings.HasPrefix(e.ID, r.Config.ID+"_") {
		return false
	}
	for _, op := range r.Ops {
		if op.own.OnFail == settings.FailBlock && op.failedIn(e) {
			return true
		}
	}
	return false
}

// failedIn tells whether e is a failure of op.
func (op *Operation) failedIn(e *cluster.HistoryEntry) bool {
	if op.Name != e.Operation || op.Interval != e.IntervalMS {
		return false
	}
	key, _ := ParseTransitionKey(e.TransitionKey)
	return strings.HasSuffix(e.ID, "_last_failure_0") || e.RC != key.Expected
}

// TransitionKey is what an entry says of its cause: ACTION:TRANSITION:RC:UUID.
type TransitionKey struct {
	Transition, Expected int
	UUID                 string
}

// ParseTransitionKey reads it. What no transition asked for, such as what a node
// does on its own when it loses quorum, is expected to succeed.
func ParseTransitionKey(text string) (TransitionKey, bool) {
	_, rest, ok := strings.Cut(text, ":")
	if !ok {
		return TransitionKey{Expected: cluster.CodeOK}, false
	}
	transition, rest, ok := strings.Cut(rest, ":")
	if !ok {
		return TransitionKey{Expected: cluster.CodeOK}, false
	}
	expected, uuid, ok := strings.Cut(rest, ":")
	if !ok {
		return TransitionKey{Expected: cluster.CodeOK}, false
	}
	t, err1 := strconv.Atoi(transition)
	e, err2 := strconv.Atoi(expected)
	if err1 != nil || err2 != nil {
		return TransitionKey{Expected: cluster.CodeOK}, false
	}
	return TransitionKey{t, e, uuid}, true
}

// ThresholdReached tells whether r failed on n as often as migration-threshold
// allows, and returns what is to be banned: r, or its whole anonymous clone; nil
// if it is not reached (SCHEDULER.md 9).
func (rn *Run) ThresholdReached(r *Resource, n *Node) *Resource {
	if r.Threshold == 0 || r.FailureIgnored {
		return nil
	}
	count, _ := rn.FailCount(r, n, true)
	if count <= 0 || int64(count) < int64(r.Threshold) {
		return nil
	}
	if !r.Unique {
		return r.TopInBundle()
	}
	return r
}
