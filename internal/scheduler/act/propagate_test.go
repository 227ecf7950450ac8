package act

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// pair makes a run with two primitives and one action of each.
func pair(firstTask, thenTask string) (rn *transition, first, then *model.Action) {
	rn = &transition{Run: model.New(&cluster.Config{}, &cluster.Status{}, time.Unix(0, 0), model.Options{})}
	rn.Quorate = true
	n := &model.Node{Name: "n1", Online: true}
	rn.Nodes = []*model.Node{n}
	for _, id := range []string{"a", "b"} {
		r := &model.Resource{ID: id, Kind: cluster.Primitive, Managed: true, Unique: true, Role: settings.RoleStopped}
		rn.AddResource(r)
		rn.Resources = append(rn.Resources, r)
	}
	first = rn.NewAction(rn.All[0], firstTask, 0, n, true)
	then = rn.NewAction(rn.All[1], thenTask, 0, n, true)
	return rn, first, then
}

func TestRelationEffects(t *testing.T) {
	yes := model.ActionFlags{Optional: true, Runnable: true}
	required := model.ActionFlags{Runnable: true}
	unrunnable := model.ActionFlags{Optional: true}
	stuck := model.ActionFlags{}
	migratable := model.ActionFlags{Runnable: true, Migratable: true}
	tests := []struct {
		name                string
		kind                model.RelKind
		first, then         model.ActionFlags
		wantFirst, wantThen model.ActionFlags
	}{
		{"seq changes nothing", model.RelSeq, required, yes, required, yes},
		{"imply requires", model.RelImply, required, yes, required, required},
		{"imply of something optional", model.RelImply, yes, yes, yes, yes},
		{"imply of a migration", model.RelImply, migratable, yes, migratable, yes},
		{"block", model.RelBlock, unrunnable, required, unrunnable, stuck},
		{"block by something runnable", model.RelBlock, yes, required, yes, required},
		{"imply-back requires no primitive", model.RelImplyBack, yes, required, yes, required},
		{"imply-back ends migration", model.RelImplyBack, migratable, required, required, required},
		{"restart pulls the stop", model.RelRestart, yes, required, required, required},
		{"restart blocked by the stop", model.RelRestart, unrunnable, required, stuck, stuck},
		{"asymmetric block", model.RelAsym, unrunnable, yes, unrunnable, stuck},
		{"cancel", model.RelCancel, required, required, yes, required},
		{"migration blocked", model.RelMigrBlock, migratable, required, model.ActionFlags{Migratable: true}, required},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			rn, first, then := pair(model.TaskStart, model.TaskStart)
			first.ActionFlags, then.ActionFlags = tt.first, tt.then
			rn.Relate(first, then, tt.kind)
			rn.propagate(then)
			if first.ActionFlags != tt.wantFirst {
				t.Errorf("first is %+v, want %+v", first.ActionFlags, tt.wantFirst)
			}
			if then.ActionFlags != tt.wantThen {
				t.Errorf("then is %+v, want %+v", then.ActionFlags, tt.wantThen)
			}
		})
	}
}

// TestMissingFirst: what is ordered after the start of something that will not
// start must not start either, but what is down may stop.
func TestMissingFirst(t *testing.T) {
	rn, _, then := pair(model.TaskMonitor, model.TaskStart)
	then.Optional = false
	rn.Order(model.Of(rn.All[0], model.TaskStart), model.Of(rn.All[1], model.TaskStart), model.RelSeq|model.RelImply|model.RelBlock)
	rn.Order(model.Of(rn.All[0], model.TaskStop), model.Of(rn.All[1], model.TaskStart), model.RelSeq|model.RelImply|model.RelBlock)
	rn.evaluateOrders()
	if then.Runnable {
		t.Error("the start is runnable though what comes first is not started")
	}
	if rn.All[0].Latest(model.TaskStop, nil) != nil {
		t.Error("a stop was made up for something that is stopped")
	}
}

func TestMinimum(t *testing.T) {
	for _, tt := range []struct {
		runnable, need int
		want           bool
	}{{0, 1, false}, {1, 1, true}, {1, 2, false}, {2, 2, true}} {
		rn, _, then := pair(model.TaskMonitor, model.TaskStart)
		then.Optional = false
		point := rn.GlobalPoint("some")
		point.NeedsAny, point.Minimum = true, tt.need
		for i := range 3 {
			r := &model.Resource{ID: "c", Kind: cluster.Primitive, Managed: true, Unique: true}
			rn.AddResource(r)
			start := rn.NewAction(r, model.TaskStart, 0, rn.Nodes[0], false)
			start.Runnable = i < tt.runnable
			rn.Relate(start, point, model.RelMin|model.RelShowThen)
		}
		rn.Relate(point, then, model.RelSeq|model.RelBlock)
		rn.evaluateOrders()
		if then.Runnable != tt.want {
			t.Errorf("with %d of %d needed, runnable is %t", tt.runnable, tt.need, then.Runnable)
		}
	}
}

func TestRelateOnce(t *testing.T) {
	rn, first, then := pair(model.TaskStart, model.TaskStart)
	if !rn.Relate(first, then, model.RelSeq|model.RelImply) || rn.Relate(first, then, model.RelSeq) || !rn.Relate(first, then, model.RelBlock) {
		t.Error("a relation that repeats a kind is not told apart")
	}
	if len(then.Before) != 2 || len(first.After) != 2 {
		t.Errorf("%d relations before, %d after, want 2", len(then.Before), len(first.After))
	}
}
