package compose

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/logtail"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// savedLines of each container outlast its removal by a stop.
const savedLines = 200

// logLine is one that a container has printed.
type logLine struct {
	at   time.Time
	text string
}

// ReadLog merges the output of a project's containers. Where there are none, it reads what the last stop has saved.
func (a *Agent) ReadLog(op event.Operation, q logtail.Request) (part logtail.Part, err error) {
	spec, err := parse(op.Params)
	if err != nil {
		return part, err
	}
	var since time.Time
	if q.After != "" {
		if since, err = time.Parse(time.RFC3339Nano, q.After); err != nil {
			return part, fmt.Errorf("%.40q is not a position in the output of %s", q.After, spec.Project)
		}
	} else if q.Within > 0 {
		since = time.Now().Add(-q.Within)
	}
	ctx, cancel := context.WithTimeout(a.life, 2*enginePatience)
	defer cancel()
	containers, err := a.engine.containers(ctx, spec.Project)
	if err != nil {
		return part, err
	}
	p := a.project(op.Resource)
	_, _ = a.read(ctx, p, spec, anyReading)                 // This learns the secrets, even of an invalid project.
	lines := a.output(ctx, p, containers, since, q.Lines+1) // One more shows that there are more.
	if len(containers) == 0 {
		saved, err := os.ReadFile(a.savedLog(op.Resource))
		lines, part.Missing = parseLines(saved, since), err != nil
	}
	var text bytes.Buffer
	for _, line := range lines {
		fmt.Fprintln(&text, line.at.Local().Format("2006-01-02T15:04:05-0700"), line.text)
		since = line.at
	}
	part.Source, part.Cursor = "the containers of the Compose project "+spec.Project, since.Format(time.RFC3339Nano)
	part.Fill(q, text.Bytes(), false)
	return part, nil
}

func (a *Agent) savedLog(id string) string { return a.holdings.Path(id, ".log") }

// saveLog keeps the last output of containers that are about to be removed, because it may show why they failed.
func (a *Agent) saveLog(ctx context.Context, p *project, containers []container) {
	if len(containers) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	text := spawn.Tail{Limit: logtail.MaxBytes}
	for _, line := range a.output(ctx, p, containers, time.Time{}, savedLines) {
		fmt.Fprintln(&text, line.at.Format(time.RFC3339Nano), line.text)
	}
	_ = os.WriteFile(a.savedLog(p.id), text.Bytes(), 0o600) // A stop must not fail for its log.
}

// output returns the last lines that each container has printed after a time, in the order of their times.
func (a *Agent) output(ctx context.Context, p *project, containers []container, since time.Time, count int) (lines []logLine) {
	for _, c := range containers {
		text, err := a.engine.rawOutput(ctx, c, since, count)
		if err != nil && since.IsZero() && !isNotFound(err) { // as for a logging driver that cannot be read
			lines = append(lines, logLine{c.Created, c.Name + " | its output cannot be read: " + err.Error()})
		}
		hider := p.outputHider(c)
		for _, line := range parseLines(text, since) {
			lines = append(lines, logLine{line.at, c.Name + " | " + hider.Replace(line.text)})
		}
	}
	slices.SortStableFunc(lines, func(a, b logLine) int { return a.at.Compare(b.at) })
	return lines
}

func (e engine) rawOutput(ctx context.Context, c container, since time.Time, count int) ([]byte, error) {
	path := fmt.Sprintf("/containers/%s/logs?stdout=1&stderr=1&timestamps=1&tail=%d", c.ID, count)
	if !since.IsZero() {
		path += fmt.Sprintf("&since=%d.%09d", since.Unix(), since.Nanosecond())
	}
	body, err := e.open(ctx, http.MethodGet, path, nil)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	text, stream := spawn.Tail{Limit: logtail.MaxBytes}, bufio.NewReader(body)
	if c.Config.Tty {
		_, err = io.Copy(&text, stream)
		return text.Bytes(), err
	}
	// Without a terminal, each piece has a header with its stream and its length.
	var header struct{ Stream, Length uint32 }
	for err == nil && binary.Read(stream, binary.BigEndian, &header) == nil {
		_, err = io.CopyN(&text, stream, int64(header.Length))
	}
	return text.Bytes(), err
}

// parseLines reads lines that begin with their time, and returns those after since.
func parseLines(text []byte, since time.Time) (lines []logLine) {
	for line := range strings.Lines(string(text)) {
		stamp, rest, _ := strings.Cut(strings.TrimRight(line, "\r\n"), " ")
		if at, err := time.Parse(time.RFC3339Nano, stamp); err == nil && at.After(since) {
			lines = append(lines, logLine{at, rest})
		}
	}
	return lines
}
