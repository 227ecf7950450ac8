package top

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/view/health"
)

const (
	minColumns, minRows = 40, 14
	// wideColumns is the width from which the detail stands beside the list.
	wideColumns = 130
	// bannerRows is fixed, so that the list does not jump when the verdict changes.
	bannerRows = 4
)

// frame returns the whole screen.
func (m *model) frame() []line {
	m.shownWhy = ""
	if m.columns < minColumns || m.rows < minRows {
		return box(m.columns, m.rows, append(m.banner(), soft.sayf("The rest needs %dx%d.", minColumns, minRows)))
	}
	height := m.rows - bannerRows - 3
	body, position := m.body(height)
	if !m.live() && !m.help {
		for i := range body {
			body[i] = soft.say(body[i].String())
		}
	}
	return slices.Concat([]line{m.title()}, box(m.columns, bannerRows, m.banner()), []line{m.tabs()},
		box(m.columns, height, body), []line{m.spread(m.hints(), soft.say(position))})
}

// box cuts or fills lines to a rectangle.
func box(columns, rows int, lines []line) []line {
	out := make([]line, rows)
	copy(out, lines)
	for i := range out {
		out[i] = out[i].fit(columns)
	}
	return out
}

// spread puts two texts at the ends of a line.
func (m *model) spread(left, right line) line {
	return left.fit(m.columns-right.width()-1).and(blanks(1), right).fit(m.columns)
}

func rule(columns int, title line) line {
	return title.and(soft.say(strings.Repeat("─", max(0, columns-title.width())))).fit(columns)
}

func (m *model) title() line {
	s := m.status
	name := strong.say(s.Cluster)
	if !m.live() {
		return m.spread(name, bad.sayf("as of %s from %s", moment(m.heard, m.now), s.Node))
	}
	online := 0
	for _, n := range s.Nodes {
		if n.State == "online" {
			online++
		}
	}
	quorum := plain.say("quorum")
	if !s.Quorate {
		quorum = bad.say("no quorum")
	}
	if t := s.Tiebreaker; t != nil {
		quorum = quorum.and(plain.say(", "), tiebreakerStyle(t).say("tie-breaker "+string(t.State)))
	}
	return m.spread(name.and(plain.sayf("  %d of %d nodes online, ", online, len(s.Nodes)), quorum),
		soft.sayf("%s live from %s", m.now.Format(time.TimeOnly), s.Node))
}

// banner is the headline and the verdict, or says that nothing on the screen is the present.
func (m *model) banner() []line {
	if !m.live() {
		why := "The daemon or the connection to it is stalled."
		if m.lost != nil {
			why = m.lost.Error()
		}
		return wrap(m.columns,
			alarm.say(" NOT LIVE ").and(bad.sayf(" No response for %s. The data below is outdated. Retrying.", m.now.Sub(m.heard).Round(time.Second))),
			plain.say("  "+why))
	}
	lines := m.headlineLines()
	return append(lines, m.verdictLines(bannerRows-len(lines))...)
}

// verdictLines fills some rows with the most urgent troubles.
func (m *model) verdictLines(rows int) []line {
	all := m.furtherTroubles()
	if rows == 0 || len(all) == 0 {
		return nil
	}
	lines := wrap(m.columns, troubleLines(all[0])...)
	if first := all[0]; len(lines) > rows && health.IsProblem(first) {
		// The command is shown whole or not at all. A confirmation is unsafe without its condition,
		// which may be cut off.
		var mend []line
		isSafeAlone := first.Mend != nil && first.Mend.Order != "fence-confirm"
		if isSafeAlone && rows > 1 && command(first.Mend.Command).width() <= m.columns {
			mend = []line{command(first.Mend.Command)}
		}
		first.Mend = nil
		return append(m.shortened(wrap(m.columns, troubleLines(first)...), rows-len(mend)), mend...)
	}
	for _, t := range all[1:min(len(all), rows)] {
		lines = append(lines, levelMark(t.Level).and(plain.say(t.Text)))
	}
	return lines[:min(len(lines), rows)]
}

// shortened cuts lines to some rows, and names the view that has the rest.
func (m *model) shortened(lines []line, rows int) []line {
	lines = box(m.columns, rows, lines)
	more := soft.say(" (key 6)")
	lines[rows-1] = lines[rows-1].fit(m.columns - more.width()).and(more)
	return lines
}

func (m *model) tabs() line {
	var l line
	for v := range views {
		name := fmt.Sprintf(" %d %s ", v+1, viewNames[v])
		if v == troublesView && m.live() {
			if n := len(m.troubleList().rows); n > 0 {
				name += fmt.Sprintf("(%d) ", n)
			}
		}
		switch {
		case v == m.view:
			l = l.and(picked.say(name))
		case m.columns < 70:
			l = l.and(plain.sayf(" %d ", v+1))
		default:
			l = l.and(plain.say(name))
		}
	}
	return rule(m.columns, l)
}

func (m *model) hints() line {
	enter := "details"
	if m.view == mapView {
		enter = "why"
	}
	switch {
	case m.typing:
		return strong.say("/"+m.filter).and(picked.say(" "), soft.say("  Enter keep  Esc clear"))
	case m.opened || m.help:
		return soft.say("↑↓ scroll  Esc back  q quit")
	case m.columns < 70 && m.filter == "":
		return soft.say("? help  q quit")
	case m.filter != "":
		return warn.say("filter: " + m.filter).and(soft.sayf("  Esc clear  Enter %s  q quit", enter))
	}
	return soft.sayf("↑↓ choose  Enter %s  Tab view  / filter  ? help  q quit", enter)
}

// sideWidth is that of the detail beside the list, 0 where there is no room for it.
func (m *model) sideWidth() int {
	if m.columns < wideColumns {
		return 0
	}
	return m.columns * 3 / 8
}

// body returns what stands below the tabs, and which part of the whole that is.
func (m *model) body(height int) ([]line, string) {
	if m.help {
		return m.scrolled(height, helpLines())
	}
	l, chosen := m.list()
	switch {
	case m.opened && chosen < 0:
		return []line{soft.say("It is no longer in the list.")}, ""
	case m.opened:
		return m.scrolled(height, l.rows[chosen].detail())
	}
	chosen = max(chosen, 0)
	side := m.sideWidth()
	width := m.columns - side
	lines := m.table(l, chosen, width, height)
	if room := height - len(lines) - 2; room > 0 && m.view == mapView {
		lines = append(append(lines, nil, rule(width, strong.say("Recent "))), m.lately(room)...)
	}
	if len(l.rows) == 0 {
		return lines, ""
	}
	if side > 0 {
		detail := wrap(side-3, l.rows[chosen].detail()...)
		if len(detail) > height {
			detail[height-1] = soft.say("… Enter shows all")
		}
		lines = box(width, height, lines)
		for i, beside := range box(side-3, height, detail) {
			lines[i] = lines[i].and(soft.say(" │ "), beside)
		}
	}
	return lines, fmt.Sprintf("%d of %d", chosen+1, len(l.rows))
}

// table draws the part of a list that holds the chosen row.
func (m *model) table(l list, chosen, width, height int) []line {
	m.page = max(1, height-len(l.intro)-len(l.head))
	first := &m.places[m.view].first
	*first = max(0, chosen-m.page+1, min(*first, chosen, len(l.rows)-m.page))
	cells := l.head
	for _, r := range l.rows[*first:min(*first+m.page, len(l.rows))] {
		cells = append(cells, r.cells)
	}
	lines := l.intro
	for i, text := range align(width-2, cells) {
		if i-len(l.head) == chosen-*first {
			// Only the first cell is lit, so that the others keep their colours.
			name, others := text.split(cells[i][0].width())
			lines = append(lines, picked.say("> "+name.String()).and(others))
		} else {
			lines = append(lines, blanks(2).and(text))
		}
	}
	if len(l.rows) == 0 {
		lines = append(lines, wrap(width, blanks(2).and(l.empty))...)
	}
	return lines
}

func (m *model) scrolled(height int, lines []line) ([]line, string) {
	lines = wrap(m.columns, lines...)
	m.page, m.scroll = height, max(0, min(m.scroll, len(lines)-height))
	if len(lines) <= height {
		return lines, ""
	}
	return lines[m.scroll:][:height], fmt.Sprintf("lines %d-%d of %d", m.scroll+1, m.scroll+height, len(lines))
}

func headings(names ...string) (cells []line) {
	for _, name := range names {
		cells = append(cells, strong.say(name))
	}
	return cells
}

// section puts a heading above lines, if there are any.
func section(title string, lines []line) []line {
	if len(lines) == 0 {
		return nil
	}
	return append([]line{nil, strong.say(title)}, lines...)
}

func helpLines() (lines []line) {
	for text := range strings.SplitSeq(`1 Map       services and their parts; Enter shows why, and the effect of a failure
2 Nodes     links and fencing; Enter shows what stops without the node
3 Ready     each single failure, with the expected downtime
4 Outages   downtime in the last 30 days; Enter shows the stages of a failover
5 Events    the event log, newest first
6 Problems  current problems, and how to fix them

Tab, Left, Right     another view
Up, Down, j, k       choose; PgUp, PgDn, Home, End (b, Space, g, G) go further
/                    show only rows with all these words; Esc clears
q, Ctrl-C            quit; Ctrl-Z suspends, Ctrl-L redraws

● runs here, or works      ○ a replica, or a VRRP backup
→ would go here next       ? may still run here
▲ warning                  ■ is down, or has failed
~ partly estimated         ( ) forecast from before the last change

No key changes the cluster.`, "\n") {
		lines = append(lines, plain.say(text))
	}
	return lines
}
