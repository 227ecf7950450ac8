package systemd

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// These are parts of TestUnits, and run under its systemd.

type host struct {
	*testing.T
	agent   *Agent
	notices chan event.ResourceNotice
}

// newHost installs units, given as name and text, and returns an agent for them.
func newHost(t *testing.T, units map[string]string) *host {
	h := &host{T: t, notices: make(chan event.ResourceNotice, 1000)}
	for name, text := range units {
		if err := os.WriteFile("/etc/systemd/system/"+name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	h.systemctl("daemon-reload")
	h.agent = New(Options{Notices: func(n event.ResourceNotice) { h.notices <- n }})
	t.Cleanup(h.agent.Close)
	return h
}

func (h *host) systemctl(args ...string) {
	h.Helper()
	if out, err := exec.Command("systemctl", args...).CombinedOutput(); err != nil {
		h.Errorf("systemctl %v: %v\n%s", args, err, out)
	}
}

func (h *host) run(unit, action string, limit time.Duration) event.Result {
	ctx, cancel := context.WithTimeout(h.Context(), limit)
	defer cancel()
	return h.agent.Run(ctx, event.Operation{Name: unit, Agent: cluster.Agent{Class: "systemd", Type: unit}, Action: action})
}

func (h *host) expect(unit, action string, code int) {
	h.Helper()
	if r := h.run(unit, action, time.Minute); r.Code != code || r.Status != cluster.StatusDone {
		h.Errorf("%s %s: %+v, want code %d", action, unit, r, code)
	}
}

func testTimeouts(t *testing.T) {
	const s = time.Second
	h := newHost(t, map[string]string{
		"plain.service":   "[Service]\nExecStart=/bin/sleep 600\n",
		"steps.service":   "[Service]\nExecStartPre=/bin/true\nExecStart=/bin/sleep 600\nExecStop=/bin/true\nExecStop=/bin/true\nExecStopPost=/bin/true\nTimeoutStartSec=7\nTimeoutStopSec=10\n",
		"endless.service": "[Service]\nExecStart=/bin/sleep 600\nTimeoutStartSec=infinity\nTimeoutStopSec=1year\n",
		"srv.mount":       "[Mount]\nWhat=tmpfs\nWhere=/srv\nType=tmpfs\nTimeoutSec=5\n",
		"all.target":      "[Unit]\nDescription=All\n",
	})
	for unit, want := range map[string][2]Timeout{
		"plain":      {{"TimeoutStartSec", 90 * s, 120 * s}, {"TimeoutStopSec", 90 * s, 390 * s}},
		"steps":      {{"TimeoutStartSec", 7 * s, 44 * s}, {"TimeoutStopSec", 10 * s, 100 * s}},
		"endless":    {{"TimeoutStartSec", 0, time.Hour}, {"TimeoutStopSec", 8766 * time.Hour, 24 * time.Hour}},
		"srv.mount":  {{"TimeoutSec", 5 * s, 35 * s}, {"TimeoutSec", 5 * s, 50 * s}},
		"all.target": {{"", 0, time.Hour}, {"", 0, time.Hour}},
	} {
		got, err := h.agent.Timeouts(t.Context(), unit)
		if err != nil || got["start"] != want[0] || got["stop"] != want[1] {
			t.Errorf("%s: %v, %v; want %v", unit, got, err, want)
		}
	}
}

func testRemainingProcesses(t *testing.T) {
	h := newHost(t, map[string]string{
		"stubborn.service": "[Service]\nType=forking\nExecStart=/bin/sh -c 'trap \"\" TERM; sleep 600 &'\nTimeoutStopSec=50ms\nSendSIGKILL=no\n",
		"parent.service":   "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -c 'sleep 600 &'\nKillMode=process\n",
		"script.service":   "[Service]\nType=forking\nGuessMainPID=no\nRemainAfterExit=yes\nExecStart=/bin/sh -c 'trap \"\" TERM; sleep 600 &'\nExecStop=/bin/true\nKillMode=process\n",
		"wrapped.service":  "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -c 'sleep 600 &'\nExecStop=/bin/false\nKillMode=process\n",
		"unkilled.service": "[Service]\nExecStart=/bin/sleep 600\nExecStop=/bin/false\nKillMode=none\n",
	})
	for name, want := range map[string]int{"script": cluster.CodeOK, "wrapped": cluster.CodeHalfStarted, "unkilled": cluster.CodeOK} {
		h.expect(name, "start", cluster.CodeOK)
		r := h.run(name, "stop", 6*time.Second)
		if left := processesOf("/system.slice/" + name + ".service"); r.Code != want || left != nil {
			t.Errorf("the stop of %s leaves %v: %+v", name, left, r)
		}
	}

	h.expect("stubborn", "start", cluster.CodeOK)
	if r := h.run("stubborn", "stop", 3*time.Second); r.Code == cluster.CodeOK {
		t.Error("a stop succeeds while the unit's process runs")
	}
	if out, err := exec.Command("sh", "-c", "kill -KILL $(cat /sys/fs/cgroup/system.slice/stubborn.service/cgroup.procs)").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	h.expect("stubborn", "stop", cluster.CodeOK)

	h.expect("parent", "start", cluster.CodeOK)
	h.expect("parent", "stop", cluster.CodeOK)
	if processesOf("/system.slice/parent.service") == nil {
		t.Error("the stop has ended a child that the unit means to leave")
	}
}

func testEndAfterReload(t *testing.T) {
	h := newHost(t, map[string]string{"ending.service": "[Service]\nExecStart=/bin/sleep 600\n"})
	for _, command := range []string{"stop", "kill --signal TERM", "kill --signal KILL"} {
		h.expect("ending", "start", cluster.CodeOK)
		var ending sync.WaitGroup
		ending.Go(func() { h.systemctl(strings.Fields(command + " ending")...) })
		if err := h.agent.awaitNewWorker(t.Context(), "ending.service", nil, 30*time.Second); !strings.Contains(fmt.Sprint(err), "has stopped") {
			t.Errorf("%s: %v", command, err)
		}
		ending.Wait()
	}
}

func testOwnRestart(t *testing.T) {
	const unit = "exiting.service"
	h := newHost(t, map[string]string{
		unit: "[Service]\nExecStart=/bin/sh -c 'until rm /run/exit; do sleep 0.1; done; exit 1'\nExecReload=/bin/true\nRestart=on-failure\n",
	})
	monitor := event.Operation{Name: unit, Agent: cluster.Agent{Class: "systemd", Type: unit}, Action: "monitor", Interval: time.Minute}
	for _, c := range []struct{ reloaded, needsGrant, runs bool }{{true, false, true}, {false, false, false}, {true, true, false}} {
		h.expect(unit, "start", cluster.CodeOK)
		if c.reloaded {
			if _, err := h.agent.ReloadIfActive(t.Context(), unit, c.needsGrant); err != nil {
				t.Fatal(err)
			}
		}
		if err := writeRunFile("/run/exit", ""); err != nil {
			t.Fatal(err)
		}
		h.agent.AwaitExit(t.Context(), unit)
		if r := h.agent.Run(t.Context(), monitor); (r.Code == cluster.CodeOK) != c.runs {
			t.Errorf("%+v: %+v", c, r)
		}
	}

	h.expect(unit, "start", cluster.CodeOK)
	// No monitor converts the drop-in of an earlier release while the unit is in maintenance.
	h.must(writeRunFile(dropInPath(unit), "[Service]\nRestart=no\n\n[Unit]\nBefore=ha.service\n"))
	h.must(h.agent.reload(t.Context()))
	for _, want := range []string{"on-failure", "no"} {
		if err := h.agent.Guard(t.Context(), []Use{{Unit: unit, Lifted: want != "no"}}); err != nil {
			t.Fatal(err)
		}
		properties, err := h.agent.properties(t.Context(), unit)
		h.must(err)
		if properties["Restart"] != want {
			t.Errorf("Restart=%v; want %s", properties["Restart"], want)
		}
		if before := names(properties, "Before"); slices.Contains(before, "ha.service") || !slices.Contains(before, orderTarget) {
			t.Errorf("Before=%v; want %s, and not ha.service", before, orderTarget)
		}
	}
	h.expect(unit, "stop", cluster.CodeOK)
}

func testReexec(t *testing.T) {
	h := newHost(t, map[string]string{"app.service": "[Service]\nExecStart=/bin/sleep 600\n"})
	during := func(operations func()) {
		over := make(chan struct{})
		go func() {
			defer close(over)
			for range 3 {
				exec.Command("systemctl", "daemon-reexec").Run() // it may itself meet the previous one
			}
		}()
		for {
			operations()
			select {
			case <-over:
				return
			default:
			}
		}
	}
	during(func() {
		h.expect("app", "start", cluster.CodeOK)
		h.expect("app", "stop", cluster.CodeOK)
	})
	h.expect("app", "start", cluster.CodeOK)
	during(func() { h.expect("app", "monitor", cluster.CodeOK) })
	h.expect("app", "stop", cluster.CodeOK)
}

// testBusRestart has jobs end while the bus is down, so that their results never arrive.
func testBusRestart(t *testing.T) {
	const stopBus = "/bin/systemctl stop --job-mode=ignore-dependencies dbus.socket dbus.service"
	h := newHost(t, map[string]string{
		"good.service": "[Service]\nExecStartPre=" + stopBus + "\nExecStart=/bin/sleep 600\nExecStop=" + stopBus + "\n",
		"bad.service":  "[Service]\nExecStartPre=" + stopBus + "\nExecStartPre=/bin/false\nExecStart=/bin/sleep 600\n",
	})
	overBus := func() {
		h.systemctl("reset-failed")
		h.systemctl("start", "dbus.socket", "dbus.service")
		h.agent = New(h.agent.o)
		t.Cleanup(h.agent.Close)
	}
	h.expect("good", "start", cluster.CodeOK)
	overBus()
	h.expect("good", "stop", cluster.CodeOK)
	overBus()
	h.expect("bad", "start", cluster.CodeError)

	// A watched unit is monitored once the connection is lost: its failure would go unnoticed.
	overBus()
	h.expect("app", "start", cluster.CodeOK)
	h.systemctl("restart", "dbus.service")
	for timeout := time.After(time.Minute); ; {
		select {
		case n := <-h.notices:
			if n.Name == "app" && strings.Contains(n.Reason, "connection") {
				h.expect("app", "monitor", cluster.CodeOK)
				return
			}
		case <-timeout:
			t.Fatal("no notice after the connection was lost")
		}
	}
}

func TestExceeds(t *testing.T) {
	for _, c := range []struct {
		unit  Timeout
		limit time.Duration
		want  bool
	}{
		{sequence("TimeoutStopSec", 90e6, 4), 89 * time.Second, true},
		{sequence("TimeoutStopSec", 90e6, 4), 90 * time.Second, false},
		{sequence("TimeoutStopSec", 1<<64-1, 4), time.Minute, true},
		{sequence("TimeoutStopSec", 1<<64-1, 4), time.Hour, false},
		{timeoutsOf(nil)["stop"], time.Second, false},
	} {
		if got := c.unit.Exceeds(c.limit); got != c.want {
			t.Errorf("%+v exceeds %v: %t", c.unit, c.limit, got)
		}
	}
}

// testRestartByHand: between its stop and its start, a unit is inactive and has a job.
func testRestartByHand(t *testing.T) {
	h := newHost(t, map[string]string{
		"front.service": server + "[Unit]\nAfter=back.service\n",
		"back.service":  server + "ExecStartPre=/bin/sh -c 'while [ -e /run/held ]; do sleep 0.01; done'\n",
	})
	h.expect("front", "start", cluster.CodeOK)
	h.must(os.WriteFile("/run/held", nil, 0o644))
	h.systemctl("restart", "--no-block", "back", "front")
	h.until("front has stopped", func() bool {
		s, err := h.agent.withParts(t.Context(), "front.service")
		return err == nil && s[0].stopped()
	})
	h.expect("front", "monitor", cluster.CodeNotRunning) // a probe

	monitor := event.Operation{Name: "front", Agent: cluster.Agent{Class: "systemd", Type: "front"}, Action: "monitor", Interval: time.Minute}
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if r := h.agent.Run(ctx, monitor); r.Code == cluster.CodeNotRunning {
		t.Errorf("the monitor has not waited for the start: %+v", r)
	}
	h.must(os.Remove("/run/held"))
	if r := h.agent.Run(t.Context(), monitor); r.Code != cluster.CodeOK {
		t.Errorf("after the restart: %+v", r)
	}
}
