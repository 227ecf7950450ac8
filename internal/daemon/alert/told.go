package alert

import (
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"

	"linuxha/internal/cluster"
)

// Notes is this node's own storage of the alerts that it has sent without quorum. They cannot be
// committed, and the daemon that sent one may not be the one that sees quorum return.
type Notes interface {
	Load() (map[string]*cluster.Notice, error)
	Save(map[string]*cluster.Notice) error
}

// told has those alerts until they have ended. The first word of each key is the destination.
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

func belongsTo(key, destination string) bool {
	return key == destination || strings.HasPrefix(key, destination+" ")
}

// of returns the alerts of a destination, oldest first.
func (t *told) of(destination string) (notices []*cluster.Notice) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(t.open)) {
		if belongsTo(key, destination) {
			notices = append(notices, t.open[key])
		}
	}
	slices.SortStableFunc(notices, func(a, b *cluster.Notice) int { return a.Time.Compare(b.Time) })
	return notices
}

// about returns the alert of a destination that has the same subject as n, or nil.
func (t *told) about(destination string, n *cluster.Notice) *cluster.Notice {
	notices := t.of(destination)
	if i := slices.IndexFunc(notices, n.Same); i >= 0 {
		return notices[i]
	}
	return nil
}

// record notes that n was sent. One that is no longer this node's own view ends its subject.
func (t *told) record(destination string, n *cluster.Notice) {
	if n.Kind == cluster.NoticeResolved || n.SeenFrom == "" {
		t.forget(destination, n)
		return
	}
	t.replace(destination, n, n)
}

func (t *told) forget(destination string, n *cluster.Notice) { t.replace(destination, n, nil) }

func (t *told) replace(destination string, former, next *cluster.Notice) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.open, func(key string, n *cluster.Notice) bool { return belongsTo(key, destination) && n.Same(former) })
	if next != nil {
		t.open[destination+" "+next.Code+" "+next.Object] = next
	}
	if err := t.notes.Save(t.open); err != nil {
		t.log.Warn("the state of the no-quorum alert will not outlast this daemon", "error", err)
	}
}
