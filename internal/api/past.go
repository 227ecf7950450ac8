package api

import (
	"net/http"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/core/event"
	"linuxha/internal/view/readiness"
)

// AvailabilityWindow is over how long availability is told unless somebody says otherwise.
const AvailabilityWindow = 30 * 24 * time.Hour

var byName = parameter{"named", "1: merge each service with its virtual IPs, and call it by its name"}

func wantsNames(r *http.Request) bool { return r.FormValue(byName.name) == "1" }

// period reads the moments that a request for the past names; it answers and returns false if
// that fails. Without them it is the given time until now.
func period(w http.ResponseWriter, r *http.Request, state *cluster.State, now time.Time, length time.Duration) (from, to time.Time, ok bool) {
	var no *client.Refusal
	moment := func(name string, otherwise time.Time) time.Time {
		text := r.FormValue(name)
		t, err := time.Parse(time.RFC3339, text)
		if text == "" {
			return otherwise
		} else if err != nil {
			no = event.Refuse(cluster.RefusedInvalid, "%s=%.40q is not a time such as 2026-07-01T14:30:00Z", name, text)
		}
		return t.UTC()
	}
	to = moment("to", now)
	switch from = moment("from", to.Add(-length)); {
	case no != nil:
	case from.After(to):
		no = event.Refuse(cluster.RefusedInvalid, "the requested period begins at %s, after its end", from.Format(time.RFC3339))
	case state.FormatInUse() < cluster.FormatChronicle:
		no = event.Refuse(cluster.RefusedConflict, cluster.NoChronicle)
	default:
		return from, to, true
	}
	refuse(w, no)
	return from, to, false
}

func (s *server) timeline(w http.ResponseWriter, r *http.Request) {
	state, _ := s.State()
	now := time.Now().UTC()
	read := timeline.Read
	if wantsNames(r) {
		read = timeline.ReadNamed
	}
	if from, to, ok := period(w, r, state, now, 24*time.Hour); ok {
		past := read(state, from, to, now, s.View().AsOf)
		addLengths(past.Outages)
		for _, failover := range past.Failovers {
			addLengths(failover.Outages)
		}
		answer(w, http.StatusOK, past)
	}
}

func addLengths(outages []timeline.Outage) {
	for i := range outages {
		o := &outages[i]
		o.Length = readiness.Range(o.Took-o.Uncertain, o.Took)
	}
}

func (s *server) availability(w http.ResponseWriter, r *http.Request) {
	state, _ := s.State()
	now := time.Now().UTC()
	read := timeline.Availabilities
	if wantsNames(r) {
		read = timeline.NamedAvailabilities
	}
	if from, _, ok := period(w, r, state, now, AvailabilityWindow); ok {
		answer(w, http.StatusOK, read(state, from, now, s.View().AsOf))
	}
}
