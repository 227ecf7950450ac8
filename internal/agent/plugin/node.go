package plugin

import (
	"context"
	"net"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Node is what a feature gets from the daemon. Package plugintest has a fake.
type Node interface {
	// State returns the applied state and this node's own view. Both are read-only, and never nil.
	State() (*cluster.State, *event.Local)
	// Changed is closed at the next change of either. A caller that takes it before State misses none.
	Changed() <-chan struct{}
	// AwaitApplied waits until the state is newer than index, or the core has ended.
	AwaitApplied(ctx context.Context, index uint64)
	// Commit proposes commands as one log entry, and waits up to CommitTime until this node has applied it.
	Commit(ctx context.Context, commands ...cluster.Command) error
	// Report commits the commands that bring this node's reports in state up to date, if the node may
	// report. If it returns true, it has waited for a newer state. Callers need no retry: their next
	// comparison with the state yields whatever is still missing.
	Report(ctx context.Context, state *cluster.State, commands []cluster.Command) bool
	// Wake has one of the daemon's loops run at once. It does not block.
	Wake(Loop)
	// Notify passes a notice to the core. It does not block for long.
	Notify(event.Notice)
	// Dial connects to a member's Server for a protocol, over whichever of its links answers first.
	Dial(ctx context.Context, to *cluster.Member, protocol string) (net.Conn, error)
}

// Loop is a loop of the daemon that a feature can wake.
type Loop int

const (
	// Reports calls the collectors, and commits what has changed.
	Reports Loop = iota
	// StatusAndReports also wakes the watchers of the status, which no commit wakes without quorum.
	StatusAndReports
	// Spares inspects the resources that this node does not run.
	Spares
)

const (
	// ReportPause is the time between two routine calls of the collectors. A task that passes it to
	// cadence.Next shares their wakeup.
	ReportPause = 2 * time.Second
	// CommitTime is how long the cluster may take to record something.
	CommitTime = 5 * time.Second
)

// ReportingMember returns this node's member if it may report, or else nil.
func ReportingMember(state *cluster.State, local *event.Local) *cluster.Member {
	m := state.Member(local.Node)
	if m == nil || !local.CanCommit() {
		return nil
	}
	// Until Reported is set, a restarted daemon has not found its resources.
	knowsItsResources := m.Incarnation == local.Incarnation && m.Reported
	if !knowsItsResources {
		return nil
	}
	return m
}

// Watch returns a function that returns the state together with Changed, as the drivers take it.
func Watch(node Node) func() (*cluster.State, <-chan struct{}) {
	return func() (*cluster.State, <-chan struct{}) {
		changed := node.Changed()
		state, _ := node.State()
		return state, changed
	}
}
