package webui_test

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// These hosts have no systemd, so the rolling reboot halts at the first one.
func TestAHaltedRebootInABrowser(t *testing.T) {
	tier.Release(t)
	chromium(t)
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1})
	must(t, l.Form(t.Context(), "patient"))
	v := visit{newBrowser(t, l), l}
	v.signIn("host2")
	labtest.Shell(t, l, "host1", "ha wait; ha cluster reboot --yes || [ $? = 3 ]")
	v.sees("main", "does not run systemd.*Resume the rolling reboot")
	v.sees("section", "Rolling reboot .*host1 halted while checking host2 waiting")
	v.press("Cancel the rolling reboot…")
	v.give("Cancel the rolling reboot")
	v.sees("main", "cancels the rolling reboot")
}
