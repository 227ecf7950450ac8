package mirror

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"linuxha/internal/host/spawn"
)

const (
	procDRBD       = "/proc/drbd"
	helperSetting  = "/sys/module/drbd/parameters/usermode_helper"
	maxToolsOutput = 64 << 10
)

// packageOf has the Debian package of each program that a volume needs.
var packageOf = [][2]string{
	{"drbdadm", "drbd-utils"}, {"drbdsetup", "drbd-utils"}, {"drbdmeta", "drbd-utils"},
	{"modprobe", "kmod"}, {"wipefs", "util-linux"}, {"mkfs.ext4", "e2fsprogs"},
}

// run returns the standard output of a program. The program and its children inherit lock, which may be nil.
func run(ctx context.Context, lock *os.File, args ...string) (string, error) {
	stdout, stderr := &spawn.Head{Limit: maxToolsOutput}, &spawn.Head{Limit: maxToolsOutput}
	job := spawn.Job{Args: args, Dir: "/", Stdout: stdout, Stderr: stderr}
	if lock != nil {
		job.Stdin = lock
	}
	if err := spawn.Run(ctx, job); err != nil {
		return "", fmt.Errorf("%s: %w: %s", args[0], err, strings.Join(strings.Fields(stderr.String()), " "))
	}
	return stdout.String(), nil
}

func moduleIsLoaded() bool {
	_, err := os.Stat(procDRBD)
	return err == nil
}

// checkHost reports why this host cannot run a volume. It loads no module.
func checkHost(ctx context.Context) error {
	for _, tool := range packageOf {
		if _, err := exec.LookPath(tool[0]); err != nil {
			return fmt.Errorf("%s is missing; install the package %s", tool[0], tool[1])
		}
	}
	if !moduleIsLoaded() {
		version, err := run(ctx, nil, "modinfo", "--field", "version", "drbd")
		if err != nil {
			return errors.New("this kernel has no module drbd; install it, on Ubuntu with the package linux-modules-extra")
		}
		return checkVersion(strings.TrimSpace(version))
	}
	text, err := os.ReadFile(procDRBD)
	if err != nil {
		return err
	}
	if err := checkVersion(loadedVersion(string(text))); err != nil {
		return err
	}
	helper, err := os.ReadFile(helperSetting)
	if err != nil {
		return err
	}
	return checkHelper(strings.TrimSpace(string(helper)))
}

// loadedVersion returns the version in the text of /proc/drbd. DRBD 9 can be built to pass for 8.4 there
// and in modinfo, and then has its own version only after "core:".
func loadedVersion(text string) string {
	words := strings.Fields(text)
	for _, label := range []string{"core:", "version:"} {
		if i := slices.Index(words, label); i >= 0 && i+1 < len(words) {
			return words[i+1]
		}
	}
	return ""
}

func checkVersion(version string) error {
	if !strings.HasPrefix(version, "8.4.") {
		return fmt.Errorf("the kernel's DRBD has version %.20q, and volumes support only 8.4; use the module of the distribution's kernel", version)
	}
	return nil
}

// checkHelper refuses a kernel that would not call the fence-peer handler, or would take another
// program's exit code for the handler's.
func checkHelper(helper string) error {
	if !strings.HasSuffix(helper, "/drbdadm") {
		return fmt.Errorf("the module drbd has usermode_helper=%s, so it would not call the cluster; remove that option from /etc/modprobe.d, and load the module again", helper)
	}
	if _, err := os.Stat(helper); err != nil {
		return fmt.Errorf("the module drbd calls %s, which is missing; write the path of drbdadm to %s", helper, helperSetting)
	}
	return nil
}

func loadModule(ctx context.Context) error {
	if err := checkHost(ctx); err != nil || moduleIsLoaded() {
		return err
	}
	if _, err := run(ctx, nil, "modprobe", "drbd"); err != nil {
		return err
	}
	return checkHost(ctx) // The module's options are known only now.
}
