package health

import (
	"cmp"
	"slices"
	"strings"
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

// ForAlerts judges a status for the recipients of alerts. Of its own host a node takes only what it
// has reported, or alerts would change with the leader.
func ForAlerts(v *status.View) *Report {
	return Of(v, reported(v.State, func(node string) bool { return node == v.Node }))
}

// Alerts returns the problems that are to be open in the outbox, one for each code and object.
func (r *Report) Alerts() (out []Alert) {
	v := r.facts.View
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
		n.Details = runbookDetails(p.runbookPath())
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

// AlertsWithoutQuorum returns the problems that a node without quorum sends itself. It leaves out those
// that recipients already have from the leader.
func (r *Report) AlertsWithoutQuorum() (out []Alert) {
	f := r.facts
	if f.Quorate || !f.allows(kindOf(NoQuorum)) {
		return nil
	}
	out = append(out, f.alertOfNode(NoQuorum, []problem{{text: f.Node + " has no quorum" + f.impendingStop(), hint: f.quorumHint(), causedBy: f.quorumCause()}}))
	if down := slices.Concat(f.downWithoutQuorum(), findNoHolder(f)); down != nil {
		out = append(out, f.alertOfNode(ServiceDown, down))
	}
	for _, a := range r.Alerts() {
		isCovered := a.Code == NoQuorum || a.Code == noHolder || a.Code == ServiceDown && f.Primitive(a.Object) != nil
		if !isCovered && !slices.ContainsFunc(f.State.Outbox.Open, a.Same) {
			out = append(out, a)
		}
	}
	for _, a := range out {
		a.SeenFrom = f.Node
	}
	return out
}

// alertOfNode makes one alert of some problems, with this node as its object.
func (f *facts) alertOfNode(code string, found []problem) Alert {
	var texts []string
	for _, p := range found {
		texts = append(texts, p.text)
	}
	k := kindOf(code)
	return Alert{&cluster.Notice{
		Kind: cluster.NoticeTrouble, Code: code, Object: f.Node, Node: f.Node, Severity: k.severity.word(), Summary: strings.Join(texts, "; "), Hint: found[0].hint,
		Details: runbookDetails(runbookOf(found[0].causedBy)),
	}, k.delay}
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
