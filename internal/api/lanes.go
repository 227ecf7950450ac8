package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"linuxha/client"
	"linuxha/internal/api/admission"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A class says what kind of work a route does. Each role has its own lane for each class, so
// that viewers cannot delay administrators, nor any readers the agents.
type class int

const (
	view    class = iota // computes an answer from the local state
	inquiry              // also waits for a forecast, the disk or other nodes
	command              // waits for the cluster to do something
	lookup               // what the tools of agents read
	update               // a command from those tools: agents and administrators must not starve each other
	scrape               // what Prometheus reads
	trivial              // costs less than a refusal, and is not limited
)

const (
	admissionWait = 2 * time.Second
	laneMemory    = 64 << 20
	// requestMemory stands for an open request's goroutines and buffers, and so bounds their number.
	requestMemory = 32 << 10
)

// limitsOf limits CPU time, too: the daemon's priority is above that of the services.
func limitsOf(role cluster.AccessRole, c class) admission.Limits {
	slots := map[class]int{view: 2, inquiry: 8, command: 4, lookup: 2, update: 4, scrape: 4}
	limits := admission.Limits{Slots: slots[c], Wait: admissionWait, Memory: laneMemory, CPU: 0.25}
	if role != cluster.Admin {
		return limits
	}
	switch limits.CPU = 0.5; c {
	case inquiry:
		limits.Slots = 16
	case command, update:
		limits.Slots, limits.CPU = 32, 0
	case lookup:
		limits.CPU = 0
	}
	return limits
}

type laneKey struct {
	role  cluster.AccessRole // "": a stranger, on a route that is open
	class class
}

func newLanes() map[laneKey]*admission.Lane {
	lanes := map[laneKey]*admission.Lane{}
	for _, role := range append([]cluster.AccessRole{""}, cluster.AccessRoles...) {
		for c := range trivial {
			lanes[laneKey{role, c}] = admission.NewLane(limitsOf(role, c))
		}
	}
	return lanes
}

type passKey struct{}

// passOf returns the pass of a request whose route is not trivial.
func passOf(r *http.Request) *admission.Pass { return r.Context().Value(passKey{}).(*admission.Pass) }

// admitted serves a request when its lane has room. A request that is refused has had no
// effect, so clients can always repeat it.
func (s *server) admitted(c class, serve http.HandlerFunc) http.HandlerFunc {
	if c == trivial {
		return serve
	}
	return func(w http.ResponseWriter, r *http.Request) {
		lane := laneKey{callerOf(r).Role, c}
		if c == command && r.Header.Get(client.AgentHeader) != "" {
			lane.class = update
		}
		pass := s.lanes[lane].Pass()
		defer pass.Close()
		body, err := s.readBody(r, pass)
		if err == nil {
			err = pass.Start(r.Context())
		}
		if err != nil {
			io.CopyN(io.Discard, r.Body, client.MaxBody) // a client that is still sending would miss the answer
			refuse(w, notAdmitted(err))
			return
		}
		r = r.WithContext(context.WithValue(r.Context(), passKey{}, pass))
		r.Body = io.NopCloser(bytes.NewReader(body))
		out := &buffered{ResponseWriter: w, pass: pass}
		serve(out, r)
		_ = out.send() // the client has gone
	}
}

func notAdmitted(err error) *client.Refusal {
	if no, is := errors.AsType[*client.Refusal](err); is {
		return no
	}
	if errors.Is(err, admission.ErrBusy) {
		return event.Refuse(client.RefusedBusy, "this node is busy with other requests of the same role, and did not start this one; try again, or ask another node")
	}
	return event.Refuse(cluster.RefusedInvalid, "the request cannot be read: %v", err)
}

// buffered collects an answer until it is flushed or complete, and then sends it without a slot.
type buffered struct {
	http.ResponseWriter
	pass *admission.Pass
	data []byte
}

func (b *buffered) Write(p []byte) (int, error) {
	b.data = append(b.data, p...)
	return len(p), nil
}

// FlushError is called by http.ResponseController.
func (b *buffered) FlushError() error {
	if err := b.send(); err != nil {
		return err
	}
	return http.NewResponseController(b.ResponseWriter).Flush()
}

func (b *buffered) send() error {
	data := b.data
	b.data = nil
	return b.pass.Send(len(data), func() error {
		_, err := b.ResponseWriter.Write(data)
		return err
	})
}
