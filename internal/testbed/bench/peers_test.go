package bench

import (
	"slices"
	"testing"

	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// TestContendersFailOver plays each fault once. A round ends well only if another host
// serves, and if a contender that claims to fence has made the lost host boot.
func TestContendersFailOver(t *testing.T) {
	tier.Release(t)
	labtest.Need(t)
	for _, c := range Field() {
		if !slices.Contains([]string{"normal", "keepalived", "pacemaker"}, c.Name) {
			continue // The other settings need a quiet machine.
		}
		t.Run(c.Name, func(t *testing.T) {
			if err := c.Check(); err != nil {
				t.Skip(err)
			}
			t.Parallel()
			o := Options{Name: labtest.Name(), Binary: labtest.Binary(t), Runs: 1, Say: func(text string) { t.Log(text) }, Tell: func(m Measurement) { t.Log(m.Name, m.Samples) }}
			bench := New()
			if err := bench.Measure(t.Context(), o, []Contender{c}); err != nil {
				t.Fatal(err)
			}
			labtest.NothingLeft(t, o.Name)
			// None of them can notice a lost host in half a second: less means that the client missed the fault.
			for key, least := range map[string]float64{"crash": 500, "cut": 500, "kill": 1, "move": 1, "memory": 0.5} {
				if got := bench.Results[0].Medians[key]; got < least {
					t.Errorf("%s: %g, want at least %g", key, got, least)
				}
			}
		})
	}
}

// Only keepalived may leave two holders, which also shows that the count can see them.
func TestWebServersFailOver(t *testing.T) {
	tier.Release(t)
	labtest.Need(t)
	for _, c := range append(webServers(), balancers()...) {
		t.Run(c.Name, func(t *testing.T) {
			if err := c.Check(); err != nil {
				t.Skip(err)
			}
			t.Parallel()
			o := Options{Name: labtest.Name(), Binary: labtest.Binary(t), Runs: 1, Say: func(text string) { t.Log(text) }, Tell: func(m Measurement) { t.Log(m.Name, m.Samples) }}
			bench := New()
			if err := bench.Measure(t.Context(), o, []Contender{c}); err != nil {
				t.Fatal(err)
			}
			labtest.NothingLeft(t, o.Name)
			for _, key := range []string{"standby-failed", "restart-failed", "move-failed"} {
				if failed := bench.Results[0].Medians[key]; failed > 0 {
					t.Errorf("%s: %g requests", key, failed)
				}
			}
			for _, key := range []string{"frozen", "killed"} {
				if got, measured := bench.Results[0].Medians[key]; measured && got != float64(1+len(c.packages)) {
					t.Errorf("%s: %g hosts answered at once", key, got)
				}
			}
		})
	}
}
