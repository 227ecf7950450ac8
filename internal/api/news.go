package api

import (
	"encoding/json"
	"net/http"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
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
		shared := s.watched()
		if state := shared.state; shared.digest() != seen.Status {
			next := seen.Event + 1
			if seen.Event == 0 {
				next = 0
			}
			answer(w, http.StatusOK, News{time.Now().UTC(), Seen{shared.digest(), max(state.NextEvent, 1) - 1}, shared.status(), eventsFrom(state.Events, next), new(callerOf(r)), s.origins(r)})
			return
		}
		passOf(r).Pause()
		select {
		case <-shared.changed:
			time.Sleep(watchPause)
			if passOf(r).Resume(r.Context()) != nil {
				return
			}
		case <-silence:
			answer(w, http.StatusOK, News{Time: time.Now().UTC(), Seen: seen})
			return
		case <-r.Context().Done():
			return
		}
	}
}

// digestOf stands for all that a status is derived from, so that a page of a cluster at rest costs
// next to nothing. It leaves out what changes with each heartbeat. Rules may depend on the minute.
func digestOf(state *cluster.State, local *event.Local, warnings []Warning, now time.Time) string {
	steady := copyOf(*local, func(part any) {
		if l, is := part.(*event.LinkView); is {
			l.Age, l.Loss = 0, 0
		}
	})
	steady.Apart, steady.Contact, steady.InFlight = 0, 0, nil
	data, _ := json.Marshal([]any{state.Lineage.ID, state.Index, steady, warnings, now.Truncate(time.Minute)}) // JSON can say all of that
	return hashOf(data)[:16]
}
