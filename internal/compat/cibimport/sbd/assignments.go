package sbd

import (
	"fmt"
	"strings"

	"linuxha/internal/cluster/settings"
)

// assignment is one NAME=VALUE of a settings file.
type assignment struct {
	name, value string
	at          string // FILE:LINE
}

// parseAssignments reads the syntax that both a shell and systemd's EnvironmentFile are given.
// Of several assignments to a name it returns the last. Nothing is expanded.
func parseAssignments(file, text string) ([]assignment, error) {
	var all []assignment
	last := map[string]int{}
	text = strings.ReplaceAll(text, "\r\n", "\n")
	for number := 1; text != ""; {
		at := fmt.Sprintf("%s:%d", file, number)
		line, rest := cutLine(text)
		number += strings.Count(text[:len(text)-len(rest)], "\n")
		text = rest
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		left, value, found := strings.Cut(line, "=")
		names := strings.Fields(left)
		if len(names) == 2 && names[0] == "export" {
			names = names[1:]
		}
		if !found || len(names) != 1 || !isName(names[0]) {
			return nil, fmt.Errorf("%s: %.60q is not of the form NAME=VALUE; remove the line, or make it a comment", at, line)
		}
		words, err := settings.Words(value)
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", at, names[0], err)
		}
		last[names[0]] = len(all)
		all = append(all, assignment{names[0], strings.TrimSpace(strings.Join(words, " ")), at})
	}
	var effective []assignment
	for i, a := range all {
		if last[a.name] == i {
			effective = append(effective, a)
		}
	}
	return effective, nil
}

// cutLine returns the first line without its comment. Quotes and a backslash continue a line.
func cutLine(text string) (line, rest string) {
	var quote byte
	blank := true // nothing but spaces so far
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '\\' && quote != '\'':
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case c == '\n':
			return text[:i], text[i+1:]
		case blank && (c == '#' || c == ';'), c == '#' && isSpace(text[i-1]):
			_, rest, _ = strings.Cut(text[i:], "\n")
			return text[:i], rest
		}
		blank = blank && isSpace(c)
	}
	return text, ""
}

func isSpace(c byte) bool { return c == ' ' || c == '\t' }

func isName(name string) bool {
	return !strings.ContainsFunc(name, func(c rune) bool {
		return c != '_' && (c < '0' || c > '9') && (c < 'A' || c > 'Z') && (c < 'a' || c > 'z')
	})
}
