package lab_test

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// No disturbance is thrown here: this is about the checks of the mode.
func TestRideOutSeesHarm(t *testing.T) {
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1})
	must(t, l.Form(t.Context(), "patient"))
	for _, test := range []struct{ plant, want string }{
		{"", ""},
		{"restart", "the ledger was stopped after a planted restart"},
		{"fencing", "was fenced after a planted fencing"},
	} {
		o := lab.ChaosOptions{For: time.Second, Detection: "patient", RideOut: true, Calm: true, Plant: test.plant}
		report, err := l.Chaos(t.Context(), o, func(string) {})
		must(t, err)
		if report.Clean() != (test.want == "") || len(report.Harm) > 1 || !strings.HasSuffix(strings.Join(report.Harm, ""), test.want) {
			t.Errorf("plant %q: %+v", test.plant, report)
		}
	}
}
