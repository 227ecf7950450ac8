package cluster

import "testing"

// TestClusterStop: the cluster has stopped only when nothing is granted, and everybody is off or
// has said what runs there.
func TestClusterStop(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	a, b := inc("a", 1, "b1"), inc("b", 1, "b1")
	step := func(step string) Command { return Command{Stop: &StopStep{Step: step, By: "root"}} }
	w.rejected("older version", step(StopAsked))
	w.s.Format = 3
	w.rejected("does not stop", step(StopDone))
	w.ok(grant("web", GrantStarted, a))
	w.ok(step(StopAsked))
	w.rejected("stops already", step(StopAsked))
	w.rejected("web has not stopped on a", step(StopDone))
	if value := Value(Above.Config(w.s).Options, "stop-all-resources"); value != "true" {
		t.Errorf("the scheduler gets stop-all-resources = %q", value)
	}
	w.ok(Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}}})
	w.ok(change(b, NodeLost))
	w.rejected("b is lost", step(StopDone))
	w.ok(fence(b))
	w.ok(fenced(0, b, FencingOK))
	w.ok(change(inc("c", 2, "b1"), NodeJoining))
	w.rejected("c has not reported its resources yet", step(StopDone))
	w.online(inc("c", 3, "b1"))
	w.ok(step(StopDone))
	w.state("a", NodeOffline)
	w.state("b", NodeFenced)
	w.state("c", NodeOffline)
	w.rejected("", grant("web", GrantStarted, a))
	w.ok(step(StopOver))
	if w.s.Stop != nil || Value(Above.Config(w.s).Options, "stop-all-resources") != "" {
		t.Error("the stop goes on")
	}
}
