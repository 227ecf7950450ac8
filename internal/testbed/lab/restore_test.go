package lab_test

import (
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// A network manager removes the addresses that it does not know when it reconfigures an interface.
func TestRemovedAddressRestartsNothing(t *testing.T) {
	tier.Release(t)
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	must(t, l.Form(t.Context(), "patient"))
	must(t, l.Apply(t.Context(), l.BaseConfig("patient")+`
resource "vip" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24" }
}
resource "app" {
  agent  = "ha:process"
  params = { command = "sleep 7777" }
}
group "site" { members = ["vip", "app"] }
`))
	s, err := l.Await(t.Context(), time.Minute, "the start", func(s *client.Status) bool { return lab.PlaceOf(s, "app") != "" })
	must(t, err)
	sh := func(script string) string { return labtest.Shell(t, l, lab.PlaceOf(s, "app"), script) }
	present := func() bool { return strings.Contains(sh("ip address"), "10.77.1.100") }
	const remove, pid = "ip address del 10.77.1.100/24 dev link1", "pgrep -f 'sleep 777[7]'"
	before := sh(pid)
	for _, first := range []string{"ha wait", "true", "true", "systemctl reload ha; until ha wait; do sleep 0.2; done"} {
		sh(first + "; " + remove)
		labtest.Eventually(t, time.Minute, "the address to return", present)
	}
	if sh("ha wait"); sh(pid) != before {
		t.Errorf("the service was restarted:\n%s", sh("ha events"))
	}

	sh("ha resource unmanage vip; ha wait; " + remove)
	_, err = l.Await(t.Context(), time.Minute, "the failure", func(s *client.Status) bool { return len(s.Failures) > 0 })
	if must(t, err); present() {
		t.Error("an unmanaged address was added again")
	}
}
