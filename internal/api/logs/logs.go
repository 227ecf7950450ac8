// Package logs reads the logs of a resource from the nodes that have them, and follows them when
// the resource moves.
package logs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

const (
	// maxLogs bounds the logs of one request.
	maxLogs = 32
	// readAhead is how many logs of a request are read, and held in memory, at once.
	readAhead = 4
	// answerTime bounds the wait for a node.
	answerTime = 15 * time.Second
	// lossCheck is how often a wait for a node checks whether the cluster has lost it.
	lossCheck = 100 * time.Millisecond
)

// Source is the local daemon.
type Source interface {
	State() (*cluster.State, *event.Local)
	AskHost(ctx context.Context, node string, q client.HostQuestion) (*client.HostView, error)
}

// Reader reads the logs of one request. It is for one goroutine.
type Reader struct {
	source  Source
	request client.LogRequest
	began   time.Time // of the first Read
	event   uint64    // the last one that a Read has seen
	logs    map[place]*log
	current []place // where the last Read looked
}

// log is what a Reader remembers of a place.
type log struct {
	cursor    string
	late      bool // it was added after the first Read, so its older lines are not wanted
	announced bool // the entry that names its source was sent
	running   bool // the resource ran there
	failing   bool // the last read failed, and that was reported
}

// NewReader checks a request.
func NewReader(source Source, r client.LogRequest) (*Reader, *client.Refusal) {
	s, _ := source.State()
	switch {
	case r.Lines < 0 || r.Lines > client.MaxLogLines:
		return nil, event.Refuse(cluster.RefusedInvalid, "the number of lines must be from 0 to %d, not %d", client.MaxLogLines, r.Lines)
	case r.Node != "" && s.Member(r.Node) == nil:
		return nil, event.Refuse(cluster.RefusedNotFound, "there is no node %.60q", r.Node)
	}
	reader := &Reader{source: source, request: r, logs: map[place]*log{}}
	if _, _, no := reader.wanted(s); no != nil {
		return nil, no
	}
	return reader, nil
}

// wanted returns the logs to show now, and the primitives that have none yet.
func (r *Reader) wanted(s *cluster.State) (places []place, never []string, no *client.Refusal) {
	primitives, no := primitivesOf(s, r.request.Resource)
	for _, p := range primitives {
		at := p.places(s, r.request.Node)
		if places = append(places, at...); at == nil {
			never = append(never, p.id)
		}
	}
	if len(places) > maxLogs {
		no = event.Refuse(cluster.RefusedInvalid, "%s has %d logs, and at most %d are read at once; name one node or one member", r.request.Resource, len(places), maxLogs)
	}
	return places, never, no
}

// Read passes the last lines of each log to take, and on later calls the new ones. It returns
// take's error, or a refusal if the request has become invalid.
func (r *Reader) Read(ctx context.Context, take func([]client.LogEntry) error) error {
	s, _ := r.source.State()
	wanted, never, no := r.wanted(s)
	if no != nil {
		return no
	}
	first, places := r.began.IsZero(), wanted
	if first {
		r.began = time.Now()
		for _, id := range never {
			if err := take([]client.LogEntry{{Kind: client.LogNotice, Resource: id, Text: id + " has no log: no start of it is on record"}}); err != nil {
				return err
			}
		}
	} else {
		places = r.withFormer(s, wanted)
	}
	if r.current = wanted; len(s.Events) > 0 {
		r.event = s.Events[len(s.Events)-1].Number
	}

	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	var answers []chan []client.LogEntry
	for i := range places {
		for _, at := range places[len(answers):min(i+readAhead, len(places))] {
			if r.logs[at] == nil {
				r.logs[at] = &log{late: !first}
			}
			l, answer := r.logs[at], make(chan []client.LogEntry, 1)
			answers = append(answers, answer)
			asking.Go(func() { answer <- r.read(ctx, at, l, runs(s, at)) })
		}
		entries := <-answers[i]
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := take(entries); err != nil {
			return err
		}
	}
	return nil
}

// withFormer puts the logs that need a last read before the wanted ones: where the resource
// was at the previous Read, and where it has come and gone since.
func (r *Reader) withFormer(s *cluster.State, wanted []place) (places []place) {
	former := slices.Clone(r.current)
	primitives, _ := primitivesOf(s, r.request.Resource)
	for _, p := range primitives {
		former = append(former, p.starts(s, r.request.Node, r.event)...)
	}
	for _, at := range former {
		if !slices.Contains(wanted, at) && !slices.Contains(places, at) {
			places = append(places, at)
		}
	}
	return append(places, wanted...)
}

// read returns the unread lines of a log, with the changes since its last read.
func (r *Reader) read(ctx context.Context, at place, l *log, running bool) (entries []client.LogEntry) {
	add := func(kind client.LogKind, text string) {
		entries = append(entries, client.LogEntry{Kind: kind, Resource: at.name, Node: at.node, Text: text})
	}
	note := func(format string, args ...any) {
		add(client.LogNotice, fmt.Sprintf(format, append([]any{at.name, at.node}, args...)...))
	}
	q := client.LogQuestion{Resource: at.name, Lines: r.request.Lines, After: l.cursor, Follow: r.request.Follow && running}
	if l.cursor != "" || l.late {
		q.Lines, q.Within = client.MaxLogLines, time.Since(r.began)
	}
	part, err := r.ask(ctx, at.node, q)
	if err != nil {
		if !l.failing {
			add(client.LogError, fmt.Sprintf("cannot read the log of %s on %s: %v", at.name, at.node, err))
		}
		l.failing, l.announced, l.running = true, false, false
		return entries
	}
	switch {
	case l.announced && (l.running || !running):
	case running && l.failing && l.cursor != "":
		note("the log of %s on %s continues (%s)", part.Source)
	case running && (l.announced || l.late || l.cursor != ""):
		note("%s now runs on %s (%s)", part.Source)
	case part.Missing:
		note("%s has no log on %s: it has not run there since the last boot, or %s was removed", part.Source)
	case running:
		note("log of %s on %s (%s)", part.Source)
	default:
		note("%s is not running on %s (%s)", part.Source)
	}
	if part.Skipped {
		note("lines of %s on %s were skipped: they were rotated away, or exceed the limit of one read")
	}
	for _, line := range part.Lines {
		add(client.LogLine, line)
	}
	if l.running && !running {
		note("%s has stopped on %s")
	}
	l.cursor, l.announced, l.running, l.failing = part.Cursor, true, running, false
	return entries
}

// ask waits for a node only as long as the cluster counts on it.
func (r *Reader) ask(ctx context.Context, node string, q client.LogQuestion) (*client.LogPart, error) {
	if err := r.down(node); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	go func() {
		for tick := time.Tick(lossCheck); ctx.Err() == nil; <-tick {
			if r.down(node) != nil {
				cancel()
			}
		}
	}()
	v, err := r.source.AskHost(ctx, node, client.HostQuestion{Log: &q})
	if no, refused := errors.AsType[*client.Refusal](err); refused {
		return nil, errors.New(strings.TrimPrefix(no.Text, node+": "))
	}
	switch down := r.down(node); {
	case err == nil && v.Log == nil:
		return nil, errors.New("an older version of ha runs there")
	case err == nil:
		return v.Log, nil
	case down != nil:
		return nil, down
	}
	return nil, errors.New("the node is not responding")
}

// down returns why a node cannot be asked.
func (r *Reader) down(node string) error {
	s, local := r.source.State()
	switch m := s.Member(node); {
	case m == nil:
		return errors.New("the node was removed")
	case node == local.Node:
	case !local.Quorate: // the state may be outdated
		for _, p := range local.Peers {
			if p.Node == node && !local.Unwatched(s, m) && !p.Reachable {
				return errors.New("the node is unreachable")
			}
		}
	case m.State == cluster.NodeLost:
		return errors.New("the node is lost")
	case m.Off():
		return errors.New("the node is offline")
	}
	return nil
}
