package cli

import (
	"testing"

	"linuxha/internal/api"
	"linuxha/internal/cluster/replication"
)

// copyFinds adds a database, and findings to one of its copies.
func copyFinds(index int, kinds ...replication.FindingKind) func(*world) {
	return func(w *world) {
		w.database("", "beta", "gamma")
		for _, kind := range kinds {
			report := &w.local.Replicas[index].Report
			report.Findings = append(report.Findings, replication.Finding{Kind: kind, Text: "something is wrong"})
		}
	}
}

func TestLagGovernsTheHealthPath(t *testing.T) {
	for _, c := range []struct {
		path  string
		found []replication.FindingKind
		want  int
	}{
		{"orders/here?role=unpromoted", nil, 200},
		{"orders/here?role=unpromoted", []replication.FindingKind{replication.Lags}, 503},
		{"orders/here?role=unpromoted&lag=2kB", nil, 200},
		{"orders/here?role=unpromoted&lag=2047", nil, 503},
		{"orders/here?lag=10s", nil, 400},
		{"orders/here?lag=", nil, 400},
		{"orders/here?lag=99999999TB", nil, 400},
		{"orders-address/here?lag=1MB", nil, 400},
	} {
		w := newWorld(t, "alpha", "beta", "gamma")
		copyFinds(1, c.found...)(w)
		if code := askBeta(t, w, c.path); code != c.want {
			t.Errorf("%s with %v answers %d", c.path, c.found, code)
		}
	}
}

func TestAReplicaThatCannotFollowServesNoReads(t *testing.T) {
	for problem, want := range map[string]int{"": 200, "it has diverged": 503} {
		w := newWorld(t, "alpha", "beta", "gamma")
		w.database("", "beta", "gamma")
		w.local.Replicas[1].Report.Sealed, w.local.Replicas[1].Problem = true, problem
		if code := askBeta(t, w, "orders/here?role=unpromoted"); code != want {
			t.Errorf("a sealed replica with the problem %q answers %d", problem, code)
		}
	}
}

func askBeta(t *testing.T, w *world, path string) (code int) {
	w.peer("beta").Node = "alpha"
	w.local.Node, w.local.Incarnation = "beta", life("beta")
	return serveWorld(t, api.NewHandler(w)).request("GET", "/v1/resources/"+path, "").Code
}
