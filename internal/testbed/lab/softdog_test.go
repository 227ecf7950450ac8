package lab_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// Both hosts have soft_noboot in modprobe's configuration, and somebody else has loaded the module with it.
func TestSoftdogCountsOnlyIfItResets(t *testing.T) {
	tier.Release(t)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1, Witness: true, Kernel: labtest.Kernel(t)})
	must(t, l.Form(t.Context(), "patient"))
	on := func(host, script string) string { return labtest.Shell(t, l, host, script) }
	configure := func(watchdog string) {
		const text = "cluster %q {\ndetection = \"patient\"\n%s\n}\nnode \"host3\" { witness = true }\n"
		must(t, l.Apply(t.Context(), fmt.Sprintf(text, l.Spec.Name, watchdog)+lab.ServiceConfig(lab.ProcessServer)))
	}
	await := func(host, what string, wanted func(*cluster.Member) bool) {
		t.Helper()
		_, err := l.Await(t.Context(), kernelPatience, host+" "+what, func(s *client.Status) bool {
			var state cluster.State
			text, _, err := l.Output(t.Context(), "host3", "curl", "--silent", "--unix-socket", client.SocketPath(""), "http://ha/v1/state")
			return err == nil && json.Unmarshal([]byte(text), &state) == nil && state.Member(host) != nil && l.AllOnline(s) && wanted(state.Member(host))
		})
		must(t, err)
	}
	isVerified := func(m *cluster.Member) bool { return m.WatchdogTimeout > 0 && !cluster.HasUnverifiedWatchdog(m) }
	restartDaemon := func(host string) {
		var former cluster.Incarnation
		await(host, "is online", func(m *cluster.Member) bool { former = m.Incarnation; return true })
		on(host, "kill -HUP $(pgrep -fx '(/usr/sbin/)?ha daemon')")
		await(host, "has a new daemon", func(m *cluster.Member) bool { return m.Incarnation != former && m.WatchdogTimeout > 0 })
	}
	const load = "rmmod softdog; echo options softdog soft_noboot=1 %s >/etc/modprobe.d/softdog.conf; sync; modprobe softdog"
	const watchdog = `watchdog = { device = "/dev/watchdog", timeout = "20s" }`

	// The kernel's log of host1 has lost the options. No argument of modprobe can undo the further one of host2.
	on("host1", fmt.Sprintf(load, "")+"; dmesg --clear")
	on("host2", fmt.Sprintf(load, "soft_reboot_cmd=recovery"))
	configure(watchdog)
	await("host1", "has a watchdog", isVerified)
	on("host1", "dmesg | grep 'soft_noboot=0 .*nowayout=0'")
	labtest.Eventually(t, kernelPatience, "host2 refuses its watchdog", func() bool {
		return strings.Contains(on("host2", "cat /var/log/ha.log"), "it has the option soft_reboot_cmd")
	})
	await("host2", "has no watchdog", func(m *cluster.Member) bool { return m.WatchdogTimeout == 0 })

	on("host2", "rm /etc/modprobe.d/softdog.conf; rmmod softdog; modprobe softdog")
	await("host2", "has a watchdog", isVerified)

	// A restart leaves the watchdog running only on a host that has a service.
	s, err := l.Await(t.Context(), kernelPatience, "the service runs", func(s *client.Status) bool { return lab.ServedBy(s) != "" })
	must(t, err)
	holder := lab.ServedBy(s)
	isListed := func() bool {
		return strings.Contains(on(holder, "ha ready || true"), "whether the watchdog of "+holder+" resets")
	}
	on(holder, "rm -f /etc/modprobe.d/softdog.conf; dmesg --clear")
	restartDaemon(holder)
	labtest.Holds(t, 5*time.Second, "the daemon remembers the options", func() bool { return !isListed() })

	// An older version leaves no record.
	on(holder, "rm /run/ha/softdog.json")
	restartDaemon(holder)
	labtest.Eventually(t, kernelPatience, "the watchdog is not verified", isListed)

	on(holder, "echo options softdog soft_noboot=1 >/etc/modprobe.d/softdog.conf")
	restartDaemon(holder)
	await(holder, "has reloaded its watchdog", isVerified)

	booted := boots(t, l)[holder]
	on(holder, "kill -STOP $(pgrep -fx '(/usr/sbin/)?ha daemon')")
	labtest.Eventually(t, kernelPatience, holder+" is reset", func() bool { return boots(t, l)[holder] > booted })
	if console, _ := os.ReadFile(l.Console(holder)); !strings.Contains(string(console), "softdog: Initiating system reboot") {
		t.Errorf("softdog has not reset %s:\n%s", holder, console)
	}
}
