package lab_test

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// wrongDevice switches something else than host2.
const wrongDevice = `fence_device "wrong" {
  agent  = "fence_dummy"
  hosts  = ["host2"]
  params = { status_file = "/run/elsewhere" }
}`

// host2 reboots all the same, because it resets itself.
func TestAFencingTestExposesAWrongDevice(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, "/usr/sbin/fence_dummy")
	for _, others := range [][]string{{"host1"}, {"host1", "host3"}} {
		t.Run(fmt.Sprint(len(others)+1, " nodes"), func(t *testing.T) {
			l := formWith(t, len(others)+1, "", powerOfEach(others, nil)+wrongDevice)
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
			labtest.Shell(t, l, "host1", `ha fence history --json | grep '"outcome": *"false success"'
				ha config show | sed 's/"wrong"/"renamed"/' >/tmp/c.hcl; ha apply --yes /tmp/c.hcl`)
			prints(t, l, patience, "host1", "ha resource cleanup renamed; ha fence devices || true", "renamed .* lies")
			prints(t, l, patience, "host1", "ha resource cleanup renamed --repaired; ha fence devices | grep -q lies || echo trusted", "trusted")
		})
	}
}

// A host that survives its fencing answers for the virtual IP until it resets itself.
func TestClientsLeaveAHostThatSurvivedItsFencing(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, "/usr/sbin/fence_dummy", "/usr/sbin/nft")
	for _, others := range [][]string{{"host1"}, {"host1", "host3"}} {
		t.Run(fmt.Sprint(len(others)+1, " nodes"), func(t *testing.T) {
			l := formWith(t, len(others)+1, "", powerOfEach(others, nil)+wrongDevice)
			labtest.Shell(t, l, "host1", `ha config show | sed 's|\(address *= "10.77.1.100/24"\)|\1\nannounce_interval = "0"|' >/tmp/c.hcl && ha apply -y /tmp/c.hcl && ha resource move site host2`)
			macOf := func(host string) string {
				return strings.TrimSpace(labtest.Shell(t, l, host, "cat /sys/class/net/link1/address"))
			}
			survivor := macOf("host2")
			labtest.Shell(t, l, lab.Client, fmt.Sprintf(`nft 'add table arp seen; add chain arp seen in { type filter hook input priority 0; }
				add rule arp seen in arp saddr ip %s arp daddr ip %[1]s arp saddr ether != %s counter'`, lab.ServiceTarget.Addr(), survivor))
			must(t, l.Pause("host2"))
			var holder string
			labtest.Eventually(t, patience, "the service has failed over", func() bool {
				if s, err := l.StatusOn(t.Context(), "host1"); err == nil {
					holder = lab.ServedBy(s)
				}
				return holder != "" && holder != "host2"
			})
			// The nine announcements of the start would hide a fault.
			prints(t, l, patience, lab.Client, "nft list table arp seen", `packets (9|\d\d+) `)
			entry := fmt.Sprint(lab.ServiceTarget.Addr(), " dev link1")
			labtest.Shell(t, l, lab.Client, "ip neigh replace "+entry+" nud stale lladdr "+survivor)
			must(t, l.Resume("host2"))
			prints(t, l, patience, lab.Client, "ip neigh show "+entry, macOf(holder))
		})
	}
}
