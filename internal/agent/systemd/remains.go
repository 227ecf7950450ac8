package systemd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"linuxha/internal/host/cadence"
)

// awaitProcesses waits until a unit that systemd has stopped has no process left in group, its
// cgroup. When its own timeouts have passed, systemd reports a stop as done even if processes
// survive: they hang in the kernel, or the unit has SendSIGKILL=no. They may still write data.
func (a *Agent) awaitProcesses(ctx context.Context, unit, group string) error {
	if !populated(group) {
		return nil
	}
	properties, err := a.properties(ctx, unit)
	if err != nil {
		return err
	}
	if mode := properties["KillMode"]; (mode == "process" || mode == "none") && properties["Result"] != "timeout" {
		return nil // the unit is meant to leave processes behind
	}
	for populated(group) {
		if !cadence.Sleep(ctx, pollPause) {
			return fmt.Errorf("systemd has given up stopping %s, and processes remain in its cgroup %s", unit, group)
		}
	}
	return nil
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
