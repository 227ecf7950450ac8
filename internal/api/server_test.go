package api

import (
	"encoding/json"
	"net/http/httptest"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/status"
)

// starting is a daemon that knows nothing yet; only what a status needs is there.
type starting struct{ Daemon }

func (d starting) View() *status.View { return viewOf(d) }

func (starting) State() (*cluster.State, *event.Local) {
	return &cluster.State{}, &event.Local{Node: "alpha"}
}
func (starting) Warnings() []client.Warning { return nil }

func TestStatusOfADaemonThatHasJustStarted(t *testing.T) {
	answer := httptest.NewRecorder()
	NewHandler(starting{}).ServeHTTP(answer, httptest.NewRequest("GET", "/v1/status", nil))
	var status client.Status
	if err := json.Unmarshal(answer.Body.Bytes(), &status); answer.Code != 200 || err != nil || status.Quorate {
		t.Errorf("%d %s (%v)", answer.Code, answer.Body, err)
	}
}
