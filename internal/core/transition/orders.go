package transition

import (
	"maps"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// order is an operation that a node was sent, by this leader or an earlier one.
type order struct {
	number uint64
	to     cluster.Incarnation
	sent   event.Order
	action int           // of the walk, 0: its walk is gone
	since  time.Duration // when this leader sent it; 0: an earlier one did
	again  time.Duration
	wait   time.Duration
	limit  time.Duration // by then the node should have answered
	unsent bool          // it waits for its start delay, and can still be withdrawn
}

const (
	resendFirst = 500 * time.Millisecond // for an answer, before an order is sent again
	resendLimit = 5 * time.Second
	// answerSlack is how long an answer may take beyond the timeouts of the operation, and of
	// those that may be queued before it on the node.
	answerSlack = time.Minute
)

// answerTime is how long a node may take to answer an order.
func answerTime(op *event.Operation) time.Duration {
	return builtin.LongestRun(op.Agent, op.Action, op.Timeout) + answerSlack
}

// changes tells whether what the order does may change its resource.
func (o *order) changes() bool {
	switch o.sent.Operation.Action {
	case "notify", "monitor", "cancel":
		return false
	}
	return true
}

// under returns the orders under way that match, by number.
func (e *Engine) under(match func(*order) bool) []*order {
	var orders []*order
	for _, o := range e.orders {
		if match(o) {
			orders = append(orders, o)
		}
	}
	slices.SortFunc(orders, func(a, b *order) int { return int(int64(a.number) - int64(b.number)) })
	return orders
}

// Reported takes a node's list of operations in progress. A request that was sent before the question,
// and is not on the list, will never run. The requests of an earlier leader are awaited from now on.
func (e *Engine) Reported(now event.Time, from cluster.Incarnation, report *event.NodeReport) {
	e.now = now
	e.told[from] = report.Report.LastCall
	inflight := map[string]string{}
	for _, r := range report.Report.Running {
		if r.InFlight != "" {
			inflight[e.at(from.Node, r.Instance).instance] = r.InFlight
		}
	}
	for p := range e.busy {
		if p.node == from.Node {
			delete(e.busy, p)
		}
	}
	for _, o := range e.under(func(o *order) bool { return o.to.Node == from.Node }) {
		if o.to != from || o.number <= report.Before && inflight[e.at(from.Node, o.sent.Operation.Instance).instance] != o.sent.Operation.Action {
			e.drop(o, from.Node+" reported without it")
		}
	}
	for _, sent := range report.Orders {
		if e.orders[sent.Number] == nil {
			end := now.Mono + answerTime(&sent.Operation)
			e.orders[sent.Number] = &order{number: sent.Number, to: from, sent: sent, again: end, limit: end}
		}
	}
	for i := range report.Untold {
		r := &report.Untold[i]
		if !slices.ContainsFunc(e.deeds, func(d deed) bool { return d.to == from && d.call == r.Entry.CallID }) {
			e.deeds = append(e.deeds, deed{to: from, op: r.Operation, call: r.Entry.CallID})
		}
	}
	for instance, action := range inflight {
		if !e.outstanding(from.Node, instance) {
			e.busy[e.at(from.Node, instance)] = action
		}
	}
	if e.walk != nil {
		e.walk.grants.look = true
	}
	e.advance(now)
}

// Ordered tells whether an order for this action on instance awaits node's answer.
func (e *Engine) Ordered(node, instance, action string) bool {
	for _, o := range e.orders {
		if op := &o.sent.Operation; o.to.Node == node && op.Action == action && e.at(node, op.Instance) == e.at(node, instance) {
			return true
		}
	}
	return false
}

// WorksOn reports whether an operation is changing a resource on a node, or a stop is yet to come there.
func (e *Engine) WorksOn(node string) bool {
	for _, o := range e.orders {
		if o.to.Node == node && o.changes() {
			return true
		}
	}
	return e.StopsOn(node)
}

// outstanding tells whether an operation of instance may be under way on node.
func (e *Engine) outstanding(node, instance string) bool {
	at := e.at(node, instance)
	if e.busy[at] != "" {
		return true
	}
	for _, o := range e.orders {
		if o.to.Node == node && e.at(node, o.sent.Operation.Instance) == at {
			return true
		}
	}
	return false
}

// at returns where operations of instance are under way on node: those of the
// instances of an anonymous clone stand for each other, as its grants do.
func (e *Engine) at(node, instance string) place {
	if !e.state.Exclusive(instance) {
		instance = cluster.ConfiguredID(instance)
	}
	return place{node, instance}
}

// drop gives up an order that will never be answered.
func (e *Engine) drop(o *order, why string) {
	delete(e.orders, o.number)
	op := &o.sent.Operation
	e.trace("gives up %s of %s on %s: %s", op.Action, op.Name, o.to.Node, why)
	if e.walk != nil && o.action > 0 {
		e.walk.set(&e.walk.steps[o.action-1], failed)
		e.abort("an order was lost: " + why)
	}
}

// order sends a step's operation to its node.
func (e *Engine) order(now event.Time, s *step, m *cluster.Member, grant uint64) {
	w := e.walk
	op := event.Operation{
		Name: s.Name, Resource: s.Resource, Instance: s.Instance, Agent: s.Agent, Action: operation(s.Action), Params: s.Params, Meta: s.Meta,
		Interval: s.Interval, Timeout: s.Timeout, OpDigest: s.OpDigest, RestartDigest: s.RestartDigest, ForceRestart: s.ForceRestart,
		TransitionKey: cluster.TransitionKey(s.ID, w.number, s.ExpectRC, e.state.Lineage.ID),
	}
	if op.Timeout <= 0 {
		op.Timeout = 20 * time.Second
	}
	if s.Agent.IsFence() && (op.Action == "start" || op.Action == "monitor") { // both ask the device whether it works
		device, _ := cluster.ParseFenceDevice(s.Params) // a slip elsewhere in it is told by others
		op.Timeout = device.Timeout("monitor", op.Timeout)
	}
	if s.Kind == cluster.ActionStart {
		op.SkipDuplicateCheck = e.fillsVacancy(s) || len(e.state.RevokedFrom(s.Resource)) > 0
	}
	o := &order{
		number: e.next, to: m.Incarnation, sent: event.Order{Number: e.next, Action: s.ID, Grant: grant, Operation: op},
		action: s.ID, since: now.Mono, wait: resendFirst, again: now.Mono + resendFirst, limit: now.Mono + answerTime(&op),
	}
	e.next++
	e.settleEnds(&op)
	e.forgetNotified(&op)
	if at := (place{s.Node, s.Resource}); s.Kind == cluster.ActionStart && op.Notifies() {
		e.fresh[at] = true
	} else if s.Kind == cluster.ActionStop || s.Detail == "pre-promote" {
		delete(e.fresh, at)
	}
	e.orders[o.number] = o
	w.keys[op.TransitionKey] = true
	if delay := op.StartDelay(); delay > 0 && op.Interval == 0 { // Tick sends it, as after a lost message
		o.again, o.limit = now.Mono+delay, o.limit+delay
		o.unsent = o.changes() && op.Action != "migrate_to" && op.Action != "migrate_from"
	} else {
		e.send(o)
	}
	w.set(s, ordered)
}

// operation is what the agent is called with.
func operation(a *cluster.Action) string {
	if a.Kind == cluster.ActionProbe {
		return "monitor"
	}
	return string(a.Kind)
}

// send puts an order among those to be dispatched.
func (e *Engine) send(o *order) {
	number := uint64(0)
	if e.walk != nil {
		number = e.walk.number
	}
	i := slices.IndexFunc(e.out.Dispatch, func(d Dispatch) bool { return d.To == o.to })
	if i < 0 {
		i = len(e.out.Dispatch)
		e.out.Dispatch = append(e.out.Dispatch, Dispatch{To: o.to, Dispatch: event.Dispatch{Transition: number}})
	}
	d := &e.out.Dispatch[i].Dispatch
	d.Orders = append(d.Orders, o.sent)
}

func (e *Engine) sendAgain(o *order) {
	o.wait, o.unsent = min(2*o.wait, resendLimit), false
	o.again = e.now.Mono + o.wait
	e.send(o)
}

// Decorate adds what is in flight to the status that is scheduled from: what has
// begun is to be awaited, not repeated elsewhere.
func (e *Engine) Decorate(st *cluster.Status) {
	for _, o := range e.under(func(o *order) bool { return !o.unsent && !e.state.Member(o.to.Node).Revoked(o.sent.Operation.Name) }) {
		pend(st, o.to.Node, &o.sent.Operation)
	}
	// A node may still be stopping what it gave up without quorum.
	for _, at := range slices.SortedFunc(maps.Keys(e.busy), func(a, b place) int { return strings.Compare(a.instance, b.instance) }) {
		if action := e.busy[at]; (action == "stop" || action == "demote") && !e.state.Member(at.node).Revoked(at.instance) {
			pend(st, at.node, &event.Operation{Name: at.instance, Action: action})
		}
	}
	for i := range e.deeds {
		e.rewind(st, &e.deeds[i])
	}
	e.showEnds(st)
	e.showMigrations(st)
}

// pend adds a pending operation to one node's history.
func pend(st *cluster.Status, node string, op *event.Operation) {
	switch op.Action {
	case "start", "promote", "migrate_to", "migrate_from":
	case "stop", "demote":
		if n := slices.IndexFunc(st.Nodes, func(n cluster.NodeStatus) bool { return n.Name == node }); n >= 0 {
			st.Nodes[n].Ending = append(st.Nodes[n].Ending, cluster.NVPair{Name: op.Name, Value: op.Action})
		}
		return
	default:
		return
	}
	h := historyFor(st, node, op)
	if h == nil {
		return
	}
	h.Operations = append(h.Operations, cluster.HistoryEntry{
		ID: op.Name + "_pending_0", Key: op.Name + "_" + op.Action + "_0", Operation: op.Action, CallID: -1, RC: cluster.CodePending, Status: cluster.StatusPending,
		LastRCChange: -1, TransitionKey: op.TransitionKey, OnNode: node, OpDigest: op.OpDigest, RestartDigest: op.RestartDigest, ForceRestart: op.ForceRestart,
		UnderWay: op.Action == "start" || op.Action == "promote",
	})
}

// historyFor returns a node's history of an operation's resource for changing, nil if
// there is no such node.
func historyFor(st *cluster.Status, node string, op *event.Operation) *cluster.ResourceHistory {
	n := slices.IndexFunc(st.Nodes, func(n cluster.NodeStatus) bool { return n.Name == node })
	if n < 0 {
		return nil
	}
	history := slices.Clone(st.Nodes[n].History)
	i := slices.IndexFunc(history, func(h cluster.ResourceHistory) bool { return h.ID == op.Name })
	if i < 0 {
		i = len(history)
		history = append(history, cluster.ResourceHistory{ID: op.Name, Agent: op.Agent})
	}
	history[i].Operations = slices.Clone(history[i].Operations)
	st.Nodes[n].History = history
	return &history[i]
}
