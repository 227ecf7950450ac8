package postgres

import (
	"slices"
	"strings"
)

func containsAny(text string, phrases ...string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(text, phrase) })
}

// lastError returns why a program that serves no sessions has failed.
func lastError(log string) (reason string) {
	reason = "see its log"
	for line := range strings.Lines(log) {
		for _, level := range []string{"FATAL:  ", "PANIC:  ", "postgres: "} {
			if _, text, ok := strings.Cut(line, level); ok && (level != "postgres: " || strings.HasPrefix(line, level)) {
				reason = strings.TrimSpace(text)
			}
		}
	}
	return reason
}

// lastLines returns the end of a program's output on one line.
func lastLines(output string) string {
	lines := strings.FieldsFunc(output, func(r rune) bool { return r == '\n' || r == '\r' })
	return strings.Join(lines[max(0, len(lines)-4):], "; ")
}
