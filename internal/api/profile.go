package api

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"runtime/pprof"
	"strconv"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

const maxProfileSeconds = 300

// profile answers in the format of 'go tool pprof'. Profiling slows the daemon down and shows its
// internals, so no role suffices.
func (s *server) profile(w http.ResponseWriter, r *http.Request) {
	var data bytes.Buffer
	var no *client.Refusal
	switch kind := r.PathValue("kind"); {
	case !callerOf(r).proof.root:
		no = event.Refuse(client.RefusedForbidden, "only root can take a profile, through the node's Unix socket")
	case kind == "cpu":
		no = profileCPU(&data, r)
	case kind == "goroutine":
		_ = pprof.Lookup(kind).WriteTo(&data, 0) // a buffer takes everything
	default:
		no = event.Refuse(cluster.RefusedNotFound, "there is no profile %.40q: use cpu or goroutine", kind)
	}
	if no != nil {
		refuse(w, no)
		return
	}
	w.Header().Set("Content-Type", binaryData)
	_, _ = data.WriteTo(w) // the client has gone
}

const binaryData = "application/octet-stream"

func profileCPU(out io.Writer, r *http.Request) *client.Refusal {
	text := cmp.Or(r.URL.Query().Get("seconds"), "30")
	seconds, err := strconv.Atoi(text)
	if err != nil || seconds < 1 || seconds > maxProfileSeconds {
		return event.Refuse(cluster.RefusedInvalid, "seconds is %.40q: want a whole number from 1 to %d", text, maxProfileSeconds)
	}
	if pprof.StartCPUProfile(out) != nil {
		return event.Refuse(cluster.RefusedConflict, "another CPU profile is being taken: wait for its end")
	}
	defer pprof.StopCPUProfile()
	cadence.Sleep(r.Context(), time.Duration(seconds)*time.Second)
	return nil
}
