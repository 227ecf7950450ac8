package top

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"unicode"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// The alternate screen, without a cursor and without wrapping, and the way back.
const (
	enterScreen = "\x1b[?1049h\x1b[?25l\x1b[?7l"
	leaveScreen = "\x1b[0m\x1b[?7h\x1b[?25h\x1b[?1049l"
)

// terminal draws lines. It never asks the terminal anything, and uses only sequences that all of today's know.
type terminal struct {
	in, out      *os.File
	colour, utf8 bool
	before       *term.State // nil while the screen is the shell's
	shown        []string
}

func newTerminal(in, out *os.File) *terminal {
	locale := strings.ToLower(cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), os.Getenv("LANG")))
	return &terminal{in: in, out: out, colour: os.Getenv("NO_COLOR") == "", utf8: strings.Contains(locale, "utf")}
}

// enter takes the terminal, or takes it again after a shell had it. In the background it does nothing.
func (t *terminal) enter() error {
	if t.background() {
		return nil
	}
	before, err := term.MakeRaw(int(t.in.Fd()))
	if err != nil {
		return fmt.Errorf("prepare the terminal: %w", err)
	}
	t.before, t.shown = cmp.Or(t.before, before), nil
	_, err = t.out.WriteString(enterScreen)
	return err
}

func (t *terminal) background() bool {
	group, err := unix.IoctlGetUint32(int(t.in.Fd()), unix.TIOCGPGRP)
	return err == nil && int(group) != unix.Getpgrp()
}

// leave gives the terminal back as it was. That fails only if it is gone.
func (t *terminal) leave() {
	if t.before != nil {
		_, _ = t.out.WriteString(leaveScreen)
		_ = term.Restore(int(t.in.Fd()), t.before)
		t.before = nil
	}
}

func (t *terminal) size() (columns, rows int) {
	columns, rows, _ = term.GetSize(int(t.out.Fd())) // A serial line does not know.
	return cmp.Or(columns, 80), cmp.Or(rows, 24)
}

// draw sends the lines that have changed.
func (t *terminal) draw(lines []line) error {
	if t.before == nil {
		if err := t.enter(); err != nil || t.before == nil {
			return err
		}
	}
	var b strings.Builder
	next := make([]string, len(lines))
	for i, l := range lines {
		if next[i] = t.encode(l); i >= len(t.shown) || next[i] != t.shown[i] {
			fmt.Fprintf(&b, "\x1b[%d;1H\x1b[2K%s", i+1, next[i])
		}
	}
	t.shown = next
	_, err := t.out.WriteString(b.String())
	return err
}

func (t *terminal) encode(l line) string {
	var b strings.Builder
	for _, s := range l {
		if !t.utf8 {
			s.text = ascii(s.text)
		}
		if !t.colour {
			s.look = s.look.colourless()
		}
		if s.look == plain {
			b.WriteString(s.text)
		} else {
			fmt.Fprintf(&b, "\x1b[%sm%s\x1b[0m", s.look, s.text)
		}
	}
	return strings.TrimRight(b.String(), " ")
}

func (k look) colourless() look {
	switch k {
	case good:
		return plain
	case warn, bad:
		return strong
	case alarm:
		return picked
	}
	return k
}

// ascii replaces the marks for a terminal without UTF-8, and keeps the width.
func ascii(text string) string {
	const pairs = "●*○o▲!■X→>…~─-│|█#↑^↓v"
	var b strings.Builder
	for _, r := range text {
		if r <= unicode.MaxASCII {
			b.WriteRune(r)
		} else if _, after, found := strings.Cut(pairs, string(r)); found {
			b.WriteByte(after[0])
		} else {
			b.WriteString(strings.Repeat("?", cells(r)))
		}
	}
	return b.String()
}
