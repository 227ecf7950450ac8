package lab_test

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// callDevice runs the fence agent on the client, and returns what it printed.
func callDevice(t *testing.T, l *lab.Lab, action, host string) string {
	stdout, stderr, _ := l.Output(t.Context(), lab.Client, "fence_lab", "-o", action, "-n", host)
	return strings.TrimSpace(stdout + stderr)
}

func TestSlowFenceDeviceAndBoot(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	spec := lab.Spec{Nodes: 1, Links: 1, FenceTime: time.Second, BootTime: 3 * time.Second}
	l := labtest.Up(t, spec)
	begin, ended := time.Now(), make(chan string)
	go func() { ended <- callDevice(t, l, "reboot", "host1") }()
	labtest.Eventually(t, patience, "host1 boots", func() bool { return hostStatus(t, l, "host1").State == "booting" })
	if took := time.Since(begin); took < spec.FenceTime*9/10 {
		t.Errorf("the reset took effect after %v", took)
	}
	if said := <-ended; said != "" || time.Since(begin) < spec.FenceTime {
		t.Errorf("the agent ended after %v: %q", time.Since(begin), said)
	}
	if said := callDevice(t, l, "status", "host1"); said != "Status: ON" {
		t.Errorf("status of a host that boots: %q", said)
	}
	must(t, l.Start("host1"))
	if h := hostStatus(t, l, "host1"); h.State != "on" || h.Boots != 2 || h.Fenced != 1 || time.Since(begin) < spec.BootTime {
		t.Errorf("after %v: %+v", time.Since(begin), h)
	}
}

func TestDeadFenceDevice(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1})
	expect := func(action, host, want string) {
		t.Helper()
		if said := callDevice(t, l, action, host); !strings.Contains(said, want) {
			t.Errorf("%s %s: %q, want %q", action, host, said, want)
		}
	}
	must(t, l.FailFence("host1"))
	expect("off", "host1", "no answer")
	expect("status", "host2", "ON")
	must(t, l.Heal(""))
	expect("status", "host1", "ON")

	must(t, l.Blackout("host2"))
	expect("status", "host2", "no answer")
	must(t, l.Start("host2"))
	expect("status", "host2", "ON")
}

func TestGatewayAnswers(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	labtest.NeedPrograms(t, "ip", "ping")
	l := labtest.Up(t, lab.Spec{Nodes: 1, Links: 2, Gateway: true})
	answers := func() bool {
		_, _, err := l.Output(t.Context(), "host1", "sh", "-c", `ping -c 1 -W 0.5 "$(ip route show default | cut -d ' ' -f 3)"`)
		return err == nil
	}
	labtest.Eventually(t, patience, "the gateway answers", answers)
	must(t, l.Cut(lab.Cut{Host: "host1", Peer: lab.Gateway, Direction: lab.Both}))
	if answers() {
		t.Error("the gateway answers through a cut")
	}
	must(t, l.Cut(lab.Cut{Host: "host1", Direction: lab.Both, Unplug: true}))
	must(t, l.Heal(""))
	labtest.Eventually(t, patience, "the gateway answers again", answers)
}
