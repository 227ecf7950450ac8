package transition

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// deed is a start or promotion that has succeeded, and of which the others of its clone
// have yet to be told. If its walk ends before, the next plan is made as if it were still
// under way: so it tells of it.
type deed struct {
	to      cluster.Incarnation
	op      event.Operation
	call    int  // number of its result
	action  int  // of the walk, 0: of none
	resumed bool // since the last plan that was made for another reason
}

// noteDeed remembers a completed operation of which other instances have to be notified. o is its
// request, or nil. A later operation on the same resource and node supersedes it.
func (e *Engine) noteDeed(from cluster.Incarnation, r *event.OrderResult, o *order) {
	op := &r.Operation
	findsItRunning := op.Action == "monitor" && !r.Entry.FoundDown()
	if op.Action == "notify" || op.Action == "cancel" || findsItRunning {
		return
	}
	superseded := func(d deed) bool {
		return d.to.Node == from.Node && d.op.Name == op.Name && d.call != r.Entry.CallID
	}
	e.deeds, e.shelved = slices.DeleteFunc(e.deeds, superseded), slices.DeleteFunc(e.shelved, superseded)
	hasSucceeded := r.Entry.Status == cluster.StatusDone && !r.Entry.Failed()
	if !hasSucceeded || o == nil {
		return
	}
	if op.Notifies() {
		e.deeds = append(e.deeds, deed{to: from, op: *op, call: r.Entry.CallID, action: o.action})
	}
	if op.NotifiesOfEnd() {
		e.noteEnd(cluster.End{Action: op.Action, Instance: op.Instance, Node: from.Node}, o.action > 0)
	}
}

// toldOf drops what a post-notification reports, unless the next plan may have to notify more nodes.
func (e *Engine) toldOf(s *step) {
	about, after := strings.CutPrefix(s.Detail, "post-")
	if !after || !e.walk.allNotified(s) {
		return
	}
	e.forgetEnds(func(x end) bool { return x.planned && x.Resource() == s.Resource && x.Action == about })
	if !e.walk.partial {
		e.deeds = slices.DeleteFunc(e.deeds, func(d deed) bool { return d.action > 0 && d.op.Resource == s.Resource && d.op.Action == about })
	}
}

// allNotified reports whether s was the last notification of its kind to be answered. Others may
// be queued behind a node's action limit, or may yet be refused.
func (w *walk) allNotified(s *step) bool {
	return !slices.ContainsFunc(w.notifies[s.Resource], func(i int) bool { return w.steps[i].Detail == s.Detail && w.steps[i].state != finished })
}

// leaveDeeds detaches the deeds from a walk that ends. If the walk has done all that it could, no
// notification of them is outstanding.
func (e *Engine) leaveDeeds(done bool) {
	if done {
		e.notified = nil
	}
	e.forgetEnds(func(x end) bool { return done && x.planned })
	e.deeds = slices.DeleteFunc(e.deeds, func(d deed) bool { return done && d.action > 0 || e.gone(d.to) })
	for i := range e.deeds {
		e.deeds[i].action = 0
	}
}

// shelve sets aside a deed that the plan wants to undo. That may be impossible, and a later plan may keep
// the instance after all, so the deed stays due. Only a maintenance ends that: roles may change by hand.
func (e *Engine) shelve(d deed) {
	if !d.resumed || e.isManaged(d) {
		e.shelved = append(e.shelved, d)
	}
}

func (e *Engine) isManaged(d deed) bool {
	isOfDeed := func(instance string) bool { return cluster.ConfiguredID(instance) == d.op.Resource }
	leftAlone := e.state.LeftAlone(d.to.Node, e.now.Wall).Instances
	return e.state.Config.FindResource(d.op.Resource) != nil && !slices.ContainsFunc(leftAlone, isOfDeed)
}

// resumeDeeds hands the shelved deeds that nothing has undone to the next plan, and reports whether there
// are any. A deed that has just been tried waits for another plan, or two plans would alternate for ever.
func (e *Engine) resumeDeeds() (resumes bool) {
	shelved := e.shelved
	e.shelved = nil
	for _, d := range shelved {
		switch {
		case e.gone(d.to):
		case d.resumed:
			d.resumed = false
			e.shelved = append(e.shelved, d)
		default:
			d.resumed, resumes = true, true
			e.deeds = append(e.deeds, d)
		}
	}
	return resumes
}

// rewind shows a completed operation to the scheduler as still in progress. It replaces the result by
// what was known before, even if an administrator has erased the history meanwhile. It also removes
// the later findings that the resource runs.
func (e *Engine) rewind(st *cluster.Status, d *deed) {
	h := historyFor(st, d.to.Node, &d.op)
	if h == nil {
		return
	}
	h.Operations = slices.DeleteFunc(h.Operations, func(o cluster.HistoryEntry) bool { return o.CallID > d.call })
	i := slices.IndexFunc(h.Operations, func(o cluster.HistoryEntry) bool { return o.CallID == d.call })
	if i < 0 {
		i = len(h.Operations)
		h.Operations = append(h.Operations, cluster.HistoryEntry{ID: d.op.Name + "_last_0", OnNode: d.to.Node})
	}
	o := &h.Operations[i]
	before := cluster.HistoryEntry{ID: o.ID, CallID: d.call, LastRun: o.LastRun, LastRCChange: o.LastRCChange, OnNode: o.OnNode}
	if d.op.Action == "start" {
		before.Operation, before.RC = "monitor", cluster.CodeNotRunning
	} else { // not a demotion, after which the scheduler would recover an earlier failure again
		before.Operation = "start"
		before.OpDigest, before.RestartDigest, before.ForceRestart = d.op.OpDigest, d.op.RestartDigest, d.op.ForceRestart
	}
	before.Key = d.op.Name + "_" + before.Operation + "_0"
	*o = before
	pend(st, d.to.Node, &d.op)
	shown := &st.Nodes[slices.IndexFunc(st.Nodes, func(n cluster.NodeStatus) bool { return n.Name == d.to.Node })].Handover
	shown.Finished = append(shown.Finished, cluster.NVPair{Name: d.op.Name, Value: d.op.Action})
}

// maintenanceEnds reports whether a new configuration takes some node out of maintenance.
func maintenanceEnds(old, s *cluster.State) bool {
	return old.Revision != s.Revision && slices.ContainsFunc(s.Members, func(m cluster.Member) bool {
		return old.InMode(m.Name, cluster.HoldMaintenance) && !s.InMode(m.Name, cluster.HoldMaintenance)
	})
}
