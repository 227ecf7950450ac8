package sim

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/core/event"
)

// register is the store of a world's tie-breaker. As with an ETag, the version of its record is
// the content, so a restored record has its old version again.
type register struct {
	data    []byte
	writes  []tiebreaker.Memory // that have taken effect, in order
	pending int                 // swaps that have yet to
	taken   map[string]bool     // the boots that have listed only their own host

	troubles []*storeTrouble
}

// storeTrouble changes what becomes of some requests.
type storeTrouble func(h *Host, q *tiebreaker.Request, f *fate)

// fate is when a request takes effect, and how much later its answer arrives. An answer after
// the store's timeout is lost.
type fate struct {
	lands, returns time.Duration
	refused        bool // it fails at once
}

// forever is longer than any run.
const forever = 1000 * time.Hour

// troubleStore adds a trouble, and returns what ends it.
func (w *World) troubleStore(t storeTrouble) (end func()) {
	r := &w.store
	r.troubles = append(r.troubles, &t)
	return func() { r.troubles = slices.DeleteFunc(r.troubles, func(o *storeTrouble) bool { return o == &t }) }
}

// unreachable makes the requests of some hosts hang; without any, those of all.
func unreachable(hosts ...*Host) storeTrouble {
	return func(h *Host, _ *tiebreaker.Request, f *fate) {
		if len(hosts) == 0 || slices.Contains(hosts, h) {
			f.lands = forever
		}
	}
}

// askStore carries out a request. Once sent, it does not depend on its daemon or its host.
func (h *Host) askStore(q *tiebreaker.Request) {
	w, r := h.w, &h.w.store
	f := fate{lands: w.between(time.Millisecond, 5*time.Millisecond), returns: w.between(time.Millisecond, 5*time.Millisecond)}
	for _, t := range slices.Clone(r.troubles) {
		(*t)(h, q, &f)
	}
	timeout := q.Limit()
	a, boot, id := tiebreaker.Answer{ID: q.ID}, h.bootID(), h.disk.stored.Identity.RaftID
	fail := func(after time.Duration, why string) {
		h.inLife(after, func() { h.daemonStep(event.TiebreakerAnswered{ID: q.ID, Error: why}) })
	}
	switch {
	case f.refused:
		fail(time.Millisecond, "connection refused")
		return
	case f.lands+f.returns >= timeout:
		w.count("store request timed out")
		fail(timeout, "timed out")
	default:
		h.inLife(f.lands+f.returns, func() { h.daemonStep(event.TiebreakerAnswered(a)) })
	}
	switch {
	case f.lands >= forever:
	case q.Action == tiebreaker.Read:
		w.after(f.lands, func() { a.Data, a.Version = r.data, string(r.data) })
	case q.Action == tiebreaker.Swap:
		r.pending++
		w.after(f.lands, func() {
			r.pending--
			if a.Conflict = q.Version != string(r.data); a.Conflict {
				w.count("store swap conflicted")
				return
			}
			if f.lands >= timeout {
				w.count("store swap landed late")
			}
			written := recordOf(q.Data)
			r.data, r.writes = q.Data, append(r.writes, tiebreaker.Memory{ID: written.ID, Count: written.Count})
			r.taken[boot] = r.taken[boot] || slices.Equal(written.Listed, []uint64{id})
			w.note("%s: the store has record %.8s, write %d, for %v", h.name, written.ID, written.Count, w.listed())
		})
	}
}

// recordOf decodes what a node has written; the zero Record stands for none.
func recordOf(data []byte) *tiebreaker.Record {
	if data == nil {
		return &tiebreaker.Record{}
	}
	r, err := tiebreaker.Decode(data)
	if err != nil || len(data) > tiebreaker.MaxRecord {
		panic(fmt.Sprintf("a record of %d bytes: %v", len(data), err))
	}
	return r
}

// listed returns the hosts that the record lists.
func (w *World) listed() (names []string) {
	for _, id := range recordOf(w.store.data).Listed {
		names = append(names, w.owners[id].name)
	}
	return names
}

// mayRestore tells whether putting a backup back stays within the limits of SAFETY.md#tie-breaker: every
// host that it lists has synced a later write, and no write is under way.
func (w *World) mayRestore(backup []byte) bool {
	r, old := &w.store, recordOf(backup)
	at := slices.Index(r.writes, tiebreaker.Memory{ID: old.ID, Count: old.Count})
	unaware := func(id uint64) bool {
		stored := &w.owners[id].disk.stored.Identity
		return stored.RaftID == id && slices.Index(r.writes, stored.Tiebreaker) <= at
	}
	return r.pending == 0 && !slices.ContainsFunc(old.Listed, unaware)
}

// shared returns why not both hosts could continue alone, or "".
func (w *World) shared() string {
	if !w.shape.Tiebreaker || len(w.hosts) != 2 {
		return ""
	}
	r := recordOf(w.store.data)
	for _, h := range w.hosts {
		switch {
		case h.daemon == nil || h.daemon.state == nil || r.ID == "" || h.daemon.state.TiebreakerID() != r.ID:
			return "the tie-breaker is not active on " + h.name
		case !slices.Contains(r.Listed, h.disk.stored.Identity.RaftID):
			return "the record does not list " + h.name
		}
	}
	return ""
}

// awaitShared lets the tie-breaker recover, which it does only after it has worked for a while.
func (w *World) awaitShared() bool {
	ok := w.until(tiebreaker.RecoverAfter+30*time.Second, 100*time.Millisecond, func() bool {
		if l := w.leader(); l != nil && w.healed && w.shape.Tiebreaker && l.daemon.state != nil && l.daemon.state.Config.Tiebreaker == nil {
			w.ask(l, apply(w.shape.config())) // its removal was committed late, and people undo it
		}
		return w.shared() == ""
	})
	if !ok && len(w.truth.Breaches) == 0 {
		w.truth.Stuck(w.now, "%s", w.shared())
	}
	return ok
}
