package cluster

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"
)

// FailCount is what the attribute fail-count-INSTANCE#OPERATION_INTERVAL says.
type FailCount struct {
	Counter
	Value string // a number, or Infinity
}

// Counter is an operation whose failures are counted.
type Counter struct {
	Instance   string // by its name in histories
	Operation  string // "" if the name is incomplete
	IntervalMS int64
}

// key ends the names of the counter's attributes.
func (c Counter) key() string { return fmt.Sprintf("%s#%s_%d", c.Instance, c.Operation, c.IntervalMS) }

// FailCount returns the value of a counter on a member, "" if it has none.
func (m *Member) FailCount(c Counter) string { return m.Attribute("fail-count-" + c.key()) }

// HasFailCount reports whether a counter is above zero on a member.
func HasFailCount(m *Member, c Counter) bool {
	count := m.FailCount(c)
	return count != "" && count != "0"
}

// LastFailure returns when an operation last failed on a member, or the zero time.
func (m *Member) LastFailure(c Counter) time.Time {
	seconds, err := strconv.ParseInt(m.Attribute("last-failure-"+c.key()), 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(seconds, 0)
}

// FailCounts returns those of a member.
func (m *Member) FailCounts() iter.Seq[FailCount] {
	return func(yield func(FailCount) bool) {
		for _, a := range m.Attributes {
			if c, is := parseFailCount(a); is && !yield(c) {
				return
			}
		}
	}
}

func parseFailCount(a NVPair) (FailCount, bool) {
	name, is := strings.CutPrefix(a.Name, "fail-count-")
	if !is {
		return FailCount{}, false
	}
	instance, operation, _ := strings.Cut(name, "#")
	c := FailCount{Counter{Instance: instance}, a.Value}
	if i := strings.LastIndexByte(operation, '_'); i >= 0 {
		if interval, err := strconv.ParseInt(operation[i+1:], 10, 64); err == nil {
			c.Operation, c.IntervalMS = operation[:i], interval
		}
	}
	return c, true
}

// FailingOn returns the instances that have a failure or a fail count on m.
func FailingOn(m *Member) (names []string) {
	for _, h := range m.History {
		if slices.ContainsFunc(h.Operations, func(e HistoryEntry) bool { return e.Failed() }) {
			names = append(names, h.ID)
		}
	}
	for c := range m.FailCounts() {
		names = append(names, c.Instance)
	}
	return names
}
