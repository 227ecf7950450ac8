package api

import (
	"encoding/json"
	"net/http"
	"time"

	"linuxha/internal/cluster"
)

// newsTime is how long a question for news waits for some. Its answer is also the sign that
// the node lives. Unlike a stream, such answers cannot queue up on a slow line and arrive stale.
const newsTime = 2 * time.Second

// Seen is what a client knows already.
type Seen struct {
	Status string `json:"status,omitempty"` // a digest
	Event  uint64 `json:"event,omitempty"`  // the number of the last one
}

// News is what it does not know yet.
type News struct {
	Time time.Time `json:"time"`
	Seen Seen      `json:"seen"` // for the next question
	// The rest is left out while the status is the same.
	Status  *Status         `json:"status,omitempty"`
	Events  []cluster.Event `json:"events,omitempty"`
	Caller  *Caller         `json:"caller,omitempty"`
	Origins []Origin        `json:"origins,omitempty"`
}

func (s *server) news(w http.ResponseWriter, r *http.Request) {
	var seen Seen
	if !decode(w, r, &seen) {
		return
	}
	for silence := time.After(newsTime); ; {
		changed := s.Changed()
		status := s.view()
		if digest := digestOf(status); digest != seen.Status {
			state, _ := s.State()
			next := seen.Event + 1
			if seen.Event == 0 {
				next = 0
			}
			answer(w, http.StatusOK, News{status.Time, Seen{digest, max(state.NextEvent, 1) - 1}, status, eventsFrom(state.Events, next), new(callerOf(r)), s.origins(r)})
			return
		}
		select {
		case <-changed:
			time.Sleep(watchPause)
		case <-silence:
			answer(w, http.StatusOK, News{Time: time.Now().UTC(), Seen: seen})
			return
		case <-r.Context().Done():
			return
		}
	}
}

// digestOf a status leaves out what changes with time alone.
func digestOf(v *Status) string {
	steady := *v
	steady.Time, steady.AsOf = time.Time{}, time.Time{}
	steady.Nodes = copyOf(v.Nodes, func(part any) {
		if l, is := part.(*Link); is {
			l.Age, l.Loss = 0, 0
		}
	})
	data, _ := json.Marshal(steady) // it holds nothing that JSON cannot say
	return hashOf(data)[:16]
}
