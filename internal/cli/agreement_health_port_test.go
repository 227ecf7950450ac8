package cli

import (
	"slices"
	"strings"
	"testing"

	"linuxha/internal/api/healthport"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/portprobe"
)

// viewFrom makes another node the answering one.
func (w *world) viewFrom(node string) {
	local := w.local
	local.Peers = append(local.Peers[:0:0], local.Peers...)
	for i := range local.Peers {
		if local.Peers[i].Node == node {
			local.Peers[i].Node = local.Node
		}
	}
	local.Node, local.Incarnation = node, w.state.Member(node).Incarnation
	w.local = local
}

func TestHealthPortHasPatronisPaths(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.database("", "beta")
	for targets, want := range map[string][3]int{ // the primary, a replica that confirms and lags by 2 kB, another one
		"/ /primary /master /leader /read-write /primary/ OPTIONS/master": {200, 503, 503},
		"/replica /replica?lag=2kB":                                       {503, 200, 200},
		"/replica?lag=2047 /async /asynchronous":                          {503, 503, 200},
		"/sync /synchronous /quorum":                                      {503, 200, 503},
		"/read-only /health /readiness /liveness":                         {200, 200, 200},
		"/read-only?lag=0":                                                {200, 503, 200},
		"/read-only-sync /read-only-quorum":                               {200, 200, 503},
		"/standby-leader":                                                 {503, 503, 503},
		"/patroni /primry":                                                {404, 404, 404},
		"/replica?tag_a=b /?lag= /?lag=1s /?lag=1&x=y /?1 %":              {400, 400, 400},
	} {
		for i, node := range []string{"alpha", "beta", "gamma"} {
			w.viewFrom(node)
			for target := range strings.FieldsSeq(targets) {
				if got := healthport.Judge(w.View(), "orders", target); got.Code != want[i] || got.Provisional {
					t.Errorf("%s on %s: got %+v, want %d", target, node, got, want[i])
				}
			}
		}
	}
	w.viewFrom("alpha")
	for target, want := range map[string]int{"/": 200, "/health": 200, "/replica": 404, "/?lag=1": 400} {
		if got := healthport.Judge(w.View(), "site", target); got.Code != want {
			t.Errorf("%s of a group: got %+v, want %d", target, got, want)
		}
	}
}

func TestHealthPortIgnoresAnElection(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.database("", "beta")
	for node, target := range map[string]string{"alpha": "/primary", "beta": "/sync?lag=1MB"} {
		w.viewFrom(node)
		w.local.Quorate, w.local.Leader = false, ""
		if got := healthport.Judge(w.View(), "orders", target); got.Code != 200 {
			t.Errorf("%s on %s: %+v", target, node, got)
		}
	}
}

// Outdated files send clients away only if they can reach a node that has the current ones.
func TestOneHealthPortStaysUp(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.closePort(false)
	site := portprobe.EndpointOf(w.state, "ip").Served
	w.add("files \"conf\" {\n paths = [\"/etc/a\"]\n resource = \"" + site.ID + "\"\n}")
	w.attribute("gamma", "#files-conf", `{"version": {"number": 1, "nodes": ["gamma"]}}`)
	if got := healthport.Judge(w.View(), site.ID, "/"); got.Code != 200 {
		t.Errorf("on alpha: %+v", got)
	}
}

func TestHealthPortWaitsForTheFirstInspection(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.database("", "beta")
	w.viewFrom("beta")
	w.local.Replicas = slices.DeleteFunc(slices.Clone(w.local.Replicas), func(r event.Replica) bool { return r.Node == "beta" })
	for i := range w.local.Replicas {
		w.local.Replicas[i].Report.Streams = nil
	}
	if got := healthport.Judge(w.View(), "orders", "/replica?lag=1"); got.Code != 503 || !got.Provisional {
		t.Errorf("got %+v", got)
	}
}
