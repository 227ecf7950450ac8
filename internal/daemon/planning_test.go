package daemon

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/scheduler"
)

// TestPlanOfACorrection: what has failed to start, and gets another definition, is planned
// to start, though the cluster forgets its failure first.
func TestPlanOfACorrection(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	config := func(agent, file string) cluster.Config {
		return cluster.Config{
			Options: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "fencing-enabled", Value: "false"}}}},
			Resources: []cluster.Resource{{
				ID: "web", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "ocf", Provider: "test", Type: agent},
				Params: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "file", Value: file}}}},
			}},
		}
	}
	state, node := &cluster.State{}, cluster.Incarnation{Node: "a", Counter: 1, Boot: "b"}
	apply := func(c cluster.Command) {
		t.Helper()
		next, rejections := state.Apply(state.Index+1, &cluster.Entry{Time: now, Commands: []cluster.Command{c}})
		if rejections[0] != nil {
			t.Fatal(rejections[0])
		}
		state = next
	}
	starts := func(agent, file string) *cluster.Action {
		t.Helper()
		plan, err := foresee(state.WithConfig(config(agent, file)), &event.Local{Quorate: true, Leader: "a"}, now)
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(plan.Actions, func(a cluster.Action) bool { return a.Kind == cluster.ActionStart && a.Name == "web" })
		if i < 0 {
			return nil
		}
		return &plan.Actions[i]
	}
	apply(cluster.Command{Init: &cluster.Init{Lineage: cluster.Lineage{ID: "l"}, Config: config("web", "wrong"), First: cluster.Member{Name: "a", RaftID: 1}}})
	apply(cluster.Command{Node: &cluster.NodeChange{Incarnation: node, State: cluster.NodeJoining}})
	apply(cluster.Command{Report: &cluster.Report{Incarnation: node}})
	apply(cluster.Command{Node: &cluster.NodeChange{Incarnation: node, State: cluster.NodeOnline}})
	start := starts("web", "wrong")
	if start == nil {
		t.Fatal("it is not planned to start at all")
	}
	for call, operation := range []string{"start", "stop"} {
		entry := cluster.HistoryEntry{Operation: operation, CallID: call + 1, OpDigest: start.OpDigest, RestartDigest: start.RestartDigest}
		if operation == "start" {
			entry.RC = cluster.CodeArgs
		}
		apply(cluster.Command{History: &cluster.HistoryChange{Incarnation: node, Resource: "web", Instance: "web", Agent: start.Agent, Entry: entry, FailCount: entry.RC > 0, Fatal: true}})
	}
	if starts("web", "wrong") != nil {
		t.Error("it is planned to start where it has failed")
	}
	if starts("web", "right") == nil {
		t.Error("it is not planned to start, though it has other parameters")
	}
	if starts("better", "wrong") == nil {
		t.Error("it is not planned to start, though it has another agent")
	}
}

func TestAPanicOfTheSchedulerIsAFailureUntilTheNextPlan(t *testing.T) {
	var s scheduling
	for _, config := range []*cluster.Config{nil, {}} {
		_, err := scheduler.Schedule(config, &cluster.Status{}, time.Now(), scheduler.Options{})
		if s.noteResult(err); strings.Contains(s.recentFailure(), "nil pointer") != (config == nil) {
			t.Errorf("with the configuration %v, the failure is %q", config, s.recentFailure())
		}
	}
}
