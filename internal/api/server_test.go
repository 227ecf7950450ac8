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
	return &cluster.State{}, &event.Local{Node: "alpha", Age: 2 * loadTime}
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

// loading is a daemon that gets one step further with its start whenever somebody waits for it.
type loading struct {
	starting
	steps int
}

func (d *loading) View() *status.View { return viewOf(d) }

func (d *loading) Changed() <-chan struct{} {
	d.steps++
	changed := make(chan struct{})
	close(changed)
	return changed
}

func (d *loading) State() (*cluster.State, *event.Local) {
	state, local := &cluster.State{}, &event.Local{Node: "alpha", Contact: -1}
	if d.steps > 1 {
		state.Members = []cluster.Member{{Name: "alpha"}}
	}
	if d.steps > 2 {
		local.Incarnation.Counter, local.Quorate = 2, true
	}
	return state, local
}

func TestStatusWaitsForTheStateToLoad(t *testing.T) {
	answer := httptest.NewRecorder()
	NewHandler(&loading{}).ServeHTTP(answer, httptest.NewRequest("GET", "/v1/status", nil))
	var status client.Status
	if err := json.Unmarshal(answer.Body.Bytes(), &status); err != nil || len(status.Nodes) != 1 || !status.Quorate {
		t.Errorf("%d %s (%v)", answer.Code, answer.Body, err)
	}
}
