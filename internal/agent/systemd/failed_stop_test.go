package systemd

import (
	"errors"
	"os"
	"os/exec"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

// testFailedStop runs under the systemd of TestUnits.
func testFailedStop(t *testing.T) {
	const failsToStop = "ExecStop=/bin/false\n"
	h := newHost(t, map[string]string{
		"stack.service":     wrapper + "ExecStop=/bin/test ! -e /run/typo\n",
		"hung.service":      wrapper + "ExecStop=/bin/sleep 600\nTimeoutStopSec=100ms\n",
		"tolerant.service":  wrapper + "ExecStop=-/bin/false\n",
		"forked.service":    wrapper + "ExecStart=/bin/sh -c 'sleep 600 &'\n" + failsToStop,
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

	// The server of this unit has died in its cgroup, so nothing is left for the script to stop.
	h.expect("forked", "start", cluster.CodeOK)
	h.systemctl("kill", "forked")
	h.until("the server has ended", func() bool { return processesOf("/system.slice/forked.service") == nil })
	h.run("forked", "monitor", time.Minute)
	h.expect("forked", "stop", cluster.CodeOK)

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

	// The unit is rewritten for a server in the foreground, and that crashes.
	h.must(os.Remove("/run/typo"))
	h.expect("stack", "start", cluster.CodeOK)
	h.must(os.WriteFile("/etc/systemd/system/stack.service", []byte(server), 0o644))
	h.systemctl("daemon-reload")
	h.systemctl("restart", "stack")
	h.kill("stack", "KILL")
	h.expect("stack", "stop", cluster.CodeOK)

	// The start of this unit ends while its command still runs.
	h.expect("simple", "start", cluster.CodeOK)
	h.must(os.WriteFile("/run/detached", nil, 0o644))
	h.until("the command has exited", func() bool { return processesOf("/system.slice/simple.service") == nil })
	h.expect("simple", "monitor", cluster.CodeOK)
	h.expect("simple", "stop", cluster.CodeError)
}

// testFailedStart runs under the systemd of TestUnits. The file /run/outside/NAME stands for a container.
func testFailedStart(t *testing.T) {
	const outside = "[Unit]\nAssertPathExists=/run/ha/units/%n\n[Service]\nType=oneshot\nRemainAfterExit=yes\nWorkingDirectory=/run/outside\nExecStart=/bin/touch %N\n"
	const down = "ExecStop=/bin/test ! -e typo\nExecStop=/bin/rm -f %N\n"
	h := newHost(t, map[string]string{
		"half.service":     outside + "ExecStart=/bin/test ! -e broken\n" + down,
		"compose.service":  outside + "ExecStart=/run/outside/docker\n" + down,
		"unending.service": outside + "ExecStart=/bin/sleep 600\n" + down,
		"ordinary.service": wrapper + "ExecStart=/bin/false\nExecStop=/bin/false\n",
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

	h.expect("ordinary", "start", cluster.CodeError)
	h.expect("ordinary", "stop", cluster.CodeOK)

	// A typing error fails both commands, also in a restart by hand.
	h.must(os.Remove("/run/outside/broken"))
	h.expect("half", "start", cluster.CodeOK)
	h.must(errors.Join(writeRunFile("/run/outside/broken", ""), writeRunFile("/run/outside/typo", "")))
	if exec.Command("systemctl", "restart", "half").Run() == nil {
		t.Error("the restart succeeds")
	}
	h.expect("half", "stop", cluster.CodeError)
	h.expect("compose", "start", cluster.CodeError)
	h.expect("compose", "stop", cluster.CodeError)
}
