package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// HistoryOf returns what m knows of a resource by the name that agents use, or nil.
func (m *Member) HistoryOf(resource string) *ResourceHistory {
	i, found := slices.BinarySearchFunc(m.History, resource, func(h ResourceHistory, id string) int { return compareText(h.ID, id) })
	if !found {
		return nil
	}
	return &m.History[i]
}

// isProbe reports whether e is the result of a monitor that does not recur.
func (e *HistoryEntry) isProbe() bool { return e.Operation == "monitor" && e.IntervalMS == 0 }

// monitorReturned reports whether e is a completed monitor or probe with one of the codes.
func (e *HistoryEntry) monitorReturned(codes ...int) bool {
	return e.Operation == "monitor" && e.Status == StatusDone && slices.Contains(codes, e.RC)
}

// FoundDead reports whether a node has probed a resource by itself, and found it stopped.
func (e *HistoryEntry) FoundDead() bool {
	return e.isProbe() && e.Unordered() && e.monitorReturned(CodeNotRunning)
}

// Failed tells whether e is a result that was not expected. A probe may find
// whatever it finds.
func (e *HistoryEntry) Failed() bool {
	if e.Status != StatusDone {
		return e.Status > StatusCancelled
	}
	expected := e.Expected()
	if e.isProbe() {
		switch e.RC {
		case CodeOK, CodeNotRunning, CodePromoted, CodeDegraded, CodeDegradedPromoted:
			return false
		}
	}
	switch e.RC {
	case expected:
		return false
	case CodeDegraded:
		return expected != CodeOK
	case CodeDegradedPromoted:
		return expected != CodePromoted
	}
	return true
}

// FoundDown reports whether a monitor or a probe has failed, or found its resource stopped.
func (e *HistoryEntry) FoundDown() bool {
	hasFailed := e.Operation == "monitor" && e.Failed()
	return hasFailed || e.monitorReturned(CodeNotRunning)
}

// Degraded reports whether e is a success that an administrator has to know of.
func (e *HistoryEntry) Degraded() bool {
	return e.Status == StatusDone && (e.RC == CodeDegraded || e.RC == CodeDegradedPromoted)
}

// Expected is the result that the transition expected: the third part of the
// transition key, 0 if there is none.
func (e *HistoryEntry) Expected() int {
	_, rest, _ := strings.Cut(e.TransitionKey, ":")
	_, rest, _ = strings.Cut(rest, ":")
	code, _, _ := strings.Cut(rest, ":")
	if code == "" {
		return 0
	}
	n, err := strconv.Atoi(code)
	if err != nil {
		return 0
	}
	return n
}

// TransitionOf returns the number of the transition in a transition key, or 0.
func TransitionOf(key string) uint64 {
	_, rest, _ := strings.Cut(key, ":")
	text, _, _ := strings.Cut(rest, ":")
	number, _ := strconv.ParseUint(text, 10, 64)
	return number
}

// PromotedBefore reports whether the history proves that the instance has been promoted since
// before a transition. A probe replaces the entry of the promotion; then the monitor counts.
func (m *Member) PromotedBefore(instance string, transition uint64) bool {
	return m.byHistory(instance, func(h *ResourceHistory) bool { return h.promotedBefore(transition) })
}

func (h *ResourceHistory) promotedBefore(transition uint64) bool {
	i := slices.IndexFunc(h.Operations, func(e HistoryEntry) bool { return e.Operation == "promote" && !e.Failed() })
	if i < 0 {
		i = slices.IndexFunc(h.Operations, func(e HistoryEntry) bool { return e.RC == CodePromoted && !e.Failed() })
	}
	if i < 0 {
		return false
	}
	promoted := TransitionOf(h.Operations[i].TransitionKey)
	return promoted > 0 && promoted < transition
}

// Record keeps e where Pacemaker keeps it: the last single operation, the last
// failure, each recurring operation and each half of a migration by itself. What
// was cancelled, and notifications, leave no trace.
func (h *ResourceHistory) Record(e HistoryEntry) {
	if e.Status == StatusCancelled || e.Operation == "notify" {
		return
	}
	if e.Operation == "reload" || e.Operation == "reload-agent" {
		e.Operation = "start"
	}
	if h.Stale && !h.refresh(&e) {
		return
	}
	e.Key = fmt.Sprintf("%s_%s_%d", h.ID, e.Operation, e.IntervalMS)
	if e.Operation == "stop" && !e.Failed() {
		h.Operations = slices.DeleteFunc(h.Operations, func(o HistoryEntry) bool { return o.IntervalMS > 0 && o.CallID < e.CallID && !o.Failed() })
	}
	if e.Failed() {
		failure := e
		failure.ID = h.ID + "_last_failure_0"
		h.put(failure)
		if e.IntervalMS > 0 {
			return
		}
	}
	switch {
	case e.IntervalMS > 0, e.Operation == "migrate_to", e.Operation == "migrate_from":
		e.ID = e.Key
	default:
		e.ID = h.ID + "_last_0"
	}
	h.put(e)
}

func (h *ResourceHistory) put(e HistoryEntry) {
	i := slices.IndexFunc(h.Operations, func(o HistoryEntry) bool { return o.ID == e.ID })
	if i < 0 {
		h.Operations = append(h.Operations, e)
		return
	}
	h.Operations[i] = e
}

// MayRun tells whether by its history an instance is, or may be, active on m.
func (m *Member) MayRun(instance string) bool {
	if m.MayReceive(instance) {
		return true
	}
	if slices.Contains(m.Unsure, instance) || slices.Contains(m.Unsure, ConfiguredID(instance)) {
		return true
	}
	return m.byHistory(instance, (*ResourceHistory).Active)
}

// byHistory tells whether something is so of an instance by the history that goes by its
// name, or by that which stands for all instances of its clone.
func (m *Member) byHistory(instance string, is func(*ResourceHistory) bool) bool {
	if h := m.HistoryOf(instance); h != nil && is(h) {
		return true
	}
	id := ConfiguredID(instance)
	if id == instance {
		return false
	}
	h := m.HistoryOf(id)
	return h != nil && is(h)
}

// MayBePromoted tells whether by its history an instance is, or may be, promoted on m.
func (m *Member) MayBePromoted(instance string) bool {
	if slices.Contains(m.Unsure, instance) || slices.Contains(m.Unsure, ConfiguredID(instance)) {
		return true
	}
	return m.byHistory(instance, (*ResourceHistory).promoted)
}

// ShownUnpromoted tells whether some operation has shown that an instance is not promoted on m.
// A history of nothing but failed monitors, as after a restart of the daemon, shows no role.
func (m *Member) ShownUnpromoted(instance string) bool {
	return !m.MayBePromoted(instance) && m.byHistory(instance, func(h *ResourceHistory) bool {
		_, known := h.promotion()
		return known
	})
}

func (h *ResourceHistory) promoted() bool {
	promoted, _ := h.promotion()
	return promoted
}

// promotion reports whether the resource is, or may be, promoted by its newest operation. A failed stop
// or demotion leaves the role as it was, which may be any if a restarted daemon knows no more. known is
// false if no operation shows the role.
func (h *ResourceHistory) promotion() (promoted, known bool) {
	operations := slices.Clone(h.Operations)
	slices.SortStableFunc(operations, func(x, y HistoryEntry) int { return x.CallID - y.CallID })
	for i := range operations {
		e := &operations[i]
		switch {
		case e.Status == StatusCancelled || e.Operation == "notify":
			continue // It says nothing of the role.
		case e.Operation == "promote":
			promoted = true
		case e.Operation == "start", e.Operation == "migrate_from":
			promoted = false
		case e.Operation == "stop", e.Operation == "demote":
			promoted = (promoted || !known) && e.Failed()
		case e.monitorReturned(CodePromoted, CodeFailedPromoted, CodeDegradedPromoted):
			promoted = true
		case e.monitorReturned(CodeOK, CodeNotRunning, CodeDegraded):
			promoted = false
		default:
			continue
		}
		known = true
	}
	return promoted, known
}

// Active tells whether the resource is, or may be, active by its newest operation.
func (h *ResourceHistory) Active() bool {
	newest := -1
	active := false
	for i := range h.Operations {
		e := &h.Operations[i]
		if e.CallID < newest && e.CallID >= 0 || e.Operation == "notify" {
			continue
		}
		newest = e.CallID
		cannotRunHere := e.RC == CodeNotInstalled || e.RC == CodeArgs || e.Status == StatusNotInstalled
		switch {
		case e.Operation == "stop":
			active = e.Failed()
		case e.monitorReturned(CodeNotRunning):
			active = false
		case e.isProbe() && cannotRunHere:
			active = false
		case e.Status == StatusCancelled:
			// cancelled: says nothing
		default:
			active = true
		}
	}
	return active
}

// Took is how long the operation ran.
func (e *HistoryEntry) Took() time.Duration {
	ms, _ := strconv.ParseInt(e.ExecTime, 10, 32)
	return time.Duration(ms) * time.Millisecond
}

// Unordered tells whether a node has run the operation by itself, as it does without quorum.
func (e *HistoryEntry) Unordered() bool { return e.TransitionKey == "" }

// Failure describes a failed operation of a resource on a node.
func (e *HistoryEntry) Failure(id, node string) string {
	return Shortened(fmt.Sprintf("%s of %s failed on %s: %s", e.Operation, id, node, e.Outcome()))
}

// TransitionKey is the text that results carry to say which action of which
// transition they answer, and what that expected.
func TransitionKey(action int, transition uint64, expectRC int, lineage string) string {
	return fmt.Sprintf("%d:%d:%d:%s", action, transition, expectRC, formatUUID(lineage))
}

// formatUUID gives 32 hex digits the dashes that Pacemaker's tools expect.
func formatUUID(id string) string {
	if len(id) != 32 {
		return id
	}
	return strings.Join([]string{id[:8], id[8:12], id[12:16], id[16:20], id[20:]}, "-")
}
