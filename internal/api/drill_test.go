package api

import (
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/core/event"
	"linuxha/internal/view/status"
)

type stalledPeer struct{ *running }

func (d stalledPeer) View() *status.View {
	local := &event.Local{Node: "alpha", Quorate: true, Peers: []event.PeerView{{Node: "beta", Reachable: true, Disk: event.Disk{Writing: time.Minute}}}}
	return status.Of(d.state, local, time.Now())
}

func (d stalledPeer) Forecaster() *forecast.Forecaster { return forecast.New(d) }

func TestNoDrillWhileAStateDiskIsStalled(t *testing.T) {
	d := stalledPeer{&running{state: situation(t, power+services(1))}}
	_, err := serve(t, d).Drill(t.Context(), client.DrillRequest{Service: "r1"})
	if err == nil || !strings.Contains(err.Error(), "state disk of beta is stalled") || len(d.taken) > 0 {
		t.Errorf("%v, %d requests", err, len(d.taken))
	}
}
