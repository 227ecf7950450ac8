package top

import (
	"slices"

	"linuxha/internal/cluster/report"
	"linuxha/internal/view/readiness"
)

// report is the last readiness, empty if there is none or this node cannot know.
func (m *model) report() report.Report {
	if m.ready.value == nil || !m.status.Quorate {
		return report.Report{}
	}
	return m.ready.value.Report
}

// foreseen tells whether the report is about the state on the screen.
func (m *model) foreseen() bool {
	return m.ready.value != nil && !m.ready.value.Stale && m.ready.index == m.status.Index
}

const earlier = " (before the last change)"

// dated marks a heading whose answer is about another state than the present one.
func (m *model) dated(index uint64) string {
	if index == 0 || index == m.status.Index {
		return ""
	}
	return earlier
}

func (m *model) datedForecast() string {
	if m.foreseen() {
		return ""
	}
	return earlier
}

// readyList has each single failure; first those after which a service stays down.
func (m *model) readyList() list {
	r := m.report()
	switch {
	case !m.status.Quorate:
		return list{empty: warn.say("No forecast is possible without quorum.")}
	case m.ready.value == nil:
		return list{empty: m.ready.missing()}
	case r.Unknown != "":
		return list{empty: warn.say("No forecast is possible: " + r.Unknown)}
	}
	l := list{head: [][]line{headings("IF", "THEN"+m.datedForecast())}, intro: []line{
		plain.sayf("  Quorum: %d of %d votes, %s", r.Quorum.Present, r.Quorum.Voters, r.Quorum.Text), plain.say("  Spare:  " + r.Spare.Text), nil,
	}}
	if r.Skipped > 0 {
		l.intro[2] = soft.sayf("  %d more failures were not simulated: see 'ha ready --help'.", r.Skipped)
	}
	var harmless []row
	for _, s := range r.Singles {
		then := soft.say("no running service is affected")
		var services []string
		for _, e := range s.Effects {
			services = append(services, e.Service)
		}
		if len(s.Effects) == 1 {
			then = effect(s.Effects[0])
		} else if len(s.Effects) > 1 {
			then = plain.say(services[0]+" ").and(outage(s.Effects[0]), plain.say("; also affects "+readiness.List(services[1:])))
		}
		next := row{s.Text, []line{plain.say(s.Text), then}, listed(services), func() []line {
			return append([]line{strong.say("If " + s.Text + m.datedForecast())}, consequences(s)...)
		}}
		if report.FirstFailure(&s) != nil {
			l.rows = append(l.rows, next)
		} else {
			harmless = append(harmless, next)
		}
	}
	l.rows = slices.Concat(l.rows, harmless)
	return l
}

// outage is the shortest word for an effect. What only might happen is never red.
func outage(e report.Effect) line {
	switch {
	case e.InPart:
		return warn.say("▲ some sites stop")
	case e.Unfit:
		return warn.say("▲ to an unfit node")
	case e.Outcome.Lasting():
		return warn.say("▲ stays down")
	case e.Outage == 0:
		return plain.say("unaffected")
	case e.Guess:
		return plain.say("down ~" + lasting(e.Outage))
	}
	return plain.say("down " + lasting(e.Outage))
}

func effect(e report.Effect) line {
	switch {
	case e.InPart:
		return warn.sayf("▲ some sites of %s stop", e.Service)
	case e.Unfit:
		return warn.sayf("▲ %s is left to %s, which is unfit", e.Service, listed(e.To))
	}
	switch e.Outcome {
	case report.Waits:
		return warn.sayf("▲ %s stays down until you intervene", e.Service)
	case report.Stops:
		return warn.sayf("▲ %s stops", e.Service)
	case report.Fewer:
		return plain.sayf("%s keeps running with fewer instances", e.Service)
	case report.Moves:
		return plain.sayf("%s moves to %s, ", e.Service, listed(e.To)).and(outage(e))
	}
	return plain.sayf("%s %s, ", e.Service, e.Outcome).and(outage(e))
}

func consequences(s report.Scenario) (lines []line) {
	if len(s.Effects) == 0 {
		lines = append(lines, plain.say("No running service is affected."))
	}
	for _, e := range s.Effects {
		lines = append(lines, effect(e))
		for _, stage := range e.Stages {
			lines = append(lines, soft.sayf("  %-8s %7s  %s", stage.Name, lasting(stage.Takes), stage.Basis))
		}
		if e.Why != "" {
			lines = append(lines, plain.say("  "+e.Why))
		}
		if e.Mend != nil {
			lines = append(lines, command(e.Mend.Command))
		}
	}
	if s.Then != "" {
		lines = append(lines, plain.say(s.Then))
	}
	return lines
}
