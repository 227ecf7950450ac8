package transition

import (
	"reflect"
	"testing"

	"linuxha/internal/cluster"
)

func TestOnlyTheStopsOfAShutdownPassALostNode(t *testing.T) {
	s := &cluster.State{Members: []cluster.Member{
		{Name: "a", State: cluster.NodeOnline}, {Name: "b", State: cluster.NodeLost}, {Name: "c", State: cluster.NodeLeaving},
	}}
	plan := &cluster.Plan{Actions: []cluster.Action{
		{ID: 1, Kind: cluster.ActionFence, Node: "b"},
		{ID: 2, Kind: cluster.ActionStop, Node: "b", Resource: "app", Implied: true, After: []int{1}},
		{ID: 3, Kind: cluster.ActionStop, Node: "a", Resource: "proxy"},
		{ID: 4, Kind: cluster.ActionStop, Node: "a", Resource: "cache", After: []int{2, 3}},
		{ID: 5, Kind: cluster.ActionPoint, After: []int{4}},
		{ID: 6, Kind: cluster.ActionStop, Node: "c", Resource: "fs", After: []int{5}},
		{ID: 7, Kind: cluster.ActionShutdown, Node: "c", After: []int{6}},
		{ID: 8, Kind: cluster.ActionStart, Node: "a", Resource: "fs", After: []int{6}},
		{ID: 9, Kind: cluster.ActionStop, Node: "a", Resource: "other", After: []int{2}},
	}}
	want := map[int][]int{
		2: {1},
		4: {3},    // a dependent on a healthy node stops first, and after what it can wait for
		5: {2, 4}, // the point still waits for the lost node
		6: {4},    // the stop on the leaving node does not
		7: {6},
		8: {5, 6}, // the start does
		9: {2},    // this stop leads to no shutdown
	}
	next := PassLostNodes(plan, s, []string{"c"})
	for id, after := range want {
		if got := next.Actions[id-1].After; !reflect.DeepEqual(got, after) {
			t.Errorf("action %d waits for %v, want %v", id, got, after)
		}
	}
	if !reflect.DeepEqual(plan.Actions[5].After, []int{5}) {
		t.Error("the scheduler's plan was changed")
	}
}
