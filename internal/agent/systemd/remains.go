package systemd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/cadence"
)

// awaitProcesses waits until a unit that systemd has stopped has no process left in its cgroup. m is
// the unit before the stop. When its own timeouts have passed, systemd reports a stop as done even if
// processes survive: they hang in the kernel, or the unit has SendSIGKILL=no. They may still write data.
func (a *Agent) awaitProcesses(ctx context.Context, m member) error {
	group := m.text("ControlGroup")
	if !populated(group) {
		return nil
	}
	properties, err := a.properties(ctx, m.name)
	if err != nil {
		return err
	}
	leavesProcesses := properties["KillMode"] == "process" || properties["KillMode"] == "none"
	switch {
	case leavesProcesses && m.serverMayRemain(properties["Result"] == "exit-code"):
		endProcesses(ctx, group, properties["SendSIGKILL"] != false)
	case leavesProcesses && properties["Result"] != "timeout":
		return nil
	}
	for populated(group) {
		if !cadence.Sleep(ctx, pollPause) {
			return fmt.Errorf("systemd has given up stopping %s, and processes remain in its cgroup %s", m.name, group)
		}
	}
	return nil
}

// serverMayRemain reports whether the server itself, and not only its children, may have survived the
// stop. systemd does not know the server of an init script, so it leaves that stop to the script.
func (m member) serverMayRemain(scriptFailed bool) bool {
	if m.text("Type") == "oneshot" {
		return scriptFailed
	}
	main, _ := m.properties["ExecMainPID"].(uint32)
	if main == 0 {
		return m.text("Type") == "forking"
	}
	return slices.Contains(processesOf(m.text("ControlGroup")), int(main))
}

// endProcesses does what systemd does with its default KillMode. They get half of the stop's
// remaining time to exit.
func endProcesses(ctx context.Context, group string, mayKill bool) {
	signal := func(signal unix.Signal) {
		for _, pid := range processesOf(group) {
			_ = unix.Kill(pid, signal) // it may have ended
		}
	}
	signal(unix.SIGTERM)
	signal(unix.SIGCONT)
	deadline, bounded := ctx.Deadline()
	killAt := time.Now().Add(time.Until(deadline) / 2)
	for populated(group) && cadence.Sleep(ctx, pollPause) {
		if mayKill && bounded && time.Now().After(killAt) {
			signal(unix.SIGKILL)
		}
	}
}

// populated reports whether a cgroup has processes. Only version 2 of cgroups shows that.
func populated(group string) bool {
	if group == "" {
		return false
	}
	for _, root := range []string{"/sys/fs/cgroup", "/sys/fs/cgroup/unified"} {
		if events, err := os.ReadFile(filepath.Join(root, group, "cgroup.events")); err == nil {
			return strings.Contains(string(events), "populated 1")
		}
	}
	return false
}
