package agent

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// noteActive keeps on file what this node has, or may have, active: the operation
// that last set out to make each resource so, or that found it so, until a stop succeeds. A restarted
// daemon probes it before it reports. It is on file before the operation starts:
// one that fails half-way may have made the resource active all the same.
func (r *Runner) noteActive(op event.Operation) error {
	switch op.Action {
	case "start", "promote", "migrate_from":
		_, known := r.active.Get(op.Name)
		op.ForceRestart, op.RestartDigest = r.restarts(op)
		return r.active.Put(op.Name, record{Operation: &op, Boot: r.o.Boot, Before: known || r.lost})
	}
	return nil
}

// asStarted gives a stop the agent and parameters that the resource was made active
// with: an edited or removed configuration does not say what there is to stop. Only
// after a start that failed those of the stop count, since they may be what was
// mended. A demotion needs that only where it has another agent, or no parameters at all.
func (r *Runner) asStarted(op event.Operation) event.Operation {
	if op.Action != "stop" && op.Action != "demote" {
		return op
	}
	rec, known := r.active.Get(op.Name)
	if !known || rec.Operation.Action == "monitor" && len(rec.Operation.Params) == 0 {
		return op // or it was found by its processes, which do not tell their parameters
	}
	op.Meta = withCloneMeta(op.Meta, rec.Operation.Meta)
	sameAgent := rec.Operation.Agent == op.Agent
	if op.Action == "demote" && sameAgent && len(op.Params) > 0 {
		return op
	}
	if !rec.Failed || sameAgent && len(op.Params) == 0 {
		op.Agent, op.Params = rec.Operation.Agent, rec.Operation.Params
	}
	return op
}

// withCloneMeta adds what an instance was told of its clone at its start, where the
// configuration does not say it any more. Agents of databases take themselves for
// misconfigured without it, and report a stop that they have not done.
func withCloneMeta(meta, started []cluster.NVPair) []cluster.NVPair {
	for _, p := range started {
		switch p.Name {
		case "clone", "clone_max", "clone_node_max", "globally_unique", "notify", "promoted_max", "promoted_node_max", "master_max", "master_node_max":
			if !slices.ContainsFunc(meta, func(given cluster.NVPair) bool { return given.Name == p.Name }) {
				meta = append(slices.Clip(meta), p)
			}
		}
	}
	return meta
}

// noteResult ends that when a stop has succeeded. It also keeps on file what a probe
// has found, before anyone is told: nobody here started that, or has said so yet (a
// virtual machine that has arrived, what people started by hand).
func (r *Runner) noteResult(op event.Operation, result event.Result) {
	defer r.noteAnswer(op, result)
	ok := result.Status == cluster.StatusDone && result.Code == cluster.CodeOK
	switch {
	case op.Action == "start" && !ok:
		if rec, known := r.active.Get(op.Name); known && !rec.Before && result.Unable() {
			r.forgetActive(op.Name) // nothing was begun
			return
		}
		r.amend(op, func(rec *record) { rec.Failed = true })
	case (op.Action == "reload" || op.Action == "reload-agent") && ok:
		r.amend(op, func(rec *record) {
			changed := *rec.Operation
			changed.Agent, changed.Params, changed.OpDigest = op.Agent, op.Params, op.OpDigest
			rec.Operation = &changed
		})
	case result.Status != cluster.StatusDone:
	case op.Action == "stop" && result.Code == cluster.CodeOK:
		r.forgetActive(op.Name)
	case op.Action == "monitor" && op.Interval == 0 && result.Code != cluster.CodeNotRunning && !result.Unable():
		if _, known := r.active.Get(op.Name); known {
			return
		}
		if err := r.active.Put(op.Name, record{Operation: &op, Boot: r.o.Boot}); err != nil {
			r.o.Log.Error("cannot record a probe's result; a restarted daemon would not know that the resource runs", "resource", op.Name, "error", err)
		}
	}
}

// forgetActive removes the record of what is not active any more.
func (r *Runner) forgetActive(name string) {
	r.missingAgents.Delete(name)
	if err := r.active.Remove(name); err != nil {
		r.o.Log.Error("cannot remove the record of a stopped resource; a restarted daemon would check it again", "resource", name, "error", err)
	}
}

// amend changes what is on file of an active resource.
func (r *Runner) amend(op event.Operation, change func(*record)) {
	rec, known := r.active.Get(op.Name)
	if !known {
		return
	}
	change(&rec)
	if err := r.active.Put(op.Name, rec); err != nil {
		r.o.Log.Error("cannot record an operation's result; the next stop may use other parameters", "resource", op.Name, "action", op.Action, "error", err)
	}
}

// Recorded tells what the previous daemon of this boot left behind.
func (r *Runner) Recorded() event.Recorded {
	recorded := event.Recorded{InFlight: r.Orphans(), Lost: r.lost}
	for _, name := range r.active.Names() {
		if rec, known := r.active.Get(name); known {
			recorded.Active = append(recorded.Active, *rec.Operation)
		}
	}
	return recorded
}
