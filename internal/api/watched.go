package api

import (
	"encoding/json"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/health"
	"linuxha/internal/view/redact"
)

// watchedTime is for how long an unchanged status is shared; it contains the time.
const watchedTime = time.Second

// watched is the status that all watchers share. Each part is computed when the first one needs it.
type watched struct {
	state   *cluster.State
	changed <-chan struct{}
	made    time.Time

	digest       func() string
	status       func() *client.Status
	whole, shown func() ([]byte, error) // as JSON, with and without secrets
}

func (s *server) watched() *watched {
	s.watching.Lock()
	defer s.watching.Unlock()
	changed := s.Changed()
	state, local := s.State()
	if w := s.shared; w != nil && w.changed == changed && w.state == state && time.Since(w.made) < watchedTime {
		return w
	}
	w := &watched{state: state, changed: changed, made: time.Now()}
	warnings, now := sync.OnceValue(s.Warnings), w.made.UTC()
	w.digest = sync.OnceValue(func() string {
		if local.Quorate {
			return digestOf(state, local, warnings(), now)
		}
		return digestOf(s.View().State, local, warnings(), now)
	})
	w.status = sync.OnceValue(func() *client.Status { return health.Of(s.View(), warnings()).Status() })
	w.whole = sync.OnceValues(func() ([]byte, error) { return json.Marshal(w.status()) })
	w.shown = sync.OnceValues(func() ([]byte, error) { return json.Marshal(redact.Copy(s.filter(), w.status())) })
	s.shared = w
	return w
}
