package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"time"

	"linuxha/client"
	"linuxha/internal/api/logs"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

const (
	// maxFollowers bounds the requests that follow logs through this node.
	maxFollowers = 8
	// logPause is the time between two reads of a followed log.
	logPause = 500 * time.Millisecond
)

// logs answers with the log of a resource, and with ?follow=1 continues until the client goes.
func (s *server) logs(w http.ResponseWriter, r *http.Request) {
	text := cmp.Or(r.FormValue("lines"), strconv.Itoa(client.DefaultLogLines))
	lines, err := strconv.Atoi(text)
	if err != nil {
		refuse(w, event.Refuse(cluster.RefusedInvalid, "%.40q is not a number of lines", text))
		return
	}
	request := client.LogRequest{Resource: r.PathValue("resource"), Node: r.FormValue("node"), Lines: lines, Follow: wantsToFollow(r)}
	reader, no := logs.NewReader(s, request)
	if no != nil {
		refuse(w, no)
		return
	}
	if request.Follow {
		defer s.followers.Add(-1)
		if s.followers.Add(1) > maxFollowers { // not "busy", which clients would retry for a minute
			refuse(w, event.Refuse(cluster.RefusedConflict, "%d clients already follow logs through this node; end one of them, or use another node", maxFollowers))
			return
		}
	}
	w.Header().Set("Content-Type", jsonLines)
	w.Header().Set("X-Accel-Buffering", "no")
	send := func(entries []client.LogEntry) error {
		for out, i := json.NewEncoder(w), 0; i < len(entries); i++ {
			if err := out.Encode(entries[i]); err != nil {
				return err
			}
		}
		if err := http.NewResponseController(w).Flush(); err != nil || request.Follow {
			return err
		}
		return passOf(r).Resume(r.Context()) // Flush has given up the slot; followers have their own limit
	}
	for {
		err := reader.Read(r.Context(), send)
		if no, is := errors.AsType[*client.Refusal](err); is {
			_ = send([]client.LogEntry{{Kind: client.LogError, Resource: request.Resource, Text: no.Text}}) // the answer ends either way
		}
		if err != nil || !request.Follow || send(nil) != nil {
			return
		}
		select {
		case <-time.After(logPause):
		case <-r.Context().Done():
			return
		}
	}
}
