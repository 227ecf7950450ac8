package top

import (
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/view/health"
)

// troubles returns the verdict and then the lesser troubles. A daemon that is busy gives
// no verdict: its problems stand in, and nothing says that all is well.
func (m *model) troubles() (all []client.Trouble) {
	if v := m.verdict.value; v != nil && m.now.Sub(m.verdict.came) < 2*liveTime && !m.belies(v) {
		return append([]client.Trouble{v.Trouble}, v.Others...)
	}
	if all = health.Lines(m.status.Problems); len(all) == 0 {
		return []client.Trouble{{Text: "The daemon has not reported a health status yet."}}
	}
	return all
}

// furtherTroubles leaves out that a service is down, because the headline and its own row report that.
func (m *model) furtherTroubles() []client.Trouble {
	return slices.DeleteFunc(m.troubles(), func(t client.Trouble) bool { return t.Code == health.Away && m.isDown(t.Object) })
}

// belies tells whether the status, which may be newer, shows trouble where the verdict sees none.
func (m *model) belies(v *client.Verdict) bool {
	return !health.IsProblem(v.Trouble) && len(m.status.Problems) > len(v.Others)
}

func (m *model) troubleList() list {
	l := list{empty: soft.say("No problems.")}
	// A service that is down or at risk comes before the problems that cause its state.
	services, _ := m.services()
	slices.SortStableFunc(services, moreUrgent)
	for _, s := range services {
		label := health.ServiceLabel(s.NamedService)
		if label.Level == client.LabelBad || label.Level == client.LabelWarn {
			cells := []line{labelMark(label).and(plain.say(s.Summary))}
			l.rows = append(l.rows, row{"service " + s.Name, cells, "", func() []line { return stateLines(s.NamedService) }})
		}
	}
	seen := map[string]int{}
	for _, t := range m.furtherTroubles() {
		if !health.IsProblem(t) {
			continue
		}
		kind := t.Code + " " + t.Object // The text may hold a time that runs.
		seen[kind]++
		l.rows = append(l.rows, row{fmt.Sprint(kind, " ", seen[kind]), []line{levelMark(t.Level).and(plain.say(t.Text))}, kind, func() []line { return troubleLines(t) }})
	}
	return l
}

func levelMark(level client.Level) line {
	switch level {
	case client.LevelOK:
		return good.say("● ")
	case client.LevelDegraded:
		return warn.say("▲ ")
	case client.LevelFailing:
		return bad.say("■ ")
	}
	return blanks(2)
}

func troubleLines(t client.Trouble) []line {
	text := strong
	if t.Level == client.LevelFailing {
		text = bad
	}
	lines := []line{levelMark(t.Level).and(text.say(t.Text))}
	if t.Detail != "" {
		lines = append(lines, plain.say("  "+t.Detail))
	}
	if t.Mend != nil {
		lines = append(lines, command(t.Mend.Command))
	}
	return lines
}

func command(text string) line { return soft.say("  $ ").and(strong.say(text)) }
