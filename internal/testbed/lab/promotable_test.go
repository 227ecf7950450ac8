package lab_test

import (
	"os"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// An agent that nobody has changed says by crm_attribute which instance is fit to lead:
// one is promoted, and another one when its host dies. The tools that it calls answer in
// the middle of its operations.
func TestPromotableAgent(t *testing.T) {
	tier.Quick(t)
	if _, err := os.Stat("/usr/lib/ocf/resource.d/pacemaker/Stateful"); err != nil {
		t.Skip("the agent ocf:pacemaker:Stateful is not installed: pacemaker-resource-agents")
	}
	l := formCluster(t, "fast")
	must(t, l.Apply(t.Context(), l.BaseConfig("fast")+`
resource "state" {
  agent = "ocf:pacemaker:Stateful"
}

clone "states" {
  resource   = "state"
  promotable = true
}
`))
	var promoted string
	leads := func(other string) func(*client.Status) bool {
		return func(s *client.Status) bool {
			for _, r := range s.Resources {
				for _, m := range r.Members {
					for _, i := range m.On {
						if promoted = i.Node; i.Role == "promoted" && !i.Unknown && i.Node != other {
							return true
						}
					}
				}
			}
			return false
		}
	}
	await(t, l, "an instance is promoted", leads(""))
	first := promoted
	if out := labtest.Output(t, l, first, "/run/ha/sbin/crm_resource", "--locate", "--resource", "states"); !strings.Contains(out, "is running on: "+first+" Promoted") {
		t.Errorf("crm_resource on %s: %s", first, out)
	}
	must(t, l.Crash(first))
	await(t, l, "another instance is promoted", leads(first))
	if out := labtest.Output(t, l, promoted, "/run/ha/sbin/crm_mon", "-1", "--output-as=xml"); !strings.Contains(out, `role="Promoted"`) {
		t.Errorf("crm_mon on %s: %s", promoted, out)
	}
}
