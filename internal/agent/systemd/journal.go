package systemd

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/said"
	"linuxha/internal/protect"
)

// maxJournalLine bounds the length of a line, in bytes.
const maxJournalLine = 1000

// Journal returns the last lines that a unit, or systemd about it, has logged within a period.
// A zero time is no limit. The lines contain nothing that a terminal obeys.
func Journal(ctx context.Context, name string, since, until time.Time, lines int) ([]string, error) {
	// journald may still be reading what a process printed just before it died. If it does not
	// answer, the older lines are still worth having.
	flush, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	_ = protect.Command(flush, "journalctl", "--sync").Run()

	// Without --reverse, --lines does not count from the end of the period.
	args := []string{"--unit=" + Unit(name), "--reverse", fmt.Sprint("--lines=", lines), "--output=short-iso", "--no-hostname", "--all", "--quiet", "--no-pager"}
	for option, t := range map[string]time.Time{"since": since, "until": until} {
		if t.Unix() > 0 {
			args = append(args, fmt.Sprintf("--%s=@%d.%06d", option, t.Unix(), t.Nanosecond()/1000))
		}
	}
	var stderr bytes.Buffer
	c := protect.Command(ctx, "journalctl", args...)
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("read the journal of %s: %s", Unit(name), said.Why(err.Error(), stderr.String()))
	}
	return lastLines(string(out), lines), nil
}

// lastLines puts the reversed output of journalctl in order, and bounds it. The further lines of
// an entry are indented.
func lastLines(reversed string, n int) []string {
	var entries []string
	for line := range strings.Lines(reversed) {
		if strings.HasPrefix(line, " ") && entries != nil {
			entries[len(entries)-1] += line
		} else {
			entries = append(entries, line)
		}
	}
	slices.Reverse(entries)
	text := said.Plain(strings.ToValidUTF8(strings.Join(entries, ""), "\uFFFD"))
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
	lines = lines[max(0, len(lines)-n):]
	for i, line := range lines {
		if len(line) > maxJournalLine {
			// At a blank, because half of a secret could not be recognised and hidden.
			lines[i] = line[:strings.LastIndexByte(line[:maxJournalLine], ' ')+1] + "…"
		}
	}
	return lines
}
