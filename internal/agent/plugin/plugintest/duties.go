package plugintest

import (
	"slices"
	"sync"
	"testing"
	"time"

	"linuxha/internal/agent/plugin"
)

// Run runs the tasks of a feature until the test ends.
func Run(t *testing.T, feature plugin.Feature) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	duties := feature.Duties()
	for _, task := range slices.Concat(duties.Tasks, duties.Detached) {
		running.Go(func() { task(t.Context()) })
	}
}

// Publish runs one round of a feature's collector, as the daemon does, and commits the result.
func (n *Node) Publish(t *testing.T, feature plugin.Feature) {
	t.Helper()
	duties := feature.Duties()
	state, local := n.State()
	if duties.Refresh != nil {
		duties.Refresh(state, local, true)
	}
	if err := n.Commit(t.Context(), duties.Collect(state, state.Member(local.Node))...); err != nil {
		t.Fatal(err)
	}
}

// Await fails the test unless a condition comes true.
func Await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	deadline := time.Now().Add(30 * time.Second)
	for !condition() {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
		time.Sleep(5 * time.Millisecond)
	}
}
