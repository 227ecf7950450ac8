package api

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

const (
	jsonLines   = "application/x-ndjson"
	eventStream = "text/event-stream"

	// watchPause is the shortest time between two lines of a followed answer.
	watchPause = 50 * time.Millisecond
	// keepAlive is how often server-sent events carry a comment, so that proxies keep them open.
	keepAlive = 15 * time.Second
)

// feed is an answer of many values: lines of JSON, or server-sent events for who accepts those.
type feed struct {
	w   http.ResponseWriter
	sse bool
}

func wantsEventStream(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), eventStream)
}

func wantsToFollow(r *http.Request) bool { return isOn(r, "follow") }

// isOn reads a query parameter that is a switch.
func isOn(r *http.Request, name string) bool {
	value := r.FormValue(name)
	return value != "" && value != "0" && value != "false"
}

func newFeed(w http.ResponseWriter, r *http.Request) feed {
	f := feed{w, wantsEventStream(r)}
	w.Header().Set("Content-Type", jsonLines)
	w.Header().Set("X-Accel-Buffering", "no") // or nginx holds values back until its buffer is full
	if f.sse {
		w.Header().Set("Content-Type", eventStream)
	}
	return f
}

// send writes one value, which is encoded already.
func (f feed) send(id uint64, data []byte) (err error) {
	if f.sse {
		_, err = fmt.Fprintf(f.w, "id: %d\ndata: %s\n\n", id, data)
	} else {
		_, err = fmt.Fprintf(f.w, "%s\n", data)
	}
	return err
}

// follow calls write now and after each change, until the client goes.
func (s *server) follow(f feed, r *http.Request, write func() error) {
	var idle <-chan time.Time
	if f.sse {
		idle = time.Tick(keepAlive)
	}
	changed := s.Changed()
	for err := write(); err == nil && http.NewResponseController(f.w).Flush() == nil; {
		select {
		case <-idle:
			_, err = fmt.Fprint(f.w, ":\n\n")
			continue
		case <-changed:
		case <-r.Context().Done():
			return
		}
		select {
		case <-time.After(watchPause):
			if err = passOf(r).Resume(r.Context()); err == nil { // Flush has given up the slot
				changed = s.Changed()
				err = write()
			}
		case <-r.Context().Done():
			return
		}
	}
}

// status answers once, or with ?watch=1 whenever something changed.
func (s *server) status(w http.ResponseWriter, r *http.Request) {
	if !isOn(r, "watch") && !wantsEventStream(r) {
		answer(w, http.StatusOK, s.view())
		return
	}
	f := newFeed(w, r)
	s.follow(f, r, func() error {
		shared := s.watched()
		encode := shared.whole
		if _, is := w.(discreet); is {
			encode = shared.shown
		}
		data, err := encode()
		if err != nil {
			return err
		}
		return f.send(shared.status().Index, data)
	})
}

// events answers with the events from a number on. Numbers are part of the replicated state,
// so a client can resume at any node, and after any restart.
func (s *server) events(w http.ResponseWriter, r *http.Request) {
	after := cmp.Or(r.Header.Get("Last-Event-ID"), r.FormValue("after"))
	text := cmp.Or(after, r.FormValue("from"), "0")
	next, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		refuse(w, event.Refuse(cluster.RefusedInvalid, "%.40q is not the number of an event", text))
		return
	}
	if after != "" {
		next++
	}
	f := newFeed(w, r)
	write := func() error {
		state, _ := s.State()
		for _, e := range eventsFrom(state.Events, next) {
			data, err := encodeFor(w, e)
			if err == nil {
				err = f.send(e.Number, data)
			}
			if err != nil {
				return err
			}
			next = e.Number + 1
		}
		return nil
	}
	if wantsToFollow(r) || f.sse {
		s.follow(f, r, write)
		return
	}
	_ = write() // the client has gone: nobody to tell
}

// eventsFrom returns those numbered from next on; with 0, all that are kept.
func eventsFrom(kept []cluster.Event, next uint64) []cluster.Event {
	if len(kept) == 0 || next == 0 {
		return kept
	}
	oldest := kept[0]
	if next >= oldest.Number {
		return kept[min(next-oldest.Number, uint64(len(kept))):]
	}
	gap := cluster.Event{Number: oldest.Number - 1, Time: oldest.Time, Kind: client.Gap, Severity: "warning",
		Text: fmt.Sprintf("events %d to %d are no longer stored", next, oldest.Number-1)}
	return append([]cluster.Event{gap}, kept...)
}
