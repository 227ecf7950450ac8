package upgrade

import (
	"fmt"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// An instance is unhealthy while its host has /root/hold, which keeps a restart at its turn.
const heldClone = `resource "worker" {
  agent  = "ha:process"
  params = { command = "/bin/sleep infinity" }
  check {
    command = "/bin/sh -c '[ ! -e /root/hold ]'"
    on_fail = "withdraw"
  }
}
clone "workers" {
  resource = "worker"
  meta     = { stateless = true }
}
`

// duringRestart upgrades all nodes during the first turn of a rolling restart.
func duringRestart(t *testing.T, old string) {
	s := site{t, labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})}
	labtest.Share(t, s.lab, old)
	s.sh("host1", "cp "+labtest.Share(t, s.lab, labtest.Binary(t))+" new")
	for _, node := range s.lab.Nodes() {
		s.sh(node, put("old"))
	}
	if err := s.lab.Form(t.Context(), "patient"); err != nil {
		t.Fatal(err)
	}
	s.sh("host1", "ha config show >all.hcl; cat >>all.hcl <<'END'\n"+heldClone+"END\nha apply --yes all.hcl; ha wait; touch /root/hold")
	s.until("host1", "ha events | grep 'is unhealthy'")
	before := s.sh("host2", "pgrep -x sleep")
	s.sh("host1", "ha resource restart workers --wait 0")
	s.until("host1", "[ $(ha events | grep -c 'worker.* started on host1') = 2 ]")
	for _, node := range s.lab.Nodes() {
		s.sh(node, put("new")+"systemctl reload ha")
		s.until(node, "[ $(ha status | grep -c '^host.*online') = 2 ]")
	}
	s.until("host1", fmt.Sprintf("ha events | grep 'knows format %d'", cluster.Format))
	s.sh("host2", "pgrep -x sleep", before)
	s.sh("host1", "rm /root/hold; ha wait; ha events", "the restart of workers is complete")
	if s.sh("host2", "pgrep -x sleep") == before {
		t.Error("the second instance was not restarted")
	}
}
