package health

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

// Alert is a problem for the recipients of alerts.
type Alert struct {
	*cluster.Notice
	Delay time.Duration // for which it has to last before it is sent
}

// Escalates reports whether the alert is an error, and the open one of its subject only a warning.
func (a Alert) Escalates(open *cluster.Notice) bool {
	return a.Severity == critical.word() && open.Severity == warning.word()
}

// Alerts returns the problems that are to be open in the outbox, one for each code and object.
func Alerts(v *status.View) (out []Alert) {
	// Of its own host a node takes only what it has reported, or alerts would change with the leader.
	r := Of(v, reported(v.State, func(node string) bool { return node == v.Node }))
	index := map[[2]string]int{}
	add := func(a Alert) {
		key := [2]string{a.Code, a.Object}
		if i, known := index[key]; known {
			out[i].Summary += "; " + a.Summary
			return
		}
		index[key], out = len(out), append(out, a)
	}
	for _, p := range r.problems {
		if !p.alerts(p.severity) {
			continue
		}
		n := &cluster.Notice{Kind: cluster.NoticeTrouble, Code: cmp.Or(p.aliases.alert, p.code), Object: p.object, Severity: p.severity.word(), Summary: p.text, Hint: p.hint}
		if p.resource == "" && v.State.Member(p.object) != nil {
			n.Node = p.object
		}
		add(Alert{n, cmp.Or(p.delay, Settle)})
		if p.siteDown {
			down := *n
			down.Code = ServiceDown
			add(Alert{&down, failover})
		}
	}
	for _, n := range v.State.Outbox.Open {
		if _, present := index[[2]string{n.Code, n.Object}]; !present && r.unresolved(n) {
			add(Alert{Notice: n})
		}
	}
	return out
}

// QuorumAlert returns the alert of a node without quorum, which cannot use the outbox.
func QuorumAlert(v *status.View) (a Alert, lost bool) {
	f, k := &facts{View: v}, kindOf(NoQuorum)
	if v.Quorate || !f.allows(k) {
		return a, false
	}
	return Alert{&cluster.Notice{
		Kind: cluster.NoticeTrouble, Code: k.code, Object: v.Node, Node: v.Node, Severity: k.severity.word(), Summary: v.Node + " has no quorum" + f.impendingStop(), Hint: f.quorumHint(),
	}, k.delay}, true
}

// OutageAlert returns the alert of a node without quorum about its stateless services that are down.
func OutageAlert(v *status.View) (a Alert, down bool) {
	f, k := &facts{View: v}, kindOf(ServiceDown)
	if v.Quorate || !f.allows(k) {
		return a, false
	}
	found := slices.Concat(f.downWithoutQuorum(), findNoHolder(f))
	if found == nil {
		return a, false
	}
	n := &cluster.Notice{Kind: cluster.NoticeTrouble, Code: k.code, Object: v.Node, Node: v.Node, Severity: k.severity.word(), Summary: found[0].text, Hint: found[0].hint}
	for _, p := range found[1:] {
		n.Summary += "; " + p.text
	}
	return Alert{n, k.delay}, true
}

// alerts reports whether a problem of this kind and of a severity causes an alert.
func (k *kind) alerts(s severity) bool {
	local := k.onHost != nil && !k.has(shared)
	return !k.has(silent) && k.foresee == nil && !local && (!k.has(tabled|quietWarning) || s >= critical)
}

// unresolved reports whether an open alert stays open although its problem is not found now.
func (r *Report) unresolved(n *cluster.Notice) bool {
	switch n.Code {
	case lastNode: // the loss of that node is no improvement
		return slices.ContainsFunc(r.problems, func(p problem) bool { return p.code == noPlace })
	case ServiceDown: // nor is a start that has only begun, maintenance, or the moment between two crashes
		service := r.facts.serviceOf(n.Object)
		return slices.ContainsFunc(r.facts.Primitives, func(p status.Primitive) bool {
			return p.ID == n.Object && !p.Up() && (p.Wanted || !p.Managed || p.Maintenance)
		}) ||
			slices.ContainsFunc(r.problems, func(p problem) bool {
				return p.code == CrashLoop && p.severity == critical && r.facts.serviceOf(p.resource) == service
			})
	}
	return false
}

// Repeats reports whether a notice is one more failure of a resource whose crash loop was already
// reported, and is still open.
func Repeats(n *cluster.Notice, open []*cluster.Notice) bool {
	return n.Kind == cluster.NoticeResource && n.Details["task"] == "monitor" && slices.ContainsFunc(open, func(o *cluster.Notice) bool {
		return o.Code == CrashLoop && o.Object == cluster.ConfiguredID(n.Object) && o.Number < n.Number
	})
}
