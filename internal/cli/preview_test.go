package cli

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// stuck is a world that commits requests and never carries them out.
type stuck struct{ *world }

func (w *stuck) Foresee(s *cluster.State) (*cluster.Plan, error) {
	input := placement.Status(s, time.Now())
	input.Quorate = true
	return scheduler.Schedule(placement.Config(s), input, time.Now(), scheduler.Options{})
}

func TestStandbyAsksIfItsPreviewFails(t *testing.T) {
	daemon := api.NewHandler(&stuck{world: newWorld(t, "alpha", "beta", "gamma")})
	mux := http.NewServeMux()
	mux.Handle("/", daemon)
	mux.HandleFunc("/v1/orders/preview", func(out http.ResponseWriter, _ *http.Request) {
		out.WriteHeader(http.StatusServiceUnavailable)
		io.WriteString(out, `{"error": {"kind": "no-quorum", "text": "no forecast is possible"}}`)
	})
	ask := func(handler http.Handler, node string) (string, error) {
		defer func(was string) { rootDir = was }(rootDir)
		rootDir = serveWorld(t, handler).root
		return standbyQuestion(t.Context(), client.Order{Do: "standby", Node: node})
	}
	if question, err := ask(mux, "alpha"); err != nil || !strings.Contains(question, "no forecast is possible") {
		t.Errorf("after a failed preview: %q, %v", question, err)
	}
	if question, err := ask(mux, "delta"); err == nil {
		t.Errorf("for an unknown node: %q", question)
	}
	if question, err := ask(daemon, "alpha"); err != nil || question != "" {
		t.Errorf("without an outage: %q, %v", question, err)
	}
}

func TestADryRunWithoutQuorumSaysSo(t *testing.T) {
	w := &stuck{world: newWorld(t, "alpha", "beta")}
	w.local.Quorate = false
	answer := serveWorld(t, api.NewHandler(w)).request("POST", "/v1/orders/preview", `{"do": "fence-confirm", "node": "beta"}`)
	if text := answer.Body.String(); !strings.Contains(text, "alpha has no quorum") {
		t.Error(text)
	}
}

func TestCheckAcceptsAnUnknownCode(t *testing.T) {
	var c checkup
	if exit := serveWorld(t, api.NewHandler(newWorld(t, "alpha", "beta"))).run(&c, "check", "--ignore", "stanby"); exit != checkOK {
		t.Errorf("exit code %d: %+v", exit, c)
	}
}

func TestCommandsKeepWaitingWhileANodeJoins(t *testing.T) {
	for state, want := range map[cluster.NodeState]bool{cluster.NodeOnline: true, cluster.NodeJoining: false} {
		w := newWorld(t, "alpha", "beta", "gamma")
		w.change(func(s *cluster.State) { s.Member("alpha").State = state })
		var s client.Status
		serveWorld(t, api.NewHandler(w)).run(&s, "status")
		if got := nothingToDo(t.Context(), &s, named("site")(&s)); got != want {
			t.Errorf("alpha is %v: nothing to do: %v", state, got)
		}
	}
}
