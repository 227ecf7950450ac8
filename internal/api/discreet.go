package api

import (
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/view/redact"
)

// discreet is the response writer of a caller who is not an admin. Every answer written to it
// is redacted, so that no route has to think of that.
type discreet struct {
	http.ResponseWriter
	filter func() *redact.Filter // for the state at the time of writing: a stream outlasts many
}

func (d discreet) Unwrap() http.ResponseWriter { return d.ResponseWriter }

// writerFor returns the writer of the answers to c on a route.
func (s *server) writerFor(w http.ResponseWriter, c Caller, route *route) http.ResponseWriter {
	if c.Role == cluster.Admin || route.class == trivial { // those only say yes or no, or who asks, and must stay cheap
		return w
	}
	return discreet{w, s.filter}
}

// encodeFor returns the JSON of what the caller behind w may see of v.
func encodeFor(w http.ResponseWriter, v any) ([]byte, error) {
	if d, is := w.(discreet); is {
		v = redact.Copy(d.filter(), v)
	}
	return json.Marshal(v)
}

// visible returns what c may see of v. A route needs it only before it turns v into text, or
// compares it with what c has sent.
func visible[T any](c Caller, v T) T {
	if c.Role == cluster.Admin {
		return v
	}
	return redact.Copy(c.filter(), v)
}

// lastFilter keeps the filter of one state, for filterTime: an agent's metadata may arrive later.
type lastFilter struct {
	mu     sync.Mutex
	state  *cluster.State
	made   time.Time
	filter *redact.Filter
}

const filterTime = time.Second

func (s *server) filter() *redact.Filter {
	last := &s.lastFilter
	last.mu.Lock()
	defer last.mu.Unlock()
	if state, _ := s.State(); state != last.state || time.Since(last.made) > filterTime {
		last.state, last.filter, last.made = state, redact.New(s.AgentMetadata, state, s.PastSecrets()), time.Now()
	}
	return last.filter
}
