package top

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/view/readiness"
)

func (m *model) eventCells(e *cluster.Event) []line {
	text := plain.say(e.Text)
	switch e.Severity {
	case "error":
		text = bad.say("■ ").and(text)
	case "warning":
		text = warn.say("▲ ").and(text)
	}
	if e.Stage != "" && e.Took >= time.Millisecond {
		text = strong.sayf("%s %s: ", e.Stage, lasting(e.Took)).and(text)
	}
	return []line{soft.say(moment(e.Time, m.now)), text}
}

func (m *model) eventList() list {
	l := list{intro: m.unrecorded(), empty: soft.say("There are no events.")}
	for i := range slices.Backward(m.events) {
		e := &m.events[i]
		l.rows = append(l.rows, row{fmt.Sprint(e.Number), m.eventCells(e), listed([]string{e.Kind, e.Severity, e.Node, e.Resource}), func() []line {
			lines := []line{strong.sayf("Event %d", e.Number).and(soft.sayf("  %s, %s", e.Time.Local().Format("2006-01-02 15:04:05.000"), e.Kind)), m.eventCells(e)[1]}
			for _, name := range slices.Sorted(maps.Keys(e.Details)) {
				lines = append(lines, soft.sayf("  %s: %s", name, e.Details[name]))
			}
			return append(lines, section("Related events", m.latest(50, func(other *cluster.Event) bool { return e.Cause != "" && other.Cause == e.Cause }))...)
		}})
	}
	return l
}

// unrecorded warns that the record of the past has stopped, if it has.
func (m *model) unrecorded() []line {
	if m.status.Quorate {
		return nil
	}
	return []line{bad.say("■ ").and(plain.say("Nothing is recorded without quorum, so later failures and stops are missing here."))}
}

// lately returns the newest events in so many lines. Many routine ones in a row take one, or they would hide their cause.
func (m *model) lately(room int) []line {
	lines, events := m.unrecorded(), m.events
	if m.status.NamedServices != nil { // such a daemon reports each move as one event
		events = slices.DeleteFunc(slices.Clone(events), isStep)
	}
	for end := len(events); end > 0 && len(lines) < room; end-- {
		cells, run := m.eventCells(withoutChangedBlocks(events[end-1])), 0
		kind := events[end-1].Kind
		for run < end && isRoutine(&events[end-1-run]) && events[end-1-run].Kind == kind {
			run++
		}
		if run > 3 {
			cells[1] = cells[1].and(soft.sayf(", after %d more such events", run-1))
			end -= run - 1
		}
		lines = append(lines, cells[0].and(blanks(2), cells[1]))
	}
	return lines
}

// isStep reports whether an event is one step of a move or a recovery, such as the start of an instance.
func isStep(e cluster.Event) bool {
	if e.Stage == "revoke" {
		return true
	}
	isOperation := slices.Contains([]string{"start", "stop", "promote", "demote"}, e.Details["operation"])
	return e.Severity == "info" && (isOperation || e.Stage != "" && e.Kind != "fencing")
}

func isRoutine(e *cluster.Event) bool {
	return e.Severity == "info" && (e.Kind == "resource" || e.Kind == "service")
}

// withoutChangedBlocks shortens the event of a change to several blocks. The view Events has its whole text.
func withoutChangedBlocks(e cluster.Event) *cluster.Event {
	who, blocks, _ := strings.Cut(e.Text, ": ")
	if strings.HasPrefix(who, "configuration changed by ") && strings.Contains(blocks, ", ") {
		e.Text = who
	}
	return &e
}

// latest returns so many of the wanted events at most, the newest first.
func (m *model) latest(most int, wanted func(*cluster.Event) bool) (lines []line) {
	for i := len(m.events) - 1; i >= 0 && len(lines) < most; i-- {
		if e := &m.events[i]; wanted(e) {
			cells := m.eventCells(e)
			lines = append(lines, cells[0].and(blanks(2), cells[1]))
		}
	}
	return lines
}

func (m *model) eventsOf(wanted func(*cluster.Event) bool) []line {
	return section("Its last events", m.latest(8, wanted))
}

func (m *model) outageList() list {
	past := m.past.value
	if past == nil {
		return list{empty: m.past.missing()}
	}
	l := list{intro: m.unrecorded(), head: [][]line{headings("BEGAN", "SERVICE", "DOWNTIME", "WHY"+m.dated(m.past.index))}, empty: soft.say("No outage is recorded for the last 30 days.")}
	for _, o := range slices.Backward(past.Outages) {
		away, why := plain.say(readiness.Range(o.Took-o.Uncertain, o.Took)), plain.say(o.Why)
		switch {
		case o.Open && o.Planned:
			away = away.and(plain.say(" so far"))
		case o.Open:
			away = bad.sayf("■ %s so far", away)
		}
		if o.Planned {
			why = soft.say("planned: ").and(why)
		}
		began := moment(o.Began, m.now)
		l.rows = append(l.rows, row{fmt.Sprint(o.Service, o.Began), []line{soft.say(began), plain.say(o.Service), away, why}, listed(slices.Concat(o.From, o.To)), func() []line {
			lines := []line{strong.say(o.Service).and(plain.sayf(" down from %s for ", began), away), why}
			if len(o.From) > 0 && len(o.To) > 0 {
				lines = append(lines, plain.sayf("%s → %s", listed(o.From), listed(o.To)))
			}
			if i := slices.IndexFunc(past.Failovers, func(f timeline.Failover) bool { return f.Cause == o.Cause }); i >= 0 {
				lines = append(lines, stages(past.Failovers[i])...)
			}
			return lines
		}})
	}
	return l
}

// stages draws each stage of a failover as a bar at its time.
func stages(f timeline.Failover) (lines []line) {
	const width = 24
	step := max(f.Took/width, 1)
	for _, s := range f.Stages {
		from := min(max(int(s.Began.Sub(f.Began)/step), 0), width-1)
		bar := strings.Repeat("█", min(max(int(s.Took/step), 1), width-from))
		lines = append(lines, plain.sayf("%-9s %7s  ", s.Name, lasting(s.Took)).and(blanks(from), plain.say(bar)), soft.say("  "+s.Text))
	}
	return section("The failover from "+f.Node, lines)
}
