// Package health decides what is wrong with a cluster, and how bad that is. It is the only judge:
// the command line, the web UI, alerts and metrics display its result.
//
// Every problem is one row of the table in table.go, and one function that finds it. The package
// is pure. Its inputs are a status, the daemon's measurements of its own host, and for the verdict
// a forecast.
package health

import (
	"cmp"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

// severity decides the result of every output.
type severity int

const (
	warning  severity = iota + 1 // needs a look
	critical                     // needs action now
	outage                       // a service is down, or this node cannot take part
)

func (s severity) word() string {
	if s == warning {
		return client.SeverityWarning
	}
	return client.SeverityError
}

func (s severity) level() client.Level {
	if s == outage {
		return client.LevelFailing
	}
	return client.LevelDegraded
}

// kind is one row of the table.
type kind struct {
	code     string
	aliases  aliases
	severity severity      // unless the problem has its own
	delay    time.Duration // before an alert; 0 means Settle
	flags    flags
	meaning  string // for the reference page, as is action
	action   string
	runbook  runbook // "" if none applies

	// One of these finds it: in the status, on the daemon's host, or in the forecast.
	find    func(*facts) []problem
	onHost  func(*Host) []problem
	foresee func(*facts, *Forecast) []problem
}

// aliases are the released codes of a problem in the outputs that do not use its own.
type aliases struct{ warnings, check, verdict, alert string }

type flags uint16

const (
	// tabled: the tables of 'ha status' show it, so it is not among the status's warnings. It is
	// not looked for without quorum, and causes an alert only if it is critical.
	tabled flags = 1 << iota
	// minor: it does not displace the forecast from the first line of the verdict.
	minor
	// shared: a problem of one host that it reports to the others through the event log.
	shared
	// stableText: the text of a shared problem has no running figures, so a change is reported.
	stableText
	// silent: it causes no alert, because another problem covers it.
	silent
	// quietWarning: it causes an alert only if it is critical.
	quietWarning
	// unready: the service is not ready, because forecasts assume that it runs once and stays up.
	unready
	// harmsClients: if it is critical, clients are affected although the service runs.
	harmsClients
	// allServices: it concerns every service.
	allServices
)

func (k *kind) has(f flags) bool { return k.flags&f != 0 }

// problem is one occurrence of a kind.
type problem struct {
	*kind
	severity   severity // 0: that of the kind
	object     string
	resource   string            // any part of the service that it concerns
	name       string            // of that service, in a verdict
	resources  []string          // in place of resource, for a problem of a host
	reasons    map[string]string // for the first mostListed of resources
	text, hint string
	fix        *client.Mend
	checkCode  string     // replaces the kind's alias in 'ha check'
	causedBy   string     // the code of the problem whose runbook applies, if this one is its symptom
	site       string     // the name of the check that it concerns
	siteDown   bool       // its alert comes with one of ServiceDown, because its own may be open already
	headline   *headline  // replaces text and hint in the verdict
	cause      *diagnosis // replaces them in the state of its service
}

// facts are the input of the functions that find problems.
type facts struct {
	*status.View
	host           []client.Warning
	knownCauses    *causes                             // nil until a problem needs them
	knownServices  []*service                          // likewise
	spares         *spareFinder                        // set by services
	holdsByService map[*cluster.Service][]cluster.Hold // likewise
}

// active reports whether the cluster is expected to run its services. Otherwise the lack of quorum,
// this node's disk or the shutdown is the one problem, and explains the rest.
func (f *facts) active() bool { return f.Current() && f.State.Stop == nil }

func (f *facts) serviceOf(resource string) string {
	if resource == "" {
		return ""
	}
	if v := f.State.Agreed().ServiceOf(resource); v != nil {
		return v.ID
	}
	return ""
}

// Report is the health of a cluster as one node sees it, without a forecast.
type Report struct {
	Level    client.Level
	Problems []client.Warning // the most urgent first

	facts     *facts
	problems  []problem
	byService map[*cluster.NamedService][]problem // nil until problemsOf needs it
}

// Of judges a status. host is what OfHost has found on the answering node.
func Of(v *status.View, host []client.Warning) *Report {
	f := &facts{View: v, host: host}
	var found []problem
	for i := range table {
		k := &table[i]
		if k.find != nil && f.allows(k) {
			found = append(found, k.own(k.find(f))...)
		}
	}
	if v.Local.Removed == "" {
		// A node that is off cannot withdraw its report, and checks again when it returns.
		others := reported(v.State, func(node string) bool { m := v.State.Member(node); return node != v.Node && m != nil && !m.Off() })
		found = append(found, fromWire(slices.Concat(host, others))...)
	}
	return newReport(f, found)
}

// allows reports whether the node knows enough to look for a kind of problem.
func (f *facts) allows(k *kind) bool {
	switch {
	case f.Local.Removed != "":
		return k.code == removed
	case len(f.State.Members) == 0, f.Local.Borrowed:
		return k.code == NoState || k.code == diskStalled
	}
	return f.Current() || !k.has(tabled)
}

// own completes what a kind's function has found.
func (k *kind) own(found []problem) []problem {
	for i := range found {
		found[i].kind, found[i].severity = k, cmp.Or(found[i].severity, k.severity)
	}
	return found
}

func moreUrgent(a, b problem) int { return cmp.Compare(b.severity, a.severity) }

func newReport(f *facts, found []problem) *Report {
	slices.SortStableFunc(found, moreUrgent)
	r := &Report{Level: client.LevelOK, facts: f, problems: found}
	for _, p := range found {
		w := p.wire()
		w.Service = f.serviceOf(p.resource)
		r.Problems = append(r.Problems, w)
	}
	if len(found) > 0 {
		r.Level = found[0].severity.level()
	}
	return r
}

func (p *problem) wire() client.Warning {
	return client.Warning{
		Code: p.code, Alias: cmp.Or(p.checkCode, p.aliases.check), Object: p.object,
		Severity: p.severity.word(), Level: p.severity.level(), Text: p.text, Hint: p.hint, Fix: p.fix, Runbook: p.runbookPath(),
	}
}

// fromWire takes over problems that a daemon has found, which may be of another version.
func fromWire(warnings []client.Warning) (out []problem) {
	for _, w := range warnings {
		p := problem{kind: cmp.Or(kindOf(w.Code), &kind{code: w.Code}), severity: warning, object: w.Object, text: w.Text, hint: w.Hint, fix: w.Fix}
		if w.Severity == client.SeverityError {
			p.severity = max(critical, p.kind.severity)
		}
		out = append(out, p)
	}
	return out
}

// Status returns the status with its health filled in.
func (r *Report) Status() *client.Status {
	s := r.facts.Status
	s.Level, s.Problems, s.Warnings = r.Level, r.Problems, nil
	worst := map[string]client.Level{}
	for i, w := range r.Problems {
		for _, service := range r.servicesOf(i) {
			worst[service] = cmp.Or(worst[service], w.Level)
		}
		if k := r.problems[i].kind; !k.has(tabled) {
			w.Code, w.Alias = cmp.Or(k.aliases.warnings, k.code), ""
			s.Warnings = append(s.Warnings, w)
		}
	}
	s.NamedServices = r.Services()
	s.Headline = r.headline(s.NamedServices)
	risks := map[string]string{}
	for _, x := range s.NamedServices {
		if x.State == client.StateAtRisk {
			risks[x.Name] = x.Reason
		}
	}
	s.Services = slices.Clone(s.Services)
	for i := range s.Services {
		x := &s.Services[i]
		x.AtRisk = risks[x.Name]
		if x.Level = cmp.Or(worst[x.ID], client.LevelOK); !r.facts.Current() && x.Level == client.LevelOK {
			x.Level = client.LevelUnknown // most of its problems are not looked for
		}
	}
	r.facts.addLabels(&s)
	return &s
}

// servicesOf returns the services that the i-th problem concerns.
func (r *Report) servicesOf(i int) (services []string) {
	w := r.Problems[i]
	if w.Service != "" {
		services = append(services, w.Service)
	}
	resources := r.problems[i].resources
	if r.problems[i].has(shared) {
		resources = r.facts.State.Facts.Node(w.Object).Problem(w.Code).Resources
	}
	if r.problems[i].has(allServices) {
		for _, v := range r.facts.Services {
			services = append(services, v.ID)
		}
	}
	for _, id := range resources {
		services = append(services, r.facts.serviceOf(id))
	}
	return services
}

// Critical reports whether one of the problems needs action now. That is CRITICAL for 'ha check',
// and exit code 3 for 'ha status --exit-code'.
func Critical(problems []client.Warning) bool {
	return slices.ContainsFunc(problems, func(w client.Warning) bool { return w.Severity == client.SeverityError })
}

func command(text string) *client.Mend { return &client.Mend{Command: text} }

// when returns the problem if the condition holds.
func when(condition bool, p problem) []problem {
	if condition {
		return []problem{p}
	}
	return nil
}
