package cluster

import (
	"slices"
	"strings"
)

// AgentRemoved begins the exit reason of an operation that was not run because the agent of a
// running resource, or its interpreter, no longer exists. Other nodes read it, so it cannot change.
const AgentRemoved = "its agent was removed: "

// FailedWithoutAgent reports whether h has such an operation.
func FailedWithoutAgent(h *ResourceHistory) bool {
	return slices.ContainsFunc(h.Operations, func(e HistoryEntry) bool {
		return e.Status == StatusNotInstalled && strings.HasPrefix(e.ExitReason, AgentRemoved)
	})
}
