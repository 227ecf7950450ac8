package lab_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// TestOCFSpares takes from the spare what ocf:heartbeat:podman and VirtualDomain need, and asks 'ha ready'.
func TestOCFSpares(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, slices.Concat(lab.ContainerPrograms, lab.VMPrograms)...)
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	guest, err := l.NewVM(t.Context(), "mail")
	must(t, err)
	must(t, l.ConfigurePodman(t.Context()))
	for _, host := range l.Nodes() {
		must(t, l.ConfigureLibvirt(t.Context(), host))
		labtest.Shell(t, l, host, "systemctl start libvirtd; virsh domcapabilities; cp "+guest.XML+" /etc/mail.xml")
	}
	must(t, l.Form(t.Context(), "patient"))
	must(t, l.BuildImage(t.Context(), "host1", "localhost/shop:1", "shop"))
	must(t, l.WriteFile(t.Context(), "host1", "/root/cluster.hcl", l.BaseConfig("patient")+`
resource "shop" {
  agent = "ocf:heartbeat:podman"
  params = {
    image       = "localhost/shop:1"
    run_opts    = "--pull never --network host --cgroups disabled --stop-signal KILL"
    monitor_cmd = "sleep 0"
  }
  op "start" { timeout = "2min" }
  op "monitor" { interval = "10s" }
}
resource "mail" {
  agent  = "ocf:heartbeat:VirtualDomain"
  params = { config = "/etc/mail.xml" }
  op "start" { timeout = "2min" }
  op "monitor" { interval = "10s" }
}
group "site" { members = ["shop", "mail"] }
location "site-on-host1" {
  resource = "site"
  node     = "host1"
  score    = 100
}
`))
	// Each is repeated, because a busy machine may exceed the time of a validation.
	shows := func(args string, want ...string) {
		t.Helper()
		var out string
		_, err := l.AwaitEvery(t.Context(), 2*time.Minute, time.Second, strings.Join(want, ", "), func(*client.Status) bool {
			out = labtest.Shell(t, l, "host1", "ha "+args+" 2>&1 && echo exit 0 || echo exit $?")
			return !slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(out, w) })
		})
		t.Logf("# ha %s\n%s", args, out)
		must(t, err)
	}
	onSpare := func(script string) string { return labtest.Shell(t, l, "host2", script) }
	const noImage = "base image, localhost/shop:1, could not be found"
	const statusAfterReady = "ready >/dev/null || :; ha status" // which triggers an inspection

	shows("plan /root/cluster.hcl", "on host2: "+noImage, "run twice on one disk", "get that node fenced", "paused guest", `"ha:vm"`)
	shows("apply --yes /root/cluster.hcl && ha wait site started", "exit 0")
	shows("ready", noImage, "exit 3")
	shows(statusAfterReady, "host2 could not start shop: "+noImage)
	must(t, l.BuildImage(t.Context(), "host2", "localhost/shop:1", "shop"))
	shows("ready", "exit 0")

	onSpare("systemctl stop 'libvirtd*.socket' libvirtd.service")
	shows("ready", "libvirt is not available", "exit 3")
	shows(statusAfterReady, "host2 could not start mail: libvirt is not available")
	onSpare("systemctl start libvirtd.socket")
	shows("ready", "tolerates the failure of any one node")
	onSpare("systemctl stop libvirtd.service") // a validation that was under way may have met the new socket
	shows("ready", "exit 0")
	if state := onSpare("systemctl is-active libvirtd.service || true; podman ps --all --quiet"); state != "inactive" {
		t.Errorf("the validation has started something: %s", state)
	}
	onSpare("rm /etc/mail.xml")
	shows("plan /root/cluster.hcl", "on host2: Configuration file /etc/mail.xml does not exist")
}
