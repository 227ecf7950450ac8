// Package said makes what programs print fit for people: the lines that count, without
// anything that a terminal obeys.
package said

import (
	"regexp"
	"strings"
	"sync"
	"unicode"

	"linuxha/internal/cluster"
)

const (
	maxLines = 3   // the last ones say what went wrong
	maxBytes = 400 // of them together: every node keeps them
)

// Why says in one line why something failed: what is known of it, and what the program
// said last.
func Why(known, output string) string {
	known, last := oneLine(known), oneLine(output)
	if known == "" || last == "" {
		return known + last
	}
	return known + ": " + last
}

// oneLine returns the last lines of text as one.
func oneLine(text string) string {
	var lines []string
	for line := range strings.Lines(Plain(text)) {
		if line = strings.Join(strings.Fields(line), " "); line != "" {
			lines = append(lines, line)
		}
	}
	last := strings.Join(lines[max(len(lines)-maxLines, 0):], "; ")
	if len(last) > maxBytes {
		last = "…" + strings.ToValidUTF8(last[len(last)-maxBytes:], "")
	}
	return last
}

// escapes are the sequences by which programs colour and clear a terminal, or name its window.
var escapes = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile("\x1b(?:\\][^\x07\x1b\n]*(?:\x07|\x1b\\\\)?|\\[[0-?]*[ -/]*[@-~]|[ -/]*[0-Z\\\\-~])")
})

// Plain leaves out of text what a terminal would obey. Lines stay lines.
func Plain(text string) string {
	if strings.Contains(text, "\x1b") {
		text = escapes().ReplaceAllLiteralString(text, "")
	}
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n' || r == '\t':
			return r
		case r == '\r':
			return '\n' // what comes after it would hide what was before
		case unicode.IsControl(r), unicode.Is(unicode.Bidi_Control, r):
			return -1
		}
		return r
	}, text)
}

// Secrets are the values that must never be shown: those from files, and those of
// parameters that are named like a password. resolved has the content of the files.
func Secrets(configured, resolved []cluster.NVPair) []string {
	var secrets []string
	for _, p := range resolved {
		file := ""
		for _, c := range configured {
			if c.Name == p.Name {
				file = c.File
			}
		}
		if file != "" || cluster.SecretName(p.Name) {
			secrets = append(secrets, p.Value)
		}
	}
	return secrets
}
