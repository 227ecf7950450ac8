package cluster

import (
	"iter"
	"strconv"
	"strings"
)

// FailCount is what the attribute fail-count-INSTANCE#OPERATION_INTERVAL says.
type FailCount struct {
	Instance   string // by its name in histories
	Operation  string // "" if the name is incomplete
	IntervalMS int64
	Value      string // a number, or Infinity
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
	c := FailCount{Instance: instance, Value: a.Value}
	if i := strings.LastIndexByte(operation, '_'); i >= 0 {
		if interval, err := strconv.ParseInt(operation[i+1:], 10, 64); err == nil {
			c.Operation, c.IntervalMS = operation[:i], interval
		}
	}
	return c, true
}
