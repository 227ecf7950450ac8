package daemon

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// alivePause is how often a daemon leaves a sign of life on its disk. That is the time of a
// file, which needs no sync.
const alivePause = time.Minute

// markAlive lets the next boot find out when this one ended. When all hosts lose power nobody
// sees it happen, and the outage would seem to begin when they are back.
func (d *Daemon) markAlive(ctx context.Context) {
	online := func(s *cluster.State, l *event.Local) bool {
		m := s.Member(l.Node)
		return l.Quorate && s.FormatInUse() >= 5 && m != nil && m.State == cluster.NodeOnline && m.Incarnation == l.Incarnation
	}
	if !api.Await(ctx, d, online) {
		return
	}
	path := d.root.path("var/lib/ha/alive")
	d.tellOfDeath(ctx, path)
	for named := ""; ; {
		_, local := d.State()
		if cause := local.Incarnation.Cause(); cause != named || os.Chtimes(path, time.Time{}, time.Now()) != nil {
			if named = cause; os.WriteFile(path, []byte(cause), 0o600) != nil {
				named = "" // the store tells people of a disk that fails
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(alivePause):
		}
	}
}

// tellOfDeath corrects the chronicle if it has missed the former incarnation much later than that died.
func (d *Daemon) tellOfDeath(ctx context.Context, path string) {
	state, local := d.State()
	cause, _ := os.ReadFile(path)
	file, err := os.Stat(path)
	own := state.Chronicle.Node(local.Node)
	if err != nil || len(cause) == 0 || own == nil {
		return
	}
	dead := file.ModTime().Add(alivePause).UTC()
	if !slices.ContainsFunc(own.Spans, func(s cluster.Span) bool { return s.Cause == string(cause) && s.From.After(dead) }) {
		return
	}
	at := dead.Format(time.RFC3339)
	e := cluster.Event{Kind: "node", Cause: string(cause), Details: map[string]string{cluster.DeadBy: at}, Text: fmt.Sprintf("%s had gone down in the minute before %s", local.Node, at)}
	if err := d.announce(ctx, e); err != nil {
		d.log.Warn("the last outage is recorded as shorter than it was", "error", err)
	}
}
