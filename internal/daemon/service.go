package daemon

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/host/atomicfile"
	"linuxha/internal/host/spawn"
)

//go:embed ha.service
var unit string

// Unit is the systemd unit that runs the daemon from the given file.
func Unit(program string) string { return WithProgram(unit, program) }

// WithProgram returns a systemd unit with program in the place of /usr/sbin/ha.
func WithProgram(unit, program string) string {
	if strings.ContainsAny(program, " \t\"'\\") {
		program = strconv.Quote(program)
	}
	return strings.ReplaceAll(unit, "/usr/sbin/ha", strings.ReplaceAll(program, "%", "%%"))
}

// unitName is what administrators type after systemctl.
const unitName = "ha.service"

// StartService has systemd run the daemon now and at every boot. It reports
// false where systemd does not run this host, or the node is not the host's
// own but one below another root.
func StartService(ctx context.Context, root Root) (bool, error) {
	if _, err := os.Stat("/run/systemd/system"); err != nil || filepath.Clean(root.path()) != "/" {
		return false, nil
	}
	program, err := os.Executable()
	if err != nil {
		return false, fmt.Errorf("install the service: %w", err)
	}
	installed := func(prefix string) bool { return exists(prefix + "/lib/systemd/system/" + unitName) }
	if !slices.ContainsFunc([]string{"", "/usr", "/usr/local"}, installed) { // by a package, or 'make install'
		if err := atomicfile.Write("/etc/systemd/system/"+unitName, []byte(Unit(program)), 0o644); err != nil {
			return false, fmt.Errorf("install the service: %w", err)
		}
	}
	for _, args := range [][]string{{"daemon-reload"}, {"enable", "--now", unitName}} {
		if out, err := spawn.Command(ctx, "systemctl", args...).CombinedOutput(); err != nil {
			return false, fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(string(out)))
		}
	}
	return true, nil
}

// startTime is how long a daemon in the background has to come up.
const startTime = 20 * time.Second

// StartBackground runs the daemon in the background, in a session of its own,
// and waits until it answers.
func StartBackground(ctx context.Context, root Root) error {
	log, err := os.OpenFile(root.Log(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o640)
	if err != nil {
		return fmt.Errorf("start the daemon: %w", err)
	}
	defer log.Close()
	args := []string{"daemon"}
	if root != "" {
		args = append(args, "--root", string(root))
	}
	cmd, err := spawn.SelfInBackground(args...)
	if err != nil {
		return fmt.Errorf("start the daemon: %w", err)
	}
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start the daemon: %w", err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	for {
		if Running(root) {
			return nil
		}
		select {
		case err := <-ended:
			return fmt.Errorf("the daemon exited at once (%v); see %s", err, root.Log())
		case <-ctx.Done():
			return fmt.Errorf("the daemon does not respond; see %s", root.Log())
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
