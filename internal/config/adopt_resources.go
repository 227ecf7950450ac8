package config

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

func (a *adopter) resource(from *cluster.Resource) cluster.Resource {
	at := title(from)
	if from.Kind == cluster.Primitive {
		return a.primitive(at, from)
	}
	r := cluster.Resource{ID: from.ID, Kind: from.Kind, Description: from.Description, Bundle: from.Bundle}
	for i := range from.Children {
		r.Children = append(r.Children, a.resource(&from.Children[i]))
	}
	a.common(at, &r, from)
	switch {
	case from.LegacyPromotable:
		for i := range r.Meta {
			r.Meta[i].Pairs = slices.DeleteFunc(r.Meta[i].Pairs, func(p cluster.NVPair) bool { return p.Name == "promotable" })
		}
		first := cluster.NVPair{Name: "promotable", Value: "true"}
		if len(r.Meta) > 0 && simple(r.Meta[0]) {
			r.Meta[0].Pairs = append([]cluster.NVPair{first}, r.Meta[0].Pairs...)
		} else {
			r.Meta = addPlain(r.Meta, first)
		}
	}
	return r
}

func (a *adopter) common(at string, r, from *cluster.Resource) {
	r.HealthPort = from.HealthPort
	r.Params = a.sets(at, "", from.Params, nil)
	r.Meta = a.sets(at, "meta-attribute", from.Meta, settings.MetaAttributes)
}

func (a *adopter) primitive(at string, from *cluster.Resource) cluster.Resource {
	r := cluster.Resource{ID: from.ID, Kind: from.Kind, Description: from.Description, Agent: from.Agent, Template: from.Template, OpsRef: from.OpsRef, Checks: from.Checks, Validate: from.Validate}
	if t := a.refs.Resources[r.Template]; t != nil && t.Agent.IsFence() {
		r.Agent = t.Agent // fence devices have a block of their own
	}
	if r.Agent.Class == "heartbeat" { // the language has these words for the OCF agents that came after
		a.remark(Differs, at, "a script of Heartbeat 1 (resource.d/%s) becomes the agent ocf:heartbeat:%s: check its parameters", r.Agent.Type, r.Agent.Type)
		r.Agent = cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: r.Agent.Type}
	}
	if needsCorosync(r.Agent) {
		a.remark(Differs, at, "%s needs Corosync or Pacemaker's daemons, so it cannot start under ha; keep this cluster on Pacemaker, or remove the resource and what depends on it", r.Agent)
	}
	if storage := corosyncStorage(a.from, from); storage != "" {
		a.remark(Differs, at, "%s needs Corosync for its locks under Pacemaker, and ha has no replacement; keep this cluster on Pacemaker", storage)
	}
	a.common(at, &r, from)
	r.Utilization = a.sets(at, "", from.Utilization, nil)
	for i := range from.Operations {
		if op, ok := a.operation(at, &from.Operations[i]); ok {
			r.Operations = append(r.Operations, op)
		}
	}
	r.Operations = a.onlyFirst(at, r.Operations)
	if getsDefaultMonitor(&r) && at != "template "+r.ID {
		every := advisedInterval(r.Agent)
		if r.Agent.IsFence() {
			every = "60s"
		}
		r.Operations = append(r.Operations, cluster.Operation{Name: "monitor", Interval: every, Attrs: []cluster.NVPair{settings.Enabled.As("false")}})
		a.remark(SpelledOut, at, `its monitor is disabled, because it has none; remove the op block to monitor it every %s`, every)
	}
	return r
}

func (a *adopter) operation(at string, from *cluster.Operation) (cluster.Operation, bool) {
	id := from.Ref
	if from = a.refs.Operation(from); from == nil {
		a.remark(LeftOut, at, "an operation that is the same as %q, which does not exist", id)
		return cluster.Operation{}, false
	}
	op := cluster.Operation{Name: from.Name}
	what := at + " op " + op.Name
	if from.Interval != "" {
		every, err := settings.Duration.Loosely(from.Interval)
		if err != nil {
			a.remark(LeftOut, what, "interval: %v", err)
		}
		op.Interval = every
	}
	if settings.Milliseconds(op.Interval) > 0 && op.Name != "monitor" && op.Name != "status" {
		a.remark(LeftOut, what, "only a monitor recurs, and this one has interval = %q", op.Interval)
		return op, false
	}
	op.Attrs = a.pairs(what, "property of operations", from.Attrs, settings.OperationOptions)
	op.Attrs = slices.DeleteFunc(op.Attrs, func(p cluster.NVPair) bool {
		wrong := op.Name == "stop" && p.Name == settings.OnFailure.Name && !settings.OnFail(p.Value).ForStop()
		if wrong {
			a.remark(LeftOut, what, "on-fail = %q is not possible for stop; the default applies", p.Value)
		}
		return wrong
	})
	slices.SortStableFunc(op.Attrs, func(p, q cluster.NVPair) int { return attrRank(p.Name) - attrRank(q.Name) })
	op.Meta = a.sets(what, "property of operations", from.Meta, settings.OperationOptions)
	op.Params = a.sets(what, "", from.Params, nil)
	return op, true
}

// onlyFirst leaves out what is written again of operations that do not recur, of
// which the first counts. Recurring ones of the same interval stay, for a person
// to choose: Pacemaker runs neither.
func (a *adopter) onlyFirst(at string, ops []cluster.Operation) []cluster.Operation {
	var kept []cluster.Operation
	for _, op := range ops {
		recurs := settings.Milliseconds(op.Interval) > 0
		if !recurs && slices.ContainsFunc(kept, func(o cluster.Operation) bool {
			return o.Name == op.Name && settings.Milliseconds(o.Interval) == 0
		}) {
			a.remark(LeftOut, at+" op "+op.Name, "it is defined twice, and the first applies")
			continue
		}
		kept = append(kept, op)
	}
	return kept
}
