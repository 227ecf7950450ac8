package cli

import (
	"bytes"
	"io"
	"os"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"
)

// screen is where people read. What others have written, be it an agent, a file or another
// host, may hold characters that clear a terminal, name its window or hide a line. So of
// those that a terminal obeys only the sequences pass that this program uses itself.
type screen struct {
	file     io.Writer
	terminal bool
	cut      []byte // the beginning of a character or sequence whose end is still to be written
}

// newPage clears the terminal. It does not pass Write: see showPage.
const newPage = "\x1b[H\x1b[2J"

// sequences are those that pass.
var sequences = []string{"\x1b[0m", "\x1b[1m", "\x1b[2m", "\x1b[31m", "\x1b[32m", "\x1b[33m"}

func newScreen(f *os.File) *screen { return &screen{file: f, terminal: term.IsTerminal(int(f.Fd()))} }

// showPage replaces what the terminal shows.
func (s *screen) showPage(page []byte) error {
	_, err := s.file.Write(append([]byte(newPage), s.clean(page)...))
	return err
}

// oneLine makes the control characters in a text visible, so that it cannot pass for other lines.
func oneLine(text string) string {
	var b strings.Builder
	for _, r := range text {
		if unicode.IsControl(r) {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// Write writes what is text in p.
func (s *screen) Write(p []byte) (int, error) {
	text := p
	if len(s.cut) > 0 {
		text = append(s.cut, p...)
		s.cut = nil
	}
	if bytes.IndexFunc(text, s.obeys) >= 0 || s.terminal && !utf8.Valid(text) {
		text = s.clean(text)
	}
	if _, err := s.file.Write(text); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (s *screen) clean(text []byte) []byte {
	var out []byte
	for len(text) > 0 {
		if text[0] == '\x1b' {
			n, whole := ours(text)
			if n > 0 && !whole {
				s.cut = bytes.Clone(text)
				break
			}
			out = append(out, text[:n]...)
			text = text[max(n, 1):]
			continue
		}
		r, n := utf8.DecodeRune(text)
		if r == utf8.RuneError && n == 1 && !utf8.FullRune(text) {
			s.cut = bytes.Clone(text)
			break
		}
		switch {
		case s.terminal && r == utf8.RuneError:
			out = utf8.AppendRune(out, r)
		case !s.obeys(r):
			out = append(out, text[:n]...)
		}
		text = text[n:]
	}
	return out
}

// ours returns the length of the sequence that text begins with, 0 if it is none of ours,
// and whether all of it is there.
func ours(text []byte) (n int, whole bool) {
	for _, q := range sequences {
		if bytes.HasPrefix(text, []byte(q)) {
			return len(q), true
		}
		if strings.HasPrefix(q, string(text)) {
			return len(text), false
		}
	}
	return 0, false
}

// obeys tells whether a terminal may do something else with r than to show it. Files get
// what such characters of other scripts' texts there are: they are part of the text.
func (s *screen) obeys(r rune) bool {
	switch {
	case r == '\n' || r == '\t':
		return false
	case r < ' ':
		return true
	}
	return s.terminal && (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r))
}
