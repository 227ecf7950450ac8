package ops

import (
	"testing"

	"linuxha/internal/cluster"
)

func TestHappens(t *testing.T) {
	two := []string{"n1", "n2"}
	for _, tt := range []struct {
		name string
		from []string
		to   string
		acts []cluster.ActionKind
		want string
	}{
		{"on two nodes, blocked", two, "n1", []cluster.ActionKind{cluster.ActionCancel}, "keep"},
		{"on two nodes, one is spared", two, "n1", []cluster.ActionKind{cluster.ActionStop}, "move"},
		{"elsewhere", two[:1], "n2", []cluster.ActionKind{cluster.ActionStop, cluster.ActionStart}, "move"},
		{"again", two[:1], "n1", []cluster.ActionKind{cluster.ActionStop, cluster.ActionStart}, "restart"},
		{"live", two[:1], "n2", []cluster.ActionKind{cluster.ActionMigrateTo}, "move"},
	} {
		kinds := map[cluster.ActionKind]bool{}
		for _, k := range tt.acts {
			kinds[k] = true
		}
		if got := happens(&cluster.Placement{Current: tt.from, Node: tt.to}, kinds); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestCause(t *testing.T) {
	own := cluster.Cause{Instance: "web", Task: "start"}
	for _, tt := range []struct {
		causes []cluster.Cause
		want   string
	}{
		{[]cluster.Cause{{}, {Redefined: true}}, "its parameters or its agent have changed"},
		{[]cluster.Cause{{Failed: true}, {Redefined: true}}, "it has failed"},
		{[]cluster.Cause{own, {Instance: "vip", Task: "stop"}}, "it depends on vip, which stops"},
		{[]cluster.Cause{own, {}}, ""},
	} {
		var actions []*cluster.Action
		for _, c := range tt.causes {
			actions = append(actions, &cluster.Action{Cause: c})
		}
		if got := cause("web", actions); got != tt.want {
			t.Errorf("%+v: %q, want %q", tt.causes, got, tt.want)
		}
	}
}

func TestUnmeasuredSize(t *testing.T) {
	for instances, want := range map[int]int{3003: 0, 5000: 1} {
		if got := Unmeasured(&cluster.Plan{Reasons: make([]cluster.Reason, instances)}); len(got) != want {
			t.Errorf("%d instances: %v, want %d remarks", instances, got, want)
		}
	}
}
