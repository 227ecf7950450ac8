package forecast

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// callers are nodes whose calls to a fence device take a time, and fail if that is its timeout.
type callers struct {
	Source
	takes map[string]time.Duration
}

func (callers) State() (*cluster.State, *event.Local) { return &cluster.State{}, &event.Local{} }

func (c callers) AskHost(_ context.Context, node string, _ client.HostQuestion) (*client.HostView, error) {
	time.Sleep(c.takes[node])
	return &client.HostView{Tested: &client.AgentResult{OK: c.takes[node] < DeviceTime, Outcome: "timed out"}}, nil
}

func TestADeadFenceDeviceDelaysAForecastOnlyBriefly(t *testing.T) {
	const dead = DeviceTime
	for _, c := range []struct {
		name           string
		usual          string // milliseconds
		a, b, c, d     time.Duration
		unreached      string
		answeredWithin time.Duration
	}{
		{"it works", "100", 0, 0, 0, 0, "", 0},
		{"it is dead", "100", dead, dead, dead, dead, "a b c d", 8 * time.Second},
		{"one node does not reach it", "100", dead, 0, 0, 0, "a", 5 * time.Second},
		{"it is known to be slow", "6000", 7 * time.Second, 7 * time.Second, 0, 0, "", 14 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			nodes := callers{takes: map[string]time.Duration{"a": c.a, "b": c.b, "c": c.c, "d": c.d}}
			state := &cluster.State{Members: []cluster.Member{{History: []cluster.ResourceHistory{{ID: "bmc", Operations: []cluster.HistoryEntry{{Operation: "start", ExecTime: c.usual}}}}}}}
			began := time.Now()
			var unreached []string
			for at := range tryDevice(t.Context(), nodes, "bmc", slices.Sorted(maps.Keys(nodes.takes)), patienceWith(state, "bmc")) {
				unreached = append(unreached, at.Node)
			}
			slices.Sort(unreached)
			if got := strings.Join(unreached, " "); got != c.unreached || time.Since(began) > c.answeredWithin {
				t.Errorf("%s: %q do not reach it, after %s", c.name, got, time.Since(began))
			}
			time.Sleep(dead) // for the calls that were left behind
		})
	}
}
