// Package reboot does a host's own part of a rolling reboot: it runs the update hook, and asks
// systemd for the reboot.
package reboot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"linuxha/internal/agent/said"
	"linuxha/internal/protect"
)

// Host is the machine of a node.
type Host struct {
	Root string // of the node's files; only a node at "/" owns the machine
	Boot string
}

func (h Host) path(name string) string { return filepath.Join(h.Root, name) }

// Needed reports whether an update has asked for a reboot.
func (h Host) Needed() bool {
	_, err := os.Stat(h.path("run/reboot-required"))
	return err == nil
}

// Check returns why the host cannot reboot, or would not rejoin afterwards.
func (h Host) Check(ctx context.Context) error {
	return h.systemctl(ctx, "ha.service would not start at boot; run 'systemctl enable ha'", "is-enabled", "ha.service")
}

// Reboot begins a graceful reboot.
func (h Host) Reboot(ctx context.Context) error {
	return h.systemctl(ctx, "'systemctl reboot' has failed", "reboot")
}

// owned refuses a node that shares its machine with others, as in tests.
func (h Host) owned() error {
	if h.Root != "/" {
		return fmt.Errorf("the node runs below %q, so it does not reboot its machine", h.Root)
	}
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return errors.New("the host does not run systemd; reboot it by hand after 'ha node standby --if-safe'")
	}
	return nil
}

func (h Host) systemctl(ctx context.Context, failure string, args ...string) error {
	if err := h.owned(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	cmd := protect.Command(ctx, "systemctl", args...)
	cmd.Env = append(cmd.Environ(), "SYSTEMCTL_SKIP_AUTO_SOFT_REBOOT=1") // a soft reboot keeps the kernel and the boot ID
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s (%s)", failure, said.Why(err.Error(), string(out)))
	}
	return nil
}
