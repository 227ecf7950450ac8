package systemd

import (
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
		"stack.service":     wrapper + "ExecStart=/bin/test ! -e /run/no-start\nExecStop=/bin/test ! -e /run/typo\n",
		"hung.service":      wrapper + "ExecStop=/bin/sleep 600\nTimeoutStopSec=100ms\n",
		"tolerant.service":  wrapper + "ExecStop=-/bin/false\n",
		"forked.service":    wrapper + "ExecStart=/bin/sh -c 'sleep 600 &'\n" + failsToStop,
		"whole.service":     wrapper + failsToStop + "[Unit]\nWants=piece.service\n",
		"piece.service":     server + "[Unit]\nPartOf=whole.service\n",
		"stacks.target":     "[Unit]\nWants=one-stack.service\n",
		"one-stack.service": wrapper + failsToStop + "[Unit]\nPartOf=stacks.target\n",
	})
	for unit, want := range map[string]int{
		"stack": cluster.CodeOK, "tolerant": cluster.CodeOK, "whole": cluster.CodeOK,
		"hung": cluster.CodeError, "stacks.target": cluster.CodeError,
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

	// A failed start is no failed stop.
	h.must(os.Remove("/run/typo"))
	h.expect("stack", "start", cluster.CodeOK)
	h.must(os.WriteFile("/run/no-start", nil, 0o644))
	if exec.Command("systemctl", "restart", "stack").Run() == nil {
		t.Error("the restart succeeds")
	}
	h.expect("stack", "stop", cluster.CodeOK)
	h.expect("stack", "start", cluster.CodeError)
	h.expect("stack", "stop", cluster.CodeOK)
}
