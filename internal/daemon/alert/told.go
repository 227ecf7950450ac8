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
	t := &told{notes: d.Notes, log: d.Log, open: map[string]*cluster.Notice{}}
	for key, n := range open { // version 0.7 has written shorter keys
		destination, _, _ := strings.Cut(key, " ")
		t.open[keyOf(destination, subjectOf(n))] = n
	}
	return t
}

func keyOf(destination string, about subject) string {
	return destination + " " + about.code + " " + about.object
}

// hasAny reports whether a configured destination has such an alert.
func (t *told) hasAny(s *cluster.State) bool {
	return slices.ContainsFunc(s.Config.Destinations(), func(d cluster.Destination) bool { return t.of(d.ID) != nil })
}

// of returns the alerts of a destination, oldest first.
func (t *told) of(destination string) (notices []*cluster.Notice) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(t.open)) {
		if strings.HasPrefix(key, destination+" ") {
			notices = append(notices, t.open[key])
		}
	}
	slices.SortStableFunc(notices, func(a, b *cluster.Notice) int { return a.Time.Compare(b.Time) })
	return notices
}

// about returns the alert of a destination on a subject, or nil.
func (t *told) about(destination string, about subject) *cluster.Notice {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.open[keyOf(destination, about)]
}

// record notes that n was sent. One that is no longer this node's own view ends its subject.
func (t *told) record(destination string, n *cluster.Notice) {
	if n.Kind == cluster.NoticeResolved || n.SeenFrom == "" {
		t.forget(destination, n)
		return
	}
	t.set(keyOf(destination, subjectOf(n)), n)
}

func (t *told) forget(destination string, n *cluster.Notice) {
	t.set(keyOf(destination, subjectOf(n)), nil)
}

func (t *told) set(key string, n *cluster.Notice) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open[key] = n; n == nil {
		delete(t.open, key)
	}
	if err := t.notes.Save(t.open); err != nil {
		t.log.Warn("the state of the no-quorum alert will not outlast this daemon", "error", err)
	}
}
