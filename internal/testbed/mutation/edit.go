package mutation

import (
	"fmt"
	"go/scanner"
	"go/token"
	"slices"
	"strings"
)

// apply returns a function's body with the edit. It compares Go tokens, so that layout and
// comments do not matter, and a name does not match a part of a longer one.
func (e edit) apply(body string) (string, error) {
	old := tokens(e.old)
	if len(old) == 0 {
		return e.new + body, nil
	}
	all := tokens(body)
	var matches []int
	for i := range len(all) - len(old) + 1 {
		if slices.EqualFunc(all[i:i+len(old)], old, func(a, b lexeme) bool { return a.text == b.text }) {
			matches = append(matches, i)
		}
	}
	if len(matches) != 1 {
		return "", fmt.Errorf("%s must contain this once, but does %d times: %s", e.function, len(matches), strings.Join(strings.Fields(e.old), " "))
	}
	first, last := all[matches[0]], all[matches[0]+len(old)-1]
	return body[:first.offset] + strings.TrimSpace(e.new) + body[last.offset+len(last.text):], nil
}

type lexeme struct {
	text   string
	offset int
}

// tokens leaves out comments, and the semicolons that Go inserts at line ends.
func tokens(source string) (all []lexeme) {
	file := token.NewFileSet().AddFile("", -1, len(source))
	var s scanner.Scanner
	s.Init(file, []byte(source), nil, 0) // An illegal token matches nothing.
	for {
		position, kind, text := s.Scan()
		switch {
		case kind == token.EOF:
			return all
		case text == "":
			all = append(all, lexeme{kind.String(), file.Offset(position)})
		case text != "\n":
			all = append(all, lexeme{text, file.Offset(position)})
		}
	}
}
