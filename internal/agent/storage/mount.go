// Package storage inspects the mounts and data directories of a node, whichever agent manages them,
// and has the agent ha:mount. It never formats, copies or re-owns anything. All I/O runs in a worker
// process, because it may hang.
package storage

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"linuxha/internal/cluster"
)

// Mount is a file system that a resource mounts.
type Mount struct {
	Resource, Device, Directory, Type, Options string
	// Force: its stop may end the processes that use it.
	Force bool
	// Builtin: its agent is ha:mount.
	Builtin bool
	// Unit is the mount unit that is its agent, if any.
	Unit string
}

// isDisk reports whether it is a whole block device that only one host may mount at a time.
func (m Mount) isDisk() bool {
	return devicePath(m.Device) != "" && cluster.WritesWholeDisk(m.Options) && !isNetwork(m.Type) && m.Type != "none"
}

// clearsMountPoint reports whether the files in its directory are set aside before it is mounted. The other
// kinds of mount, such as an overlay, may be meant to use those files.
func (m Mount) clearsMountPoint() bool {
	if m.Builtin {
		return true
	}
	hasOwnFiles := m.isDisk() || isNetwork(m.Type)
	return hasOwnFiles && !slices.Contains(systemDirectories, filepath.Clean(m.Directory))
}

var networkTypes = []string{
	"nfs", "nfs4", "cifs", "smb3", "ceph", "ceph-fuse", "glusterfs", "lustre", "beegfs", "gpfs", "cvfs",
	"gfs2", "ocfs2", "juicefs", "mfs", "sshfs", "virtiofs", "9p",
}

// isNetwork reports whether several hosts may mount a type of file system at once.
func isNetwork(fsType string) bool {
	return slices.Contains(networkTypes, strings.TrimPrefix(fsType, "fuse."))
}

// mountTable has the mounts of one namespace.
type mountTable []*mountinfo.Info

func readMounts() (mountTable, error) { return mountinfo.GetMounts(nil) }

// holding returns the mount that a resolved path lies on.
func (t mountTable) holding(path string) *mountinfo.Info {
	best := &mountinfo.Info{Mountpoint: "/"} // a chroot has no entry for it
	for _, m := range t {
		if cluster.PathWithin(path, m.Mountpoint) && len(m.Mountpoint) >= len(best.Mountpoint) {
			best = m
		}
	}
	return best
}

// at returns what is mounted on a directory, or nil.
func (t mountTable) at(directory string) *mountinfo.Info {
	directory = resolve(directory)
	if m := t.holding(directory); m.Mountpoint == directory && m.FSType != "autofs" {
		return m
	}
	return nil
}

// isMountPoint takes a resolved path. Unlike at, it counts an automount, which any access would trigger.
func (t mountTable) isMountPoint(path string) bool { return t.holding(path).Mountpoint == path }

// resolve follows the symbolic links in a path. Their targets may be missing, as on a spare.
func resolve(path string) string {
	links := 40 // the kernel's limit
	var follow func(path string) string
	follow = func(path string) string {
		if path == filepath.Dir(path) {
			return path
		}
		parent := follow(filepath.Dir(path))
		path = filepath.Join(parent, filepath.Base(path))
		target, err := os.Readlink(path)
		if err != nil || links == 0 {
			return path
		}
		links--
		if filepath.IsAbs(target) {
			parent = "/"
		}
		return follow(filepath.Join(parent, target))
	}
	return follow(filepath.Clean(path))
}

// managerOf returns the innermost of the cluster's mounts that contains a resolved path, with its
// directory resolved too.
func managerOf(mounts []Mount, path string) (manager Mount, found bool) {
	for _, m := range mounts {
		m.Directory = resolve(m.Directory)
		if cluster.PathWithin(path, m.Directory) && len(m.Directory) > len(manager.Directory) {
			manager, found = m, true
		}
	}
	return manager, found
}
