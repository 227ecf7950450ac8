package daemon

import (
	"context"
	"maps"
	"time"

	"linuxha/internal/agent"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// readDefinitions keeps up with the XML of the guests. A dead network file system delays it for
// each guest, so the daemon does not wait for its end.
func (l *life) readDefinitions() {
	var revision uint64
	for due := false; ; {
		changed := l.d.Changed()
		if state, _ := l.d.State(); due || state.Revision != revision {
			revision = state.Revision
			definitions := map[string]cluster.VMDefinition{}
			for _, id := range state.Agreed().VMs() {
				_, params := state.Config.FenceParams(state.Config.FindResource(id))
				if d := agent.VMDefinition(cluster.AgentUse{Resource: id, Agent: cluster.VMAgent, Params: params}); d.UUID != "" {
					definitions[id] = d
				}
			}
			if old := l.definitions.Swap(&definitions); len(definitions) > 0 && (old == nil || !maps.Equal(*old, definitions)) {
				l.d.view.set(func() {}) // wakes reportVMs before the first starts are planned
			}
		}
		select {
		case <-l.ended:
			return
		case <-changed:
			due = false
		case <-cadence.Next(sparePause):
			due = true
		}
	}
}

// reportVMs keeps the definitions and conditions of this node's guests in the replicated state, so
// that every node shows them.
func (l *life) reportVMs() {
	ctx, cancel := l.context()
	defer cancel()
	var last time.Time
	for {
		changed := l.d.Changed()
		state, local := l.d.State()
		// Before its report a restarted daemon has not found its resources.
		if m := state.Member(local.Node); local.Quorate && m != nil && m.Incarnation == local.Incarnation && m.Reported && state.FormatInUse() >= cluster.FormatGuests {
			conditions := l.runner.Conditions()
			maps.DeleteFunc(conditions, func(id string, _ cluster.ResourceCondition) bool { return state.Config.FindResource(id) == nil })
			for id, c := range conditions {
				// Each report is a log entry, which wakes this loop again.
				if old := m.Condition(id).Migrating; old != nil && c.Migrating != nil && time.Since(last) < tellPause/2 {
					c.Migrating = old
					conditions[id] = c
				}
			}
			commands := m.SetConditions(conditions)
			if definitions := l.definitions.Load(); definitions != nil {
				commands = append(commands, m.SetVMDefinitions(*definitions)...)
			}
			if len(commands) > 0 {
				limited, done := context.WithTimeout(ctx, tellTime)
				if l.d.Request(limited, event.Request{Commands: commands}).Err == nil {
					l.awaitApplied(limited, state.Index)
				} else {
					changed = nil // try again at the next tick
				}
				done()
				last = time.Now()
			}
		}
		select {
		case <-l.ended:
			return
		case <-changed:
		case <-cadence.Next(tellPause):
		}
	}
}
