package sim

import "linuxha/internal/core/event"

// mistyped is an agent that people mean when they write of "process"; no host has it.
const mistyped = "proces"

// missing tells whether the agent that an operation needs is not installed. What was
// started by another one is stopped by that.
func (a *agents) missing(op event.Operation) bool {
	if started, known := a.record[op.Name]; known && (op.Action == "stop" || op.Action == "demote") {
		op = started
	}
	return op.Agent.Type == mistyped
}
