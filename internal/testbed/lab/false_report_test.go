package lab_test

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab/labtest"
)

// The device of host2 switches something else. host2 reboots all the same, because it resets itself.
func TestAFencingTestExposesAWrongDevice(t *testing.T) {
	labtest.NeedPrograms(t, "/usr/sbin/fence_dummy")
	const wrong = `fence_device "wrong" {
  agent  = "fence_dummy"
  hosts  = ["host2"]
  params = { status_file = "/run/elsewhere" }
}`
	for _, others := range [][]string{{"host1"}, {"host1", "host3"}} {
		t.Run(fmt.Sprint(len(others)+1, " nodes"), func(t *testing.T) {
			l := formWith(t, len(others)+1, "", powerOfEach(others, nil)+wrong)
			labtest.Shell(t, l, "host1", "ha node standby host2; ha fence host2 --yes")
			labtest.Eventually(t, patience, "the device is reported", func() bool {
				stdout, _, _ := l.Output(t.Context(), "host1", "ha", "check")
				return strings.Contains(stdout, "fence device wrong left its target running")
			})
			if out := labtest.Shell(t, l, "host1", "ha fence host2 --yes 2>&1 || echo refused"); !strings.Contains(out, "no longer used") || !strings.Contains(out, "refused") {
				t.Errorf("the device is used again: %s", out)
			}
			if out := labtest.Shell(t, l, "host1", "ha fence history"); !strings.Contains(out, "false success") {
				t.Errorf("history: %s", out)
			}
		})
	}
}
