package health

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

// headline is a sentence about a service that other services can share.
type headline struct {
	before, one, many, after string // around the names; one and many are the verb
	detail                   string
	remedy                   string // in the state of the service, if fix alone does not end the outage
	fix                      *client.Mend
	unexplained              bool // the forecast may know the reason
	recovering               bool // the cluster is ending the outage by itself
}

// progress words how far a recovery is.
func (h *headline) progress() string {
	step := strings.TrimPrefix(strings.TrimSuffix(h.after, "."), " down, and")
	switch {
	case h.detail == "":
		return "it is" + step
	case step == " down":
		return h.detail
	}
	return "it is" + step + " (" + h.detail + ")"
}

// omitCause shortens a detail of the form "effect: cause" if another line prints the same cause.
func (h *headline) omitCause(others []problem) {
	effect, cause, _ := strings.Cut(h.detail, ": ")
	if cause != "" && slices.ContainsFunc(others, func(p problem) bool { return p.code == cannotStart && strings.Contains(p.text, cause) }) {
		h.detail = effect
	}
}

// subject joins names with the verb that fits their number.
func subject(names []string, one, many string) string {
	return readiness.List(names) + " " + byNumber(names, one, many)
}

// Verdict lists the problems of the report and of a forecast, the most urgent first. Unless one of
// them is more than minor, the first line is what a failure would do.
func (r *Report) Verdict(forecast *Forecast) client.Verdict {
	var urgent, foreseen, others, minors []problem
	for _, p := range r.problems {
		p.resource = r.facts.serviceOf(p.resource)
		switch {
		case p.severity == outage:
			urgent = append(urgent, forecast.explained(p))
		case p.has(minor):
			minors = append(minors, p)
		default:
			others = append(others, p)
		}
	}
	for i := range table {
		if k := &table[i]; k.foresee != nil && r.facts.Current() {
			foreseen = append(foreseen, k.own(k.foresee(r.facts, forecast))...)
		}
	}
	for _, p := range foreseen {
		if p.headline != nil {
			p.headline.omitCause(others)
		}
	}
	all := slices.Concat(urgent, foreseen, others)
	if slices.ContainsFunc(others, func(p problem) bool { return p.code == ServiceDown }) {
		all = slices.Concat(urgent, others, foreseen) // a planned outage matters more than a risk
		slices.SortStableFunc(all, moreUrgent)
	}
	lines := troubles(r.facts.withNames(all))
	if len(lines) == 0 {
		lines = append(lines, forecast.allWell(r.Level))
	}
	minors = r.facts.withNames(minors)
	return client.Verdict{Trouble: lines[0], Headline: r.headline(r.Services()), Others: append(lines[1:], troubles(minors)...)}
}

// withNames gives each problem the name of its service.
func (f *facts) withNames(problems []problem) []problem {
	for i := range problems {
		problems[i].name = cluster.ServiceName(f.State, problems[i].resource)
	}
	return problems
}

// mostReasons is how many lines have a reason of their own. Further services share a line.
const mostReasons = 5

// troubles makes a line of each problem, and one line of those with the same headline.
func troubles(problems []problem) (lines []client.Trouble) {
	type group struct {
		line     int
		services []string
		has      map[string]bool
	}
	groups := map[headline]*group{}
	for _, p := range problems {
		line := client.Trouble{
			Level: p.severity.level(), Code: cmp.Or(p.aliases.verdict, p.code), Forecast: p.foresee != nil,
			Object: p.object, Text: p.text, Detail: p.hint, Mend: p.fix,
		}
		h := p.headline
		if h == nil {
			lines = append(lines, line)
			continue
		}
		key := headline{before: h.before, after: h.after, detail: h.detail}
		if groups[key] == nil && len(groups) >= mostReasons {
			key.detail = ""
		}
		if groups[key] == nil {
			line.Object, line.Detail, line.Mend = p.resource, h.detail, h.fix
			groups[key], lines = &group{line: len(lines), has: map[string]bool{}}, append(lines, line)
		}
		g := groups[key]
		if name := cmp.Or(p.name, p.resource); !g.has[name] {
			g.has[name], g.services = true, append(g.services, name)
		}
		lines[g.line].Text = h.before + subject(g.services, h.one, h.many) + h.after
	}
	return lines
}

// IsProblem reports whether a line of a verdict is a problem, and not its all-clear.
func IsProblem(t client.Trouble) bool {
	return t.Code != ready && t.Code != unknown && t.Level != "" && t.Level != client.LevelOK
}

// Lines returns the problems of a status as the lines of a verdict, for a display that has none.
func Lines(problems []client.Warning) (lines []client.Trouble) {
	return troubles(fromWire(problems))
}
