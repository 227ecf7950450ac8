package replica

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
)

// rig is node b, whose copy of pg belongs to a closed epoch.
type rig struct {
	*testing.T
	*Keeper
	now    time.Duration
	state  *cluster.State
	steady bool
	member bool
}

var (
	history = replication.History{{Timeline: 1}}
	down    = replication.Report{Data: replication.Present, System: "7", Copy: 1, Role: replication.Down}
	sealed  = replication.Report{
		Data: replication.Present, System: "7", Copy: 1, Role: replication.Replica, Epoch: 2, Sealed: true,
		Position: replication.Position{Timeline: 1, Offset: 100}, History: history,
	}
)

func newRig(t *testing.T) *rig {
	self := cluster.Incarnation{Node: "b", Counter: 1, Boot: "boot"}
	started := cluster.ResourceHistory{ID: "pg", Operations: []cluster.HistoryEntry{{Operation: "start", CallID: 1}}}
	s := &cluster.State{
		Format:  cluster.Format,
		Members: []cluster.Member{{Name: "b", Incarnation: self, State: cluster.NodeOnline, History: []cluster.ResourceHistory{started}}},
		Grants:  []cluster.Grant{{Resource: "pg", Instance: "pg:0", Role: cluster.GrantStarted, Holders: []cluster.Incarnation{self}}},
		Databases: []cluster.Database{{Resource: "pg", Record: replication.Record{
			System: "7", Epoch: 2, History: history, LastTimeline: 1, Copies: map[string]replication.Copy{"b": {ID: 1}},
		}}},
	}
	s = s.WithConfig(cluster.Config{Resources: []cluster.Resource{{
		ID: "main", Kind: cluster.Clone, Children: []cluster.Resource{{ID: "pg", Kind: cluster.Primitive, Agent: cluster.PostgresAgent}},
	}}})
	return &rig{T: t, Keeper: New(self), now: time.Minute, state: s, steady: true, member: true}
}

func (r *rig) tick() Output {
	atRest := func(name string) (*event.Operation, bool) { return &event.Operation{Name: name}, r.steady }
	r.Tick(r.now, View{State: r.state, Member: r.member, AtRest: atRest})
	return r.Take()
}

// call returns the only call of an output, which must have the given order, or none for "".
func (r *rig) call(out Output, want replication.OrderKind) event.ReplicaCall {
	r.Helper()
	if len(out.Calls) != 1 || (out.Calls[0].Order == nil) != (want == "") || want != "" && out.Calls[0].Order.Kind != want {
		r.Fatalf("got %+v, want one call with the order %q", out.Calls, want)
	}
	return out.Calls[0]
}

func (r *rig) answer(call event.ReplicaCall, report replication.Report, orderError string) Output {
	r.Inspected(event.ReplicaInspected{ID: call.ID, Report: report, OrderError: orderError})
	return r.tick()
}

func (r *rig) pass(action string) Output {
	r.steady = false
	r.Pass(r.now, event.Operation{ID: "op", Name: "pg", Agent: cluster.PostgresAgent, Action: action})
	return r.Take()
}

func TestACopyIsSealedAndAnswersOnce(t *testing.T) {
	r := newRig(t)
	seal := r.call(r.answer(r.call(r.tick(), ""), down, ""), replication.Seal)
	if out := r.answer(seal, sealed, ""); len(out.Proposals) != 1 || out.Proposals[0].Replication.Change.Kind != replication.ChangeAnswer {
		t.Fatalf("got %+v, want the proposal of an answer", out)
	}
	r.now = r.Keeper.Deadline()
	if out := r.answer(r.call(r.tick(), ""), sealed, ""); len(out.Proposals) > 0 {
		t.Errorf("the answer is proposed again while its commit is awaited: %+v", out)
	}
	proposalsAfter := func(answers map[string]replication.Answer) int {
		next, record := *r.state, r.state.Replicated("pg")
		record.Answers = answers
		next.Databases = []cluster.Database{{Resource: "pg", Record: record}}
		r.state = &next
		return len(r.answer(r.call(r.tick(), ""), sealed, "").Proposals)
	}
	if proposalsAfter(map[string]replication.Answer{"c": {Data: replication.Empty}}) > 0 {
		t.Error("another node's answer has it proposed again")
	}
	proposalsAfter(map[string]replication.Answer{"b": {Data: replication.Present, Copy: 1, Position: sealed.Position, History: history}})
	if proposalsAfter(nil) != 1 {
		t.Error("an answer that the record has dropped is not proposed again")
	}
}

func TestAFailingOrderBacksOff(t *testing.T) {
	r := newRig(t)
	var pause time.Duration
	for range 10 {
		seal := r.call(r.answer(r.call(r.tick(), ""), down, ""), replication.Seal)
		if out := r.answer(seal, down, "the disk is full"); len(out.Calls) > 0 {
			t.Fatalf("the order is repeated without a pause: %+v", out)
		}
		pause, r.now = r.Keeper.Deadline()-r.now, r.Keeper.Deadline()
	}
	if reports := r.Reports(); pause != lastRetry || len(reports) != 1 || reports[0].Problem != "the disk is full" {
		t.Errorf("pause %v, reports %+v", pause, reports)
	}
}

func TestANodeWithoutQuorumOnlyInspects(t *testing.T) {
	r := newRig(t)
	r.member = false
	if out := r.answer(r.call(r.tick(), ""), down, ""); len(out.Calls) > 0 || len(r.Reports()) != 1 {
		t.Errorf("got %+v and the reports %+v", out, r.Reports())
	}
	r.member = true
	r.call(r.answer(r.call(r.tick(), ""), down, ""), replication.Seal)
}

func TestAStopCancelsAndAwaitsTheOrder(t *testing.T) {
	r := newRig(t)
	seal := r.call(r.answer(r.call(r.tick(), ""), down, ""), replication.Seal)
	if out := r.pass("stop"); len(out.Operations) > 0 || len(out.Cancels) != 1 || out.Cancels[0] != seal.ID {
		t.Fatalf("got %+v, want only the order's cancellation", out)
	}
	if out := r.answer(seal, sealed, ""); len(out.Operations) != 1 || len(out.Calls)+len(out.Proposals) > 0 || r.Reports() != nil {
		t.Errorf("got %+v, want only the stop", out)
	}
}

func TestAReportFromBeforeAnOperationIsDropped(t *testing.T) {
	r := newRig(t)
	inspection := r.call(r.tick(), "")
	if out := r.pass("demote"); len(out.Operations) != 1 {
		t.Fatalf("got %+v: an inspection must not hold up an operation", out)
	}
	r.steady = true
	out := r.answer(inspection, sealed, "")
	if r.call(out, ""); len(out.Proposals) > 0 {
		t.Errorf("an outdated report was acted on: %+v", out)
	}
}

func TestAPromotionWaitsForItsEpoch(t *testing.T) {
	for _, granted := range []bool{true, false} {
		r := newRig(t)
		r.steady = false
		r.tick()
		if out := r.pass("promote"); len(out.Operations)+len(out.Refused) > 0 {
			t.Fatalf("got %+v before the grant was applied", out)
		}
		if granted {
			next := *r.state
			record := next.Replicated("pg")
			record.Phase, record.Primary = replication.Granted, record.Member("b")
			next.Databases = []cluster.Database{{Resource: "pg", Record: record}}
			r.state = &next
		} else {
			r.now = r.Keeper.Deadline()
		}
		out := r.tick()
		if promotes := len(out.Operations) == 1 && out.Operations[0].Promotion != nil; promotes != granted || (len(out.Refused) == 1) == granted {
			t.Errorf("granted %t: got %+v", granted, out)
		}
	}
}

func TestAFailedPrimaryIsNotStartedBeforeItsStop(t *testing.T) {
	r := newRig(t)
	r.state.Members[0].History[0].Operations[0].RC = cluster.CodeFailedPromoted
	r.steady = false
	r.tick()
	r.pass("demote")
	r.steady = true
	if out := r.tick(); len(out.Calls) > 0 {
		t.Fatalf("got %+v right after the demotion", out)
	}
	r.now = r.Keeper.Deadline() // no stop has come
	r.call(r.tick(), "")
}

func TestACopyWithoutAGrantIsNotSealed(t *testing.T) {
	r := newRig(t)
	r.state.Grants = nil
	if out := r.answer(r.call(r.tick(), ""), down, ""); len(out.Calls) > 0 {
		t.Errorf("got %+v, want no order", out.Calls)
	}
}

func TestAServerThatIsStartedByHandInMaintenanceIsReported(t *testing.T) {
	foreign := replication.Report{Data: replication.Unusable, Role: replication.Down, Foreign: true}
	r := newRig(t)
	record := &r.state.Databases[0].Record
	record.Phase, record.Primary = replication.Granted, record.Member("b")
	r.steady = false
	if out := r.tick(); len(out.Calls) > 0 {
		t.Fatalf("got %+v for a stopped instance that the cluster manages", out)
	}

	config := r.state.Config
	config.Resources = slices.Clone(config.Resources)
	config.Resources[0].Meta = []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "maintenance", Value: "true"}}}}
	r.state = r.state.WithConfig(config)
	for _, report := range []replication.Report{down, foreign, foreign, down} {
		out := r.answer(r.call(r.tick(), ""), report, "")
		if len(out.Calls)+len(out.Proposals) > 0 {
			t.Fatalf("got %+v, want the copy left alone", out)
		}
		if isShown := len(r.Reports()) == 1; isShown != report.Foreign {
			t.Fatalf("after %+v, the reports are %+v", report, r.Reports())
		}
		r.now = r.Keeper.Deadline()
	}
}
