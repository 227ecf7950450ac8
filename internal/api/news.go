package api

import (
	"encoding/json"
	"net/http"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/redact"
)

// newsTime is how long a question for news waits for some. Its answer is also the sign that
// the node lives. Unlike a stream, such answers cannot queue up on a slow line and arrive stale.
const newsTime = 2 * time.Second

func (s *server) news(w http.ResponseWriter, r *http.Request) {
	var seen client.Seen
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
			answer(w, http.StatusOK, client.News{
				Time: time.Now().UTC(), Seen: client.Seen{Status: shared.digest(), Event: max(state.NextEvent, 1) - 1},
				Status: shared.status(), Events: eventsFrom(state.Events, next), Caller: new(callerOf(r).Caller), Origins: s.origins(r),
			})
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
			answer(w, http.StatusOK, client.News{Time: time.Now().UTC(), Seen: seen})
			return
		case <-r.Context().Done():
			return
		}
	}
}

// digestOf stands for all that a status is derived from, so that a page of a cluster at rest costs
// next to nothing. It leaves out what changes with each heartbeat. Rules may depend on the minute.
func digestOf(state *cluster.State, local *event.Local, warnings []client.Warning, now time.Time) string {
	steady := redact.Clone(*local, func(part any) {
		redact.Drop(part) // viewers get the digest
		if l, is := part.(*event.LinkView); is {
			l.Age, l.Loss = 0, 0
		}
	})
	steady.Apart, steady.Contact, steady.Age, steady.InFlight = 0, 0, 0, nil
	var findings []any // without quorum they change, although the index does not
	if m := state.Member(local.Node); m != nil && !local.Quorate {
		for _, v := range state.Agreed().Services() {
			for _, id := range v.Parts {
				findings = append(findings, state.Finding(m, id), cluster.ReportedChecks(state, m, id))
			}
		}
	}
	data, _ := json.Marshal([]any{state.Lineage.ID, state.Index, findings, steady, warnings, now.Truncate(time.Minute)}) // JSON can say all of that
	return hashOf(data)[:16]
}
