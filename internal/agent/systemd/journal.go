package systemd

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/logtail"
	"linuxha/internal/agent/said"
	"linuxha/internal/host/spawn"
)

// maxJournalLine bounds the length of a line, in bytes.
const maxJournalLine = 1000

// Journal returns the last lines that a unit, or systemd about it, has logged within a period.
// A zero time is no limit. The lines contain nothing that a terminal obeys.
func Journal(ctx context.Context, name string, since, until time.Time, lines int) ([]string, error) {
	flushJournal(ctx)
	// Without --reverse, --lines does not count from the end of the period.
	args := []string{"--reverse", fmt.Sprint("--lines=", lines)}
	for option, t := range map[string]time.Time{"since": since, "until": until} {
		if t.Unix() > 0 {
			args = append(args, timeOption(option, t))
		}
	}
	var out strings.Builder
	if err := journalctl(ctx, name, &out, args...); err != nil {
		return nil, err
	}
	return lastLines(out.String(), lines), nil
}

// ReadJournal reads the end of a unit's journal, or what was added to it.
func ReadJournal(ctx context.Context, name string, q logtail.Request) (logtail.Part, error) {
	p := logtail.Part{Source: "journal of " + Unit(name)}
	from := q.After // the option that selects the unread entries
	switch {
	case from != "" && !strings.HasPrefix(from, afterCursor) && !strings.HasPrefix(from, "--since=@"):
		return p, fmt.Errorf("%.40q is not a position in the %s", from, p.Source)
	case from == "" && q.Within > 0:
		from = timeOption("since", time.Now().Add(-q.Within))
	}
	args := []string{"--show-cursor", fmt.Sprint("--lines=", q.Lines+1)} // one more shows that there are more
	if p.Cursor = from; from != "" {
		args = append(args, from)
	} else {
		p.Cursor = timeOption("since", time.Now()) // for a journal without entries
		flushJournal(ctx)
	}
	out := spawn.Tail{Limit: 2 * logtail.MaxBytes} // with room for the cursor
	if err := journalctl(ctx, name, &out, args...); err != nil {
		return p, err
	}
	text := out.Bytes()
	last := bytes.LastIndexByte(bytes.TrimSuffix(text, []byte("\n")), '\n') + 1
	if cursor, ok := bytes.CutPrefix(text[last:], []byte("-- cursor: ")); ok {
		text, p.Cursor = text[:last], afterCursor+string(bytes.TrimSpace(cursor))
	}
	p.Fill(q, text, out.Cut())
	return p, nil
}

const afterCursor = "--after-cursor="

// flushJournal waits for journald, which may still be reading what a process printed just before
// it died. If it does not answer, the older lines are still worth having.
func flushJournal(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	_ = spawn.Command(ctx, "journalctl", "--sync").Run()
}

func timeOption(name string, t time.Time) string {
	return fmt.Sprintf("--%s=@%d.%06d", name, t.Unix(), t.Nanosecond()/1000)
}

// journalctl writes the entries of a unit that args select.
func journalctl(ctx context.Context, name string, out io.Writer, args ...string) error {
	var stderr bytes.Buffer
	c := spawn.Command(ctx, "journalctl", append(args, "--unit="+Unit(name), "--output=short-iso", "--no-hostname", "--all", "--quiet", "--no-pager")...)
	c.Stdout, c.Stderr = out, &stderr
	if err := c.Run(); err != nil {
		return fmt.Errorf("read the journal of %s: %s", Unit(name), said.Why(err.Error(), stderr.String()))
	}
	return nil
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
