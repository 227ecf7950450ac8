package host

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/compat/detect"
	"linuxha/internal/host/spawn"
)

// ToolTime limits one run of a program.
const ToolTime = 3 * time.Minute

// Run runs one of Pacemaker's or systemd's programs, and returns its output.
func Run(ctx context.Context, name string, args ...string) (string, error) {
	path, err := exec.LookPath(name)
	if err != nil {
		return "", fmt.Errorf("%s is not installed, or not in PATH", name)
	}
	program, _ := os.Stat(path)
	if self, _ := os.Stat("/proc/self/exe"); os.SameFile(program, self) {
		return "", fmt.Errorf("%s is a link to ha; this needs Pacemaker's own program", path)
	}
	ctx, cancel := context.WithTimeout(ctx, ToolTime)
	defer cancel()
	var stderr bytes.Buffer
	cmd := spawn.Command(ctx, path, args...)
	// CIB_file, CIB_shadow and CIB_server would point the tools away from the running cluster.
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return strings.HasPrefix(v, "CIB_") })
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %.300q", name, err, strings.Join(strings.Fields(stderr.String()), " "))
	}
	return string(out), nil
}

// ControllerState returns the state of Pacemaker's controller on a node, such as S_IDLE.
func ControllerState(ctx context.Context, node string) (string, error) {
	out, err := Run(ctx, "crmadmin", "--timeout=10000ms", "--status="+node)
	return regexp.MustCompile(`\bS_[A-Z_]+`).FindString(out), err
}

func systemctl(ctx context.Context, args ...string) error {
	_, err := Run(ctx, "systemctl", args...)
	return err
}

func property(ctx context.Context, unit, name string) (string, error) {
	out, err := Run(ctx, "systemctl", "show", "--value", "--property", name, unit)
	return strings.TrimSpace(out), err
}

// mayRun is false only if systemd says that the unit has ended.
func mayRun(ctx context.Context, unit string) bool {
	state, _ := property(ctx, unit, "ActiveState")
	return state != "inactive" && state != "failed"
}

// Paused reports whether a configuration of either manager is in maintenance mode.
func Paused(cfg *cluster.Config) bool { return cfg.At(time.Now()).Cluster().Maintenance }

// Parked reports whether ha can neither touch a service nor fence a node.
func Parked(s *cluster.State) bool {
	cfg := &s.Config
	disarmed := Paused(cfg) && !s.Agreed().Fencing // as version 0.6 parks
	return s.Parked || cfg.Watchdog == nil && (len(cfg.Resources) == 0 || disarmed)
}

// storedPaused reports whether Pacemaker would start in maintenance mode on this host.
func storedPaused() bool {
	text, _ := os.ReadFile(detect.StoredCIB)
	doc, err := cib.Parse(string(text), cib.Options{Lenient: true})
	return err == nil && Paused(&doc.Config)
}
