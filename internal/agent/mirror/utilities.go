package mirror

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"

	"linuxha/internal/cluster/volume"
)

// utilitiesVersion returns that of drbd-utils.
func utilitiesVersion(ctx context.Context) (string, error) {
	output, err := run(ctx, nil, "drbdadm", "--version")
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(output) {
		if version, found := strings.CutPrefix(line, "DRBDADM_VERSION="); found {
			return strings.TrimSpace(version), nil
		}
	}
	return "", errors.New("'drbdadm --version' shows no version")
}

// checkUtilities is for a new volume. An existing one only gets a problem, because a refusal would stop its service.
func checkUtilities(ctx context.Context) error {
	version, err := utilitiesVersion(ctx)
	if volume.UtilitiesAreFaulty(version) {
		return fmt.Errorf("drbd-utils %s %s; install another release, such as %s", version, volume.UtilitiesFault, volume.TestedUtilities)
	}
	return err
}

// installedUtilities follows the version of drbd-utils through upgrades of that package.
type installedUtilities struct {
	version atomic.Pointer[string]
	busy    atomic.Bool
	program os.FileInfo // from which version was read; it belongs to whoever has set busy
}

// refresh does not block, and runs drbdadm only after its file was replaced.
func (u *installedUtilities) refresh(ctx context.Context) {
	if !u.busy.CompareAndSwap(false, true) {
		return
	}
	go func() {
		defer u.busy.Store(false)
		path, _ := exec.LookPath("drbdadm") // Prepare reports a missing one.
		program, err := os.Stat(path)
		if err != nil || os.SameFile(program, u.program) && program.ModTime().Equal(u.program.ModTime()) {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, commandTime)
		defer cancel()
		if version, err := utilitiesVersion(ctx); err == nil {
			u.program = program
			u.version.Store(&version)
		}
	}()
}

// get returns "" until the version is known.
func (u *installedUtilities) get() string {
	if version := u.version.Load(); version != nil {
		return *version
	}
	return ""
}
