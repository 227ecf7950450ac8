package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster/settings"
)

// checkBase refuses a directory that cannot hold labs, and names one that can.
func checkBase(base string) error {
	fault := faultOfBase(base)
	if fault == nil {
		return nil
	}
	remedy := "sudo mkdir -p /mnt/ha-lab && sudo mount -t tmpfs ha-lab /mnt/ha-lab && export HA_LAB_DIR=/mnt/ha-lab"
	for _, other := range []string{"/var/tmp", "/tmp"} {
		if faultOfBase(other) == nil {
			remedy = "export HA_LAB_DIR=" + other
			break
		}
	}
	return fmt.Errorf("a lab cannot be stored in %s: %w\nRun this, and try again: %s", base, fault, remedy)
}

func faultOfBase(base string) error {
	if !filepath.IsAbs(base) {
		return errors.New("the path is not absolute")
	}
	target, err := filepath.EvalSymlinks(base)
	if err != nil {
		return err
	}
	for _, hidden := range slices.Concat(overlaid, []string{"/run", "/dev"}) {
		if strings.HasPrefix(base+"/", hidden+"/") || strings.HasPrefix(target+"/", hidden+"/") {
			return fmt.Errorf("each host gets its own %s, which would hide the lab", hidden)
		}
	}
	var mount unix.Statfs_t
	switch err := unix.Statfs(base, &mount); {
	case err != nil:
		return err
	case mount.Flags&unix.ST_NOEXEC != 0:
		return errors.New("it is mounted with noexec")
	case mount.Type == unix.OVERLAYFS_SUPER_MAGIC, mount.Type == unix.NFS_SUPER_MAGIC:
		return errors.New("it is on overlayfs or NFS, which cannot hold the hosts' overlays")
	}
	return unix.Access(base, unix.W_OK|unix.X_OK)
}

// withRootHint adds the same advice to every failed boot of an ordinary user, because the error
// number does not show which policy or kernel feature is the cause.
func withRootHint(err error) error {
	if os.Getuid() == 0 {
		return err
	}
	command := []string{"sudo"}
	if base := os.Getenv("HA_LAB_DIR"); base != "" {
		command = append(command, "env", "HA_LAB_DIR="+base)
	}
	return fmt.Errorf("%w\nWithout root, a lab needs Linux 5.12 or later, and user namespaces that may mount, which Ubuntu 24.04 and most containers forbid.\nRun it as root: %s",
		err, settings.QuoteIfNeeded(append(command, os.Args...)...))
}
