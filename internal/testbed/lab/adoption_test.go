package lab_test

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestAPlanWarnsOfANewResourceThatAlreadyRuns(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 2})
	must(t, l.Form(t.Context(), "normal"))
	config := l.BaseConfig("normal") + lab.ServiceConfig(lab.ProcessServer)
	must(t, l.WriteFile(t.Context(), "host1", "/tmp/site.hcl", config))
	if out := labtest.Shell(t, l, "host1", "ha plan /tmp/site.hcl 2>&1"); strings.Contains(out, "already running") {
		t.Errorf("nothing runs yet:\n%s", out)
	}
	labtest.Shell(t, l, "host2", "ip address add "+lab.ServiceTarget.Addr().String()+"/24 dev link1")
	wantOutput(t, l, "plan /tmp/site.hcl", "resource site-ip: on host2: it is already running")
}
