package chaos

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// No disturbance is thrown here: this is about the checks of the mode.
func TestRideOutSeesHarm(t *testing.T) {
	tier.Release(t)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1})
	if err := l.Form(t.Context(), "patient"); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ plant, want string }{
		{"", ""},
		{"restart", "the ledger was stopped after a planted restart"},
		{"fencing", "was fenced after a planted fencing"},
	} {
		o := Options{For: time.Second, Detection: "patient", RideOut: true, Calm: true, Plant: test.plant}
		report, err := Run(t.Context(), l, o, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		if report.Clean() != (test.want == "") || len(report.Harm) > 1 || !strings.HasSuffix(strings.Join(report.Harm, ""), test.want) {
			t.Errorf("plant %q: %+v", test.plant, report)
		}
	}
}
