package platform

import (
	"context"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/spawn"
)

// CheckHost returns what this host lacks to be a node.
func CheckHost(ctx context.Context) []error {
	var name unix.Utsname
	_ = unix.Uname(&name) // it fails only for a bad pointer
	lacks := []error{Linux.Check(unix.ByteSliceToString(name.Release[:]))}
	if _, err := os.Stat("/run/systemd/system"); err == nil {
		version, _ := spawn.Command(ctx, "systemctl", "--version").Output()
		lacks = append(lacks, Systemd.Check(string(version)))
	}
	return slices.DeleteFunc(lacks, func(err error) bool { return err == nil })
}
