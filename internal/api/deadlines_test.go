package api

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func TestDeadlinesAreGuarded(t *testing.T) {
	state := &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: 3, Members: []cluster.Member{{Name: "a"}}, Trial: &cluster.Trial{Before: &cluster.Config{Name: "with secrets"}}}
	c := serve(t, &running{state: state})
	change := &cluster.ConfigChange{Trial: &cluster.TrialChange{Within: time.Minute}}
	if _, err := c.Request(t.Context(), client.Request{Commands: []cluster.Command{{Config: change}}}); err == nil || !strings.Contains(err.Error(), "older version") {
		t.Errorf("a deadline goes to a leader that may not know it: %v", err)
	}
	for _, path := range []string{"/v1/state", "/v1/situation"} {
		answer := get(NewHandler(&running{state: state}), "", path)
		if text, _ := io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK || strings.Contains(string(text), "with secrets") {
			t.Errorf("%s: %v: %s", path, answer.Status, text)
		}
	}
}
