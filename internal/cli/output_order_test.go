package cli

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

func TestTheStagesOfAFailoverAreShownInOrder(t *testing.T) {
	explains(t, "events --last 3", func(w *world) {
		at := time.Now().Add(time.Minute)
		w.apply(cluster.Command{Event: &cluster.Event{Time: at.Add(time.Second), Kind: "resource", Text: "started"}})
		w.apply(cluster.Command{Event: &cluster.Event{Time: at, Kind: "transition", Stage: "decide", Text: "planned"}})
		w.apply(cluster.Command{Event: &cluster.Event{Time: at.Add(time.Second), Kind: "transition", Stage: "start", Text: "running"}})
		w.apply(cluster.Command{Event: &cluster.Event{Time: at.Add(-time.Second), Kind: "node", Text: "another clock"}})
	}, "resource started", "planned")
}

func TestManyStoppedResourcesDoNotHideTheirCause(t *testing.T) {
	s := &client.Status{Nodes: []client.Node{{Name: "alpha"}}}
	for i := range 40 {
		s.Resources = append(s.Resources, client.Resource{ID: fmt.Sprint("r", i), State: "stopped"})
		s.Warnings = append(s.Warnings, client.Warning{Code: "not-running", Text: "it is down"})
	}
	s.Warnings = append(s.Warnings, client.Warning{Code: "node-lost", Text: "beta is lost"})
	var out bytes.Buffer
	printStatus(&out, styleOf(&out), s)
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if lines[1] != "! beta is lost" || !strings.HasPrefix(lines[5], "! and 37 more") || !strings.HasPrefix(lines[len(lines)-1], "! beta is lost") {
		t.Error(out.String())
	}
}

// restless is a cluster whose tie-breaker fails and recovers all the time.
type restless struct{ *world }

func (r restless) View() *status.View {
	if store := r.local.Tiebreaker; store.Peer.Failing {
		store.Peer = storeWorks
	} else {
		store.Peer = storeFails
	}
	return r.world.View()
}

func TestAFreshForecastAppliesWhileTheClusterChanges(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.useTiebreaker()
	if r, err := forecast.New(restless{w}).Fresh(t.Context(), forecast.AskOld, false); err != nil || !r.Foreseen {
		t.Errorf("the verdict would ignore the scenarios that are shown with it (%v)", err)
	}
}
