package config

import (
	"fmt"
	"strings"

	"linuxha/internal/cluster"
)

// Masked is canonical text in which numbered marks stand for the secrets, so that people can
// edit it, move and rename its blocks, and never have a secret on their screen.
type Masked struct {
	Text    string
	secrets []string // the expressions that the marks stand for
}

func mark(i int) string { return fmt.Sprintf(`"%s %d"`, cluster.HiddenValue, i+1) }

// Mask prints a configuration with marks for the values that are others in shown.
func Mask(cfg, shown *cluster.Config) *Masked {
	m := &Masked{}
	text, hidden := Format(cfg), Format(shown)
	places, _ := placesOf(text) // what Format prints can be read
	others, _ := placesOf(hidden)
	open := map[[2]string]bool{}
	for _, p := range others {
		open[[2]string{p.path, string(p.value.SliceBytes(hidden))}] = true
	}
	var b strings.Builder
	done := 0
	for _, p := range places {
		if value := string(p.value.SliceBytes(text)); !p.block && !p.isMap && !open[[2]string{p.path, value}] {
			b.Write(text[done:p.value.Start.Byte])
			b.WriteString(mark(len(m.secrets)))
			m.secrets, done = append(m.secrets, value), p.value.End.Byte
		}
	}
	m.Text = b.String() + string(text[done:])
	return m
}

// Unmask puts the secrets back into what people have made of Text.
func (m *Masked) Unmask(edited string) string {
	var pairs []string
	for i, secret := range m.secrets {
		pairs = append(pairs, mark(i), secret)
	}
	return strings.NewReplacer(pairs...).Replace(edited)
}

// CheckMarks refuses a text that has a mark where a secret belongs: it was copied from a
// screen, or left by an editor, and would replace the real one.
func CheckMarks(s Source) error {
	before, _, found := strings.Cut(string(s.Text), `= "`+cluster.HiddenValue)
	if line := before[strings.LastIndexByte(before, '\n')+1:]; found && !strings.Contains(line, "#") {
		return &Error{File: s.Name, Line: strings.Count(before, "\n") + 1, Column: len(line) + 3,
			Summary: "this is the placeholder for a hidden secret, not the secret", Hint: `write the secret itself, or file("PATH")`}
	}
	return nil
}
