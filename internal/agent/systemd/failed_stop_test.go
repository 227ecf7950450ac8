package systemd

import (
	"errors"
	"os"
	"os/exec"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// monitorEvery runs a recurring monitor once, and expects the unit to be active.
func (h *host) monitorEvery(unit string, interval time.Duration) {
	h.Helper()
	op := event.Operation{Name: unit, Agent: cluster.Agent{Class: "systemd", Type: unit}, Action: "monitor", Interval: interval}
	if r := h.agent.Run(h.Context(), op); r.Code != cluster.CodeOK {
		h.Errorf("monitor %s: %+v", unit, r)
	}
}

// testFailedStop runs under the systemd of TestUnits.
func testFailedStop(t *testing.T) {
	const failsToStop = "ExecStop=/bin/false\n"
	const listener = "systemd-socket-activate --listen 127.0.0.1:8123 /bin/true"
	h := newHost(t, map[string]string{
		"stack.service":     wrapper + "ExecStop=/bin/test ! -e /run/typo\n",
		"hung.service":      wrapper + "ExecStop=/bin/sleep 600\nTimeoutStopSec=100ms\n",
		"tolerant.service":  wrapper + "ExecStop=-/bin/false\n",
		"forked.service":    wrapper + "ExecStart=/bin/sh -c '" + listener + " &'\n" + failsToStop,
		"daemon.service":    "[Service]\nType=forking\nRemainAfterExit=yes\nGuessMainPID=no\nExecStart=/bin/sh -c 'sleep 600 &'\n" + failsToStop,
		"helped.service":    wrapper + "ExecStart=/bin/sh -c 'sleep 600 &'\n" + failsToStop,
		"simple.service":    "[Service]\nRemainAfterExit=yes\nExecStart=/bin/sh -c 'until test -e /run/detached; do sleep 0.1; done'\n" + failsToStop,
		"whole.service":     wrapper + failsToStop + "[Unit]\nWants=piece.service\n",
		"piece.service":     server + "[Unit]\nPartOf=whole.service\n",
		"stacks.target":     "[Unit]\nWants=one-stack.service\n",
		"one-stack.service": wrapper + failsToStop + "[Unit]\nPartOf=stacks.target\n",
	})
	for unit, want := range map[string]int{
		"stack": cluster.CodeOK, "tolerant": cluster.CodeOK,
		"whole": cluster.CodeError, "hung": cluster.CodeError, "stacks.target": cluster.CodeError,
	} {
		h.expect(unit, "start", cluster.CodeOK)
		h.expect(unit, "stop", want)
	}

	// systemd knows the server of this unit. It has died in its cgroup, so nothing is left for the script to stop.
	h.expect("daemon", "start", cluster.CodeOK)
	h.monitorEvery("daemon", time.Minute)
	h.systemctl("kill", "daemon")
	h.until("the server has ended", func() bool { return processesOf("/system.slice/daemon.service") == nil })
	h.expect("daemon", "stop", cluster.CodeOK)

	// This script may have started more than the process that serves a port, whatever has become of that.
	for _, before := range [][]string{nil, {"stop", "forked"}, {"kill", "forked"}} {
		h.expect("forked", "start", cluster.CodeOK)
		h.monitorEvery("forked", time.Minute)
		if before != nil {
			h.systemctl(before...)
			h.until("the process has ended", func() bool { return processesOf("/system.slice/forked.service") == nil })
		}
		h.expect("forked", "stop", cluster.CodeHalfStarted)
		h.systemctl("reset-failed", "forked")
		h.expect("forked", "stop", cluster.CodeOK)
	}

	// This process serves nothing, so the script may have started the service elsewhere.
	for _, helperHasEnded := range []bool{false, true} {
		h.expect("helped", "start", cluster.CodeOK)
		if helperHasEnded {
			h.systemctl("kill", "helped")
			h.until("the helper has ended", func() bool { return processesOf("/system.slice/helped.service") == nil })
			h.monitorEvery("helped", time.Minute)
		}
		h.expect("helped", "stop", cluster.CodeHalfStarted)
		h.expect("helped", "monitor", cluster.CodeError)
		h.expect("helped", "stop", cluster.CodeHalfStarted)
		h.systemctl("reset-failed", "helped")
		h.expect("helped", "monitor", cluster.CodeNotRunning)
	}

	h.must(os.WriteFile("/run/typo", nil, 0o644))
	h.systemctl("start", "stack") // The cluster adopts it.
	h.expect("stack", "stop", cluster.CodeError)
	h.agent = New(h.agent.o)
	defer h.agent.Close()
	h.expect("stack", "monitor", cluster.CodeError) // After "not running", it would start elsewhere.
	h.expect("stack", "stop", cluster.CodeError)
	h.systemctl("reset-failed", "stack")
	h.expect("stack", "monitor", cluster.CodeNotRunning)

	h.expect("stack", "start", cluster.CodeOK)
	h.systemctl("stop", "stack")
	h.expect("stack", "stop", cluster.CodeError)

	// A cleanup after the repair repeats the stop command.
	h.must(os.Remove("/run/typo"))
	h.expect("stack", "monitor", cluster.CodeError)
	h.expect("stack", "stop", cluster.CodeOK)
	h.expect("stack", "monitor", cluster.CodeNotRunning)

	// The unit is rewritten for a server in the foreground, and that crashes.
	h.expect("stack", "start", cluster.CodeOK)
	h.must(os.WriteFile("/etc/systemd/system/stack.service", []byte(server), 0o644))
	h.systemctl("daemon-reload")
	h.systemctl("restart", "stack")
	h.kill("stack", "KILL")
	h.expect("stack", "stop", cluster.CodeOK)

	// The start of this unit ends while its command still runs.
	h.expect("simple", "start", cluster.CodeOK)
	h.monitorEvery("simple", time.Minute)
	h.must(os.WriteFile("/run/detached", nil, 0o644))
	h.until("the command has exited", func() bool { return processesOf("/system.slice/simple.service") == nil })
	h.expect("simple", "monitor", cluster.CodeOK)
	h.expect("simple", "stop", cluster.CodeError)
}

// testForegroundCommand runs under the systemd of TestUnits. Its docker runs until the file /run/front/NAME
// is removed, and then exits with the given status.
func testForegroundCommand(t *testing.T) {
	const remains = "[Service]\nRemainAfterExit=yes\nWorkingDirectory=/run/front\n"
	const docker = "#!/bin/sh\ntest $1 != hanging || trap '' TERM\ntouch $1\nwhile test -e $1; do sleep 0.05; done\nexit $2\n"
	h := newHost(t, map[string]string{
		"attached.service": remains + "ExecStart=/opt/front/docker %N 143\nExecStop=/bin/rm %N\nExecStop=/bin/sleep 0.5\n",
		"refusing.service": remains + "ExecStart=/opt/front/docker %N 143\nExecStop=/bin/false\n",
		"hanging.service":  remains + "ExecStart=/opt/front/docker %N 0\nExecStop=-/bin/sleep 600\nTimeoutStopSec=100ms\n",
		"detached.service": remains + "ExecStart=/opt/front/docker %N 0\nExecStop=/bin/false\n",
		"mistyped.service": remains + "ExecStart=/opt/front/docker %N 1\nExecStop=/bin/false\n",
		"plain.service":    remains + "ExecStart=/bin/sh /opt/front/docker %N 0\nExecStop=/bin/kill $MAINPID\n",
	})
	h.must(errors.Join(os.Mkdir("/run/front", 0o755), os.Mkdir("/opt/front", 0o755)))
	h.must(os.WriteFile("/opt/front/docker", []byte(docker), 0o755))
	start := func(unit string, interval time.Duration) {
		t.Helper()
		h.expect(unit, "start", cluster.CodeOK)
		h.until("the command runs", func() bool { return checkExists("/run/front/"+unit) == nil })
		h.monitorEvery(unit, interval)
	}
	end := func(unit string) {
		t.Helper()
		h.must(os.Remove("/run/front/" + unit))
		h.until("the command has exited", func() bool {
			s, err := h.agent.withParts(t.Context(), Unit(unit))
			return err == nil && s[0].properties["MainPID"] == uint32(0) && !s.changing()
		})
	}
	const outlasted = time.Microsecond

	start("attached", outlasted)
	h.expect("attached", "stop", cluster.CodeOK)
	h.expect("attached", "monitor", cluster.CodeNotRunning)
	start("attached", outlasted)
	h.systemctl("stop", "attached")
	h.expect("attached", "stop", cluster.CodeOK)

	// The client is killed, and its container remains.
	start("attached", outlasted)
	h.kill("attached", "KILL")
	h.expect("attached", "monitor", cluster.CodeError)
	h.expect("attached", "stop", cluster.CodeOK)
	if checkExists("/run/front/attached") == nil {
		t.Error("the container still runs")
	}

	start("refusing", time.Minute)
	h.expect("refusing", "stop", cluster.CodeError)
	h.systemctl("daemon-reload")
	h.expect("refusing", "monitor", cluster.CodeError)
	h.expect("refusing", "stop", cluster.CodeError)

	start("hanging", time.Minute)
	h.expect("hanging", "stop", cluster.CodeError)

	start("detached", outlasted)
	end("detached")
	h.expect("detached", "stop", cluster.CodeError)

	start("mistyped", time.Minute)
	end("mistyped")
	h.expect("mistyped", "stop", cluster.CodeHalfStarted)

	// This server crashes before a monitor has seen it last.
	start("plain", time.Minute)
	h.kill("plain", "KILL")
	h.expect("plain", "stop", cluster.CodeOK)
	h.must(os.Remove("/run/front/plain"))

	start("plain", outlasted)
	end("plain")
	h.monitorEvery("plain", time.Minute)
	h.expect("plain", "stop", cluster.CodeOK)
}

// testFailedStart runs under the systemd of TestUnits. The file /run/outside/NAME stands for a container.
func testFailedStart(t *testing.T) {
	const outside = "[Unit]\nAssertPathExists=/run/ha/units/%n\n[Service]\nType=oneshot\nRemainAfterExit=yes\nWorkingDirectory=/run/outside\nExecStart=/bin/touch %N\n"
	const remains = "[Service]\nRemainAfterExit=yes\nExecStop=/bin/false\n"
	const down = "ExecStop=/bin/test ! -e typo\nExecStop=/bin/rm -f %N\n"
	h := newHost(t, map[string]string{
		"half.service":     outside + "ExecStart=/bin/test ! -e broken\n" + down,
		"compose.service":  outside + "ExecStart=/run/outside/docker\n" + down,
		"unending.service": outside + "ExecStart=/bin/sleep 600\n" + down,
		"homeless.service": outside + "ExecStart=/run/outside/docker\nWorkingDirectory=/missing\n" + down,
		"stuck.service":    outside + "ExecStart=/bin/false\nExecStop=/bin/sleep 600\nTimeoutStopSec=100ms\n",
		"ordinary.service": wrapper + "ExecStart=/bin/false\nExecStop=/bin/false\n",
		"absent.service":   remains + "Type=oneshot\nExecStart=/missing pull\nExecStart=/missing up\n",
		"daemon.service":   remains + "Type=forking\nExecStart=/missing\n",
		"unready.service":  remains + "Type=oneshot\nExecStartPre=/bin/false\nExecStart=/bin/true\n",
		"unset.service":    remains + "Type=oneshot\nEnvironmentFile=/missing\nExecStart=/bin/true\n",
		"late.service":     remains + "Type=oneshot\nExecStart=/bin/true\nExecStart=/missing\n",
	})
	expectEnded := func(unit string) {
		t.Helper()
		h.expect(unit, "stop", cluster.CodeOK)
		h.expectStopped(true, unit)
		if checkExists("/run/outside/"+unit) == nil {
			t.Errorf("what %s has started still runs", unit)
		}
	}
	h.must(writeRunFile("/run/outside/broken", ""))
	h.expect("half", "start", cluster.CodeError)
	expectEnded("half")
	h.expect("half", "start", cluster.CodeError) // It has its own commands again.
	expectEnded("half")
	h.expect("compose", "start", cluster.CodeError)
	expectEnded("compose")

	h.must(h.agent.hold("unending.service"))
	h.systemctl("start", "--no-block", "unending")
	h.until("its start has begun", func() bool { return checkExists("/run/outside/unending") == nil })
	expectEnded("unending")

	for unit, want := range map[string]int{
		"ordinary": cluster.CodeHalfStarted, "late": cluster.CodeHalfStarted, "stuck": cluster.CodeError,
		"homeless": cluster.CodeOK, "absent": cluster.CodeOK, "daemon": cluster.CodeOK,
		"unready": cluster.CodeOK, "unset": cluster.CodeOK,
	} {
		h.expect(unit, "start", cluster.CodeError)
		h.expect(unit, "stop", want)
	}
	h.expect("stuck", "monitor", cluster.CodeError)

	// A daemon dies after each of these steps of a stop.
	for _, interrupt := range []func(unit string) error{
		func(unit string) error { return writeRunFile(emptyStartPath(unit), emptyStartText) },
		func(unit string) error { return h.agent.startEmpty(t.Context(), unit) },
	} {
		for _, unit := range []string{"half", "absent"} {
			h.expect(unit, "start", cluster.CodeError)
			h.must(interrupt(Unit(unit)))
			h.expect(unit, "monitor", cluster.CodeError)
			expectEnded(unit)
			h.expect(unit, "monitor", cluster.CodeNotRunning)
		}
	}

	// A typing error fails both commands, also in a restart by hand.
	h.must(os.Remove("/run/outside/broken"))
	h.expect("half", "start", cluster.CodeOK)
	h.must(errors.Join(writeRunFile("/run/outside/broken", ""), writeRunFile("/run/outside/typo", "")))
	if exec.Command("systemctl", "restart", "half").Run() == nil {
		t.Error("the restart succeeds")
	}
	h.expect("half", "monitor", cluster.CodeError)
	h.expect("half", "stop", cluster.CodeHalfStarted)

	// This unit has never been active, but its first command has started something.
	h.expect("compose", "start", cluster.CodeError)
	for range 2 { // A cleanup probes and stops it again.
		h.expect("compose", "monitor", cluster.CodeError) // After "not running", it would start elsewhere.
		h.expect("compose", "stop", cluster.CodeHalfStarted)
	}
	h.must(os.Remove("/run/outside/typo"))
	expectEnded("compose")
	h.expect("compose", "monitor", cluster.CodeNotRunning)

	h.expect("ordinary", "monitor", cluster.CodeError)
	h.systemctl("reset-failed", "ordinary")
	h.expect("ordinary", "monitor", cluster.CodeNotRunning)
}
