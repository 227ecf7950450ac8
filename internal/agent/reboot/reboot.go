// Package reboot does a host's own part of a rolling reboot: it runs the update hook, and asks
// systemd for the reboot.
package reboot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/said"
	"linuxha/internal/host/spawn"
)

// Host is the machine of a node.
type Host struct {
	Root string // of the node's files; only a node at "/" owns the machine
	Boot string
}

func (h Host) path(name string) string { return filepath.Join(h.Root, name) }

// Needed reports whether an update has asked for a reboot, as on Debian or on SUSE.
func (h Host) Needed() bool {
	return slices.ContainsFunc([]string{"run/reboot-required", "run/reboot-needed"}, func(name string) bool {
		_, err := os.Stat(h.path(name))
		return err == nil
	})
}

// Check returns why the host cannot reboot, or would not rejoin afterwards.
func (h Host) Check(ctx context.Context) error {
	out, err := h.systemctl(ctx, notEnabled, "is-enabled", "ha.service")
	if err != nil {
		return err
	}
	return checkEnabled(out)
}

const notEnabled = "ha.service would not start at boot; run 'systemctl enable ha'"

// checkEnabled reads the output of is-enabled, which also succeeds for enabled-runtime and static.
func checkEnabled(out string) error {
	if !slices.Contains(strings.Split(out, "\n"), "enabled") {
		return fmt.Errorf("%s (it is %.40q)", notEnabled, strings.TrimSpace(out))
	}
	return nil
}

// Reboot begins a graceful reboot.
func (h Host) Reboot(ctx context.Context) error {
	_, err := h.systemctl(ctx, "'systemctl reboot' has failed", "reboot")
	return err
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

func (h Host) systemctl(ctx context.Context, failure string, args ...string) (string, error) {
	if err := h.owned(); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	cmd := spawn.Command(ctx, "systemctl", args...)
	cmd.Env = append(cmd.Environ(), "SYSTEMCTL_SKIP_AUTO_SOFT_REBOOT=1") // a soft reboot keeps the kernel and the boot ID
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s (%s)", failure, said.Why(err.Error(), string(out)))
	}
	return string(out), nil
}
