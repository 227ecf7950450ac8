package acceptance

import (
	"net/netip"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// awaitSite waits until a resource is on another node than not, and the client gets a page from its address.
func awaitSite(t *testing.T, l *lab.Lab, resource string, address netip.Addr, not string) (holder string) {
	t.Helper()
	asked := lab.NodeName(1)
	if not == asked {
		asked = lab.NodeName(2)
	}
	labtest.Eventually(t, patience, "another host than "+not+" serves", func() bool {
		s, err := l.StatusOn(t.Context(), asked)
		if err != nil {
			return false
		}
		holder = lab.PlaceOf(s, resource)
		return holder != "" && holder != not && l.AskServer(t.Context(), address) != ""
	})
	return holder
}

// TestProtect follows the README: two hosts with nginx, no fence device, and three commands.
func TestProtect(t *testing.T) {
	tier.Quick(t)
	Need(t, "nginx-light")
	t.Parallel()
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	run := func(host, commands string) string {
		t.Helper()
		out, err := shell(t.Context(), l, host, withToken(t, l, commands))
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	says := func(command string, want ...string) {
		t.Helper()
		out := run("host1", command+" 2>&1 || echo exit $?")
		for _, w := range want {
			if !strings.Contains(out, w) {
				t.Errorf("%s does not say %q:\n%s", command, w, out)
			}
		}
	}
	const process, protect = "systemctl show --property MainPID nginx", "ha protect nginx --address 10.77.1.100"
	before := run("host1", "mkdir -p /var/log/nginx; systemctl enable --now --quiet nginx; "+process)
	run("host2", "mkdir -p /var/log/nginx; systemctl enable --quiet nginx")
	run("host1", "ha init --name web --link 10.77.1.1")
	run("host2", "ha join 10.77.1.1 --token TOKEN")

	says("ha protect nginx --address 10.77.1.2 --takeover vrrp --yes", "10.77.1.2 is in use", "exit 1")
	says(protect+" --yes", "--takeover vrrp gives a failover without fencing", "exit 2")
	says(protect+" --takeover vrrp --yes; echo exit $?", "http://127.0.0.1/ returns", `takeover = "vrrp"`, "nginx is protected", "exit 0")
	if after := run("host1", process); after != before {
		t.Errorf("nginx was restarted: %s, then %s", before, after)
	}
	for _, host := range l.Nodes() {
		if got := run(host, "systemctl show --value --property UnitFileState --property Before nginx"); !strings.Contains(got, "disabled") || !strings.Contains(got, "linux-ha-units.target") {
			t.Errorf("on %s, nginx is still enabled or lacks the drop-in: %s", host, got)
		}
	}
	says("ha "+labtest.Check, "HA OK")
	holder := awaitSite(t, l, "nginx-ip", lab.ServiceTarget.Addr(), "none")
	if err := l.Crash(holder); err != nil {
		t.Fatal(err)
	}
	awaitSite(t, l, "nginx-ip", lab.ServiceTarget.Addr(), holder)
}

func TestHAProxy(t *testing.T) {
	tier.Release(t)
	Need(t, "haproxy")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	labtest.Serve(t, l, lab.Client, lab.ServerProgram, "8080")
	Follow(t, l, "haproxy.md")
	hung := awaitSite(t, l, "proxy-ip", lab.ServiceTarget.Addr(), "none")
	labtest.Shell(t, l, hung, "kill -STOP $(systemctl show --value --property MainPID haproxy | xargs pgrep --parent)")
	holder := awaitSite(t, l, "proxy-ip", lab.ServiceTarget.Addr(), hung)
	if _, err := l.Await(t.Context(), patience, "HAProxy is restarted", func(s *client.Status) bool { return len(s.Services[0].On) == 2 }); err != nil {
		t.Fatal(err)
	}
	if err := l.Crash(holder); err != nil {
		t.Fatal(err)
	}
	awaitSite(t, l, "proxy-ip", lab.ServiceTarget.Addr(), holder)
}

func TestBIRD(t *testing.T) {
	tier.Release(t)
	Need(t, "bird2", "nginx-light")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 2})
	Follow(t, l, "bird.md")
	labtest.Serve(t, l, lab.Client, "sh", "-c", "mkdir /run/bird; exec bird -f")
	routed := netip.MustParseAddr("10.77.9.100")
	silent := awaitSite(t, l, "site-ip", routed, "none")
	labtest.Shell(t, l, silent, "birdc disable bgp1")
	holder := awaitSite(t, l, "site-ip", routed, silent)
	labtest.Shell(t, l, silent, "birdc enable bgp1")
	if err := l.Crash(holder); err != nil {
		t.Fatal(err)
	}
	awaitSite(t, l, "site-ip", routed, holder)
}
