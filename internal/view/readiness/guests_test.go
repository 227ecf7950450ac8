package readiness

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

func TestAGuestThatCannotLeaveDependsOnItsHost(t *testing.T) {
	const guest = power + prefers + `resource "web" {; agent = "ha:vm"; params = { definition = file("/web.xml") }; };`
	f := started(factsOf(t, 2, guest))
	f.State = f.State.WithConfig(factsOf(t, 2, guest+`node "n1" { standby = true };`).State.Config)
	f.State.Member("n1").Declined = []cluster.Decline{{Resource: "web", Target: "n2", At: f.Now.Add(-time.Second), Count: 1}}
	f.Unable = map[Place]string{{"web", "n2"}: "libvirt is not running"}
	m := New(f)
	if own, other := m.WhatIf("node:n1").Outcome, m.WhatIf("node:n2").Outcome; own != report.Stops || other != report.Stays {
		t.Errorf("without its host it %v, and without the other it %v", own, other)
	}
}
