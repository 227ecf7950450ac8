package api

import (
	"encoding/json"
	"io"
	"net/http"
	"sync"

	"linuxha/client"
	"linuxha/internal/api/admission"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

const (
	maxItems = 250_000
	maxDepth = 500
	// itemMemory is what an item of an array can take once it is decoded, even if it is only "{}".
	itemMemory = 1 << 10
)

// size is that of a JSON text.
type size struct{ bytes, items, depth int }

// measure counts the items of all arrays without decoding them. The text need not be valid.
func measure(text []byte) size {
	s := size{bytes: len(text)}
	var open []byte
	inString, fresh := false, false // fresh: an item may begin here
	for i := 0; i < len(text) && s.depth <= maxDepth; i++ {
		c := text[i]
		switch {
		case inString && c == '\\':
			i++
			continue
		case inString:
			inString = c != '"'
			continue
		case c <= ' ':
			continue
		case fresh && c != ']':
			s.items++
		}
		switch c {
		case '"':
			inString = true
		case '[', '{':
			open = append(open, c)
			s.depth = max(s.depth, len(open))
		case ']', '}':
			open = open[:max(len(open)-1, 0)]
		}
		fresh = c == '[' || c == ',' && len(open) > 0 && open[len(open)-1] == '['
	}
	return s
}

// configSize keeps the size of the running configuration.
type configSize struct {
	mu       sync.Mutex
	lineage  string
	revision uint64
	size     size
}

func (c *configSize) of(state *cluster.State) size {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lineage != state.Lineage.ID || c.revision != state.Revision {
		text, _ := json.Marshal(&state.Config) // it has come as JSON
		c.lineage, c.revision, c.size = state.Lineage.ID, state.Revision, measure(text)
	}
	return c.size
}

// bodyLimit is the most that a role may send. Only an admin can send anything much larger than
// the running configuration with success; the factor leaves room for indented JSON.
func (s *server) bodyLimit(role cluster.AccessRole) size {
	if role == cluster.Admin {
		return size{client.MaxBody, maxItems, maxDepth}
	}
	state, _ := s.State()
	running := s.configSize.of(state)
	return size{min(64<<10+4*running.bytes, client.MaxBody), min(1000+2*running.items, maxItems), maxDepth}
}

// readBody reads a request's body, and reserves the memory that it and the request will need.
func (s *server) readBody(r *http.Request, pass *admission.Pass) ([]byte, error) {
	if r.ContentLength == 0 {
		return nil, pass.Reserve(requestMemory)
	}
	role := callerOf(r).Role
	limit := s.bodyLimit(role)
	tooLarge := func(most int, what string) error {
		if role != cluster.Admin {
			return event.Refuse(cluster.RefusedInvalid, "the request has more than %d %s, the limit below the role admin; a new configuration needs an admin", most, what)
		}
		return event.Refuse(cluster.RefusedInvalid, "the request has more than %d %s", most, what)
	}
	expected := r.ContentLength
	if expected < 0 { // not announced
		expected = int64(limit.bytes)
	}
	if expected > int64(limit.bytes) {
		return nil, tooLarge(limit.bytes, "bytes")
	}
	if err := pass.Reserve(requestMemory + int(expected)); err != nil {
		return nil, err
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, expected+1))
	if err != nil {
		return nil, err
	}
	switch got := measure(body); {
	case got.bytes > limit.bytes:
		return nil, tooLarge(limit.bytes, "bytes")
	case got.items > limit.items:
		return nil, tooLarge(limit.items, "array items")
	case got.depth > limit.depth:
		return nil, event.Refuse(cluster.RefusedInvalid, "the request is nested deeper than %d levels", limit.depth)
	default:
		return body, pass.Reserve(got.items * itemMemory)
	}
}

// decode reads a JSON body that readBody has checked; it answers and returns false if that fails.
func decode(w http.ResponseWriter, r *http.Request, v any) bool {
	d := json.NewDecoder(r.Body)
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		refuse(w, event.Refuse(cluster.RefusedInvalid, "the request cannot be read: %.500v", err))
		return false
	}
	return true
}
