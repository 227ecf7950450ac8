package alert

import (
	"log/slog"
	"sync"

	"linuxha/internal/cluster"
)

// Notes is this node's own storage of the open no-quorum alerts, by destination. They cannot be
// committed, and the daemon that sent one may not be the one that sees quorum return.
type Notes interface {
	Load() (map[string]*cluster.Notice, error)
	Save(map[string]*cluster.Notice) error
}

// told is the loss of quorum, and any outage during it, that each destination has been told of.
type told struct {
	notes Notes
	log   *slog.Logger
	mu    sync.Mutex
	open  map[string]*cluster.Notice
}

func (d *Dispatcher) recall() *told {
	open, err := d.Notes.Load()
	if err != nil {
		d.Log.Warn("an earlier no-quorum alert may stay unresolved", "error", err)
	}
	if open == nil {
		open = map[string]*cluster.Notice{}
	}
	return &told{notes: d.Notes, log: d.Log, open: open}
}

func (t *told) of(destination string) *cluster.Notice {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.open[destination]
}

// set records an alert, or with nil its end.
func (t *told) set(destination string, n *cluster.Notice) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open[destination] = n; n == nil {
		delete(t.open, destination)
	}
	if err := t.notes.Save(t.open); err != nil {
		t.log.Warn("the state of the no-quorum alert will not outlast this daemon", "error", err)
	}
}
