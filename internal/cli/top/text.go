package top

import (
	"fmt"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/width"

	"linuxha/internal/view/readiness"
)

// look is how text is drawn: the parameters of an SGR sequence. None sets a background,
// and words or marks always say what a colour says.
type look string

const (
	plain  look = ""
	strong look = "1"
	soft   look = "2"
	picked look = "7"
	good   look = "32"
	warn   look = "38;5;166" // The terminal's own yellow cannot be read on white.
	bad    look = "1;31"
	alarm  look = "1;7;31"
)

// span is text of one look.
type span struct {
	look look
	text string
}

// line is one line of the screen.
type line []span

// say is the only way from a string to a line, so nothing that a terminal would obey gets into one.
func (k look) say(text string) line {
	return line{{k, strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case !unicode.IsGraphic(r):
			return unicode.ReplacementChar
		}
		return r
	}, text)}}
}

func (k look) sayf(format string, args ...any) line { return k.say(fmt.Sprintf(format, args...)) }

// and returns the line with others after it.
func (l line) and(others ...line) line {
	l = l[:len(l):len(l)]
	for _, other := range others {
		l = append(l, other...)
	}
	return l
}

func (l line) String() string {
	var b strings.Builder
	for _, s := range l {
		b.WriteString(s.text)
	}
	return b.String()
}

// cells is how many columns a terminal gives a character.
func cells(r rune) int {
	if r < unicode.MaxLatin1 {
		return 1
	}
	if unicode.In(r, unicode.Mn, unicode.Me) {
		return 0
	}
	if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		return 2
	}
	return 1
}

func (l line) width() (n int) {
	for _, s := range l {
		for _, r := range s.text {
			n += cells(r)
		}
	}
	return n
}

// split parts the line after so many columns at most.
func (l line) split(columns int) (head, tail line) {
	for i, s := range l {
		for at, r := range s.text {
			if columns -= cells(r); columns < 0 {
				return l[:i].and(line{{s.look, s.text[:at]}}), line{{s.look, s.text[at:]}}.and(l[i+1:])
			}
		}
	}
	return l, nil
}

// fit shortens or fills the line to exactly so many columns.
func (l line) fit(columns int) line {
	if columns <= 0 {
		return nil
	}
	if l.width() > columns {
		head, _ := l.split(columns - 1)
		l = head.and(soft.say("…"))
	}
	return l.and(blanks(columns - l.width()))
}

func blanks(n int) line { return line{{plain, strings.Repeat(" ", max(n, 0))}} }

// wrap breaks lines between words, and indents what is carried over.
func wrap(columns int, lines ...line) (out []line) {
	const indent = 2
	columns = max(columns, 4*indent)
	for _, l := range lines {
		for {
			head, tail := l.split(columns)
			if tail == nil {
				break
			}
			text := head.String()
			if words := plain.say(text[:strings.LastIndexByte(text, ' ')+1]).width(); words > columns/2 {
				head, tail = l.split(words)
			}
			out, l = append(out, head), blanks(indent).and(tail)
		}
		out = append(out, l)
	}
	return out
}

// align makes a table of so many columns at most, by narrowing the widest column first.
func align(columns int, rows [][]line) []line {
	const gap = 2
	var widths []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = min(columns, max(widths[i], cell.width()))
		}
	}
	for {
		total, widest := -gap, 0
		for i, w := range widths {
			if total += w + gap; w > widths[widest] {
				widest = i
			}
		}
		if total <= columns || widths[widest] <= 1 {
			break
		}
		widths[widest]--
	}
	out := make([]line, len(rows))
	for n, row := range rows {
		for i, cell := range row {
			out[n] = append(append(out[n], blanks(min(i, 1)*gap)...), cell.fit(widths[i])...)
		}
	}
	return out
}

// lasting words a duration as 'ha ready' does, and a long one in days.
func lasting(d time.Duration) string {
	if days := d / (24 * time.Hour); days > 1 {
		return fmt.Sprintf("%d days", days)
	}
	return readiness.Length(max(d, 0))
}

// moment words a time, with its day unless that is today.
func moment(t, now time.Time) string {
	if t = t.Local(); t.Format(time.DateOnly) != now.Local().Format(time.DateOnly) {
		return t.Format(time.Stamp)
	}
	return t.Format(time.TimeOnly)
}

func listed(names []string) string { return strings.Join(names, ", ") }
