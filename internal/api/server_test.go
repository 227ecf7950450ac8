package api

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/status"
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

// rejoining is a restarted daemon that loads its state, gets quorum and comes online, one step
// whenever somebody waits for it.
type rejoining struct{ loading }

func (d *rejoining) View() *status.View { return viewOf(d) }

func (d *rejoining) State() (*cluster.State, *event.Local) {
	self := cluster.Incarnation{Node: "alpha", Boot: "one", Counter: 2}
	state, local := &cluster.State{}, &event.Local{Node: "alpha", Contact: -1}
	if d.steps > 1 {
		state.Lineage.ID = "first"
		state.Members = []cluster.Member{{Name: "alpha", Voter: true, State: cluster.NodeOnline, Incarnation: cluster.Incarnation{Node: "alpha", Boot: "one", Counter: 1}}}
		local.Incarnation, local.Restarted = self, true
	}
	if d.steps > 5 {
		local.Quorate, local.Contact = true, 0
	}
	if d.steps > 6 {
		state.Members[0].Incarnation, state.Members[0].State = self, cluster.NodeJoining
	}
	if d.steps > 7 {
		state.Members[0].State = cluster.NodeOnline
	}
	return state, local
}

func TestRoutesWaitForARestartedDaemonToRejoin(t *testing.T) {
	for _, route := range routes() {
		for _, agent := range []bool{false, true} {
			d := &rejoining{}
			var state *cluster.State
			var local *event.Local
			route.serve = func(*server, http.ResponseWriter, *http.Request) { state, local = d.State() }
			request := httptest.NewRequest("GET", "/", nil)
			if agent {
				request.Header.Set(client.AgentHeader, "1")
			}
			s := &server{Daemon: d, lanes: newLanes(), proofOf: func(*http.Request) proof { return proof{root: true} }}
			s.guard(route)(httptest.NewRecorder(), request)
			if state == nil || len(state.Members) == 0 {
				t.Errorf("%s is not served from the loaded state", route.pattern)
				continue
			}
			rejoined := local.Quorate && state.Members[0].State == cluster.NodeOnline && state.Members[0].Incarnation == local.Incarnation
			if want := !agent && route.class != lookup && !strings.HasSuffix(route.pattern, "/here"); rejoined != want {
				t.Errorf("%s, agent %v: rejoined is %v", route.pattern, agent, rejoined)
			}
		}
	}
}
