package lab_test

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// These tests check SAFETY.md#stateless-resources with real speakers and heartbeats.
func TestSiteWithoutQuorum(t *testing.T) {
	tier.CI(t)
	f := upFront(t, lab.Spec{Nodes: 2, Links: 1}, 2, 1, front4)
	f.apply(lab.FrontConfig(lab.CheckedServer, front4, ""))
	shows := func(host, command, want string) {
		t.Helper()
		labtest.Eventually(t, 20*time.Second, command+" shows "+want, func() bool { return strings.Contains(f.sh(host, command+" || true"), want) })
	}
	lost := f.heldBy("host1", "host2")
	survivor := otherOf(lost)
	shows(survivor, "ha status", "backup: "+survivor)
	shows(survivor, "ha "+labtest.Check, "HA OK")

	must(t, f.lab.Crash(lost))
	f.heldBy(survivor)
	shows(survivor, "ha check", survivor+" serves front without quorum")

	t.Log("the survivor restarts its server")
	must(t, f.lab.KillServer(t.Context(), survivor, 80))
	f.logs(survivor, "by itself", "start of the stateless "+lab.FrontServer)
	f.heldBy(survivor)

	t.Log("it serves after a boot alone")
	must(t, f.lab.Crash(survivor))
	must(t, f.lab.Start(survivor))
	f.heldBy(survivor)
	shows(survivor, "ha status", "1 of 2 nodes online")
	shows(survivor, "ha availability", "UNOBSERVED")
	labtest.Holds(t, 15*time.Second, "it serves for long enough to be no restart", func() bool { return f.lab.AskServer(t.Context(), front4) == survivor })

	t.Log("the return of quorum restarts nothing")
	operations := "grep -cE 'operation ended.*action=(start|stop)' /var/log/ha.log"
	before := f.sh(survivor, operations)
	must(t, f.lab.Start(lost))
	shows(survivor, "ha status", "backup: "+lost)
	shows(survivor, "ha "+labtest.Check, "HA OK")
	shows(lost, "ha availability "+lab.FrontAddress, ">= ")
	if after := f.sh(survivor, operations); after != before {
		t.Errorf("%s had run %s starts and stops, and now %s", survivor, before, after)
	}
}
