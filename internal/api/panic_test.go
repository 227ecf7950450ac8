package api

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func TestAPanicInAHandlerIsLogged(t *testing.T) {
	var log strings.Builder
	s := &server{
		Daemon: &running{state: &cluster.State{}}, lanes: newLanes(), log: slog.New(slog.NewTextHandler(&log, nil)),
		proofOf: func(*http.Request) proof { return proof{root: true} },
	}
	faulty := routes()[0]
	faulty.early, faulty.serve = true, func(*server, http.ResponseWriter, *http.Request) { panic("a defect") }
	defer func() {
		if cause := recover(); cause != http.ErrAbortHandler || !strings.Contains(log.String(), "a defect") {
			t.Errorf("the request ended with %v, and the log has %q", cause, log.String())
		}
	}()
	get(s.guard(faulty), "", "/")
}
