package webui_test

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// With -artifacts, the test keeps a screenshot of each state.
func TestATiebreakerInABrowser(t *testing.T) {
	tier.Release(t)
	chromium(t)
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 2, Tiebreaker: lab.WitnessStore})
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+lab.ServiceConfig(lab.WebServer)))
	v := visit{newBrowser(t, l), l}
	v.signIn("host1")
	v.show("safety")
	v.sees("body", "Tie-breaker: .*host1.*reaches the store.*host2.*reaches the store")
	v.show("now")
	v.sees("body", "either node may continue alone")
	v.screenshot("ready")

	must(t, l.Crash(lab.TiebreakerHost))
	v.sees(".degraded", "tie-breaker")
	v.screenshot("warning")
	v.show("safety")
	v.sees("body", "host1.*cannot use the store.*host2.*cannot use the store")
	v.sees("body", "be fenced.*host1 No: .*host2 No: ")
	v.screenshot("unreachable")
}
