package top

import (
	"math"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// view is one of the lists that can be shown.
type view int

const (
	mapView view = iota
	nodesView
	readyView
	outagesView
	eventsView
	troublesView
	views
)

var viewNames = [views]string{"Map", "Nodes", "Ready", "Outages", "Events", "Problems"}

// maxFilter bounds the filter, in bytes.
const maxFilter = 200

// list is what a view shows.
type list struct {
	intro []line
	head  [][]line
	rows  []row
	empty line // stands for the rows where there are none
}

// row is one thing that can be chosen.
type row struct {
	key    string // keeps the choice on it while rows come and go
	cells  []line
	words  string // what a filter finds beside the cells
	detail func() []line
}

// place is where the user is in a view.
type place struct {
	key   string // of the chosen row; "": whichever is first
	first int    // the row at the top of the screen
}

// model is all that a frame is made from.
type model struct {
	present
	outlook
	lost          error // why the daemon's last answer did not come
	now           time.Time
	columns, rows int

	view   view
	places [views]place
	filter string
	typing bool // keys go to the filter
	opened bool // the chosen row's detail fills the screen
	help   bool
	scroll int // of detail or help
	page   int // how many rows the last frame had room for
	done   bool

	shownWhy string // the resource whose explanation the last frame had a place for, or ""
}

func (m *model) live() bool { return m.lost == nil && m.now.Sub(m.heard) < liveTime }

// list returns the present view, filtered, and the chosen row; -1 if that is not there.
func (m *model) list() (l list, chosen int) {
	l = [views]func() list{m.resourceList, m.nodeList, m.readyList, m.outageList, m.eventList, m.troubleList}[m.view]()
	if wanted := strings.Fields(strings.ToLower(m.filter)); len(wanted) > 0 && len(l.rows) > 0 {
		l.empty = soft.say("Nothing here matches the filter. Esc clears it.")
		l.rows = slices.DeleteFunc(l.rows, func(r row) bool {
			text := r.words
			for _, cell := range r.cells {
				text += " " + cell.String()
			}
			text = strings.ToLower(text)
			return slices.ContainsFunc(wanted, func(word string) bool { return !strings.Contains(text, word) })
		})
	}
	key := m.places[m.view].key
	return l, slices.IndexFunc(l.rows, func(r row) bool { return key == "" || r.key == key })
}

func (m *model) press(k key) {
	if m.typing && m.edit(k) {
		return
	}
	switch k {
	case "q", keyInterrupt, keyQuit:
		m.done = true
	case "?", "h":
		m.help, m.scroll = !m.help, 0
	case "/":
		m.show(m.view)
		m.typing = true
	case "1", "2", "3", "4", "5", "6":
		m.show(view(k[0] - '1'))
	case "\t", keyRight:
		m.show((m.view + 1) % views)
	case keyLeft:
		m.show((m.view + views - 1) % views)
	case "\r", "\n":
		m.open()
	case keyEscape:
		if !m.opened && !m.help {
			m.filter = ""
		}
		m.show(m.view)
	case keyUp, "k":
		m.move(-1)
	case keyDown, "j":
		m.move(1)
	case keyPageUp, "b":
		m.move(-m.page)
	case keyPageDown, " ":
		m.move(m.page)
	case keyHome, "g":
		m.move(-math.MaxInt32 / 2)
	case keyEnd, "G":
		m.move(math.MaxInt32 / 2)
	}
}

// edit changes the filter, and tells whether the key was meant for that.
func (m *model) edit(k key) bool {
	switch r, size := utf8.DecodeRuneInString(string(k)); {
	case k == "\r" || k == "\n":
		m.typing = false
	case k == keyEscape:
		m.typing, m.filter = false, ""
	case k == keyClear:
		m.filter = ""
	case k == "\x7f" || k == "\b":
		_, last := utf8.DecodeLastRuneInString(m.filter)
		m.filter = m.filter[:len(m.filter)-last]
	case size < len(k) || !unicode.IsGraphic(r):
		return false
	case len(m.filter) < maxFilter:
		m.filter += string(k)
	}
	return true
}

func (m *model) show(v view) { m.view, m.opened, m.help, m.scroll = v, false, false, 0 }

func (m *model) open() {
	if m.opened || m.help {
		m.show(m.view)
	} else if l, chosen := m.list(); len(l.rows) > 0 {
		m.opened, m.places[m.view].key = true, l.rows[max(chosen, 0)].key
	}
}

func (m *model) move(by int) {
	if m.opened || m.help {
		m.scroll = max(0, m.scroll+by)
		return
	}
	l, chosen := m.list()
	m.places[m.view].key = ""
	if to := min(max(chosen, 0)+by, len(l.rows)-1); to > 0 {
		m.places[m.view].key = l.rows[to].key
	}
}
