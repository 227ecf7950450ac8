package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/atomicfile"
	"linuxha/internal/host/dircopy"
)

// A mount hides the files in its directory, and whatever a process goes on writing there. So a start sets
// those files aside, and does not mount over such a process. Workers run the code of this file.

// unexpectedSuffix ends the name of a directory that was set aside with writes that its service may miss.
const unexpectedSuffix = ".set-aside"

// mostBelowMount bounds the search in a mount point, because a failover waits for it.
const mostBelowMount = 20_000

// mountPoint is what a directory contains while nothing is mounted on it.
type mountPoint struct {
	path     string
	hasFiles bool // Empty directories do not count.
	// unexpected is a file that changed after the baseline, and not during the installation of a package.
	unexpected string
	inodes     map[inode]bool
}

type inode struct {
	major, minor uint32
	number       uint64
}

func inodeOf(file unix.Statx_t) inode { return inode{file.Dev_major, file.Dev_minor, file.Ino} }

// readMountPoint also advances the baseline past the expected changes, because dpkg's log is rotated.
func readMountPoint(path string, table mountTable, base baseline) mountPoint {
	p := mountPoint{path: path, inodes: map[inode]bool{}}
	since, changes := base.time(), map[string]time.Time{}
	_ = filepath.WalkDir(path, func(name string, entry fs.DirEntry, err error) error { // It never returns an error.
		if len(p.inodes) >= mostBelowMount {
			p.hasFiles = true
			return fs.SkipAll
		}
		if err != nil {
			return nil // The entry has vanished, or the directory has yet to be created.
		}
		if entry.IsDir() && name != path && table.isMountPoint(name) {
			p.hasFiles = true
			return fs.SkipDir
		}
		var file unix.Statx_t
		if unix.Statx(unix.AT_FDCWD, name, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS, &file) != nil {
			return nil
		}
		p.inodes[inodeOf(file)] = true
		if entry.IsDir() || name == path {
			return nil
		}
		p.hasFiles = true
		if changed := time.Unix(file.Ctime.Sec, int64(file.Ctime.Nsec)); changed.After(since) {
			changes[name] = changed
		}
		return nil
	})
	if len(changes) == 0 {
		return p
	}
	installations := readInstallations()
	for name, changed := range changes {
		if !installations.cover(changed) {
			p.unexpected = min(cmp.Or(p.unexpected, name), name) // The choice must not vary between reports.
		}
		if changed.After(since) {
			since = changed
		}
	}
	if p.unexpected == "" {
		base.advance(since)
	}
	return p
}

// users names the first processes that have one of its files or directories open, under any path.
func (p mountPoint) users() []string {
	if len(p.inodes) == 0 {
		return nil
	}
	return describeProcesses(obstacles(func(link string) bool {
		file, err := statCached(link)
		return err == nil && p.inodes[inodeOf(file)]
	}))
}

// CheckMountable fails if a process outside some units would prevent a mount on a directory. It lets a
// command refuse before it stops those units.
func CheckMountable(directory string, units []string) error {
	pids := slices.DeleteFunc(obstacles(leadsInto(directory)), func(pid int) bool { return belongsTo(pid, units) })
	if len(pids) > 0 {
		return errors.New(mountPointInUse(directory, describeProcesses(pids)))
	}
	return nil
}

// obstacles returns the processes that prevent a mount, given which links in /proc lead into its directory.
// A terminal that an administrator has forgotten there must not prevent a failover.
func obstacles(leadsIn func(link string) bool) []int {
	return slices.DeleteFunc(processesLinking(leadsIn), func(pid int) bool {
		hasFileOpen := slices.ContainsFunc(fileLinks(pid), leadsIn)
		return isOwnProgram(pid) || !hasFileOpen && usesTerminal(pid)
	})
}

// usesTerminal reports whether a process has a terminal open, as a shell, sudo and the server of tmux have.
func usesTerminal(pid int) bool {
	return slices.ContainsFunc(fileLinks(pid), func(link string) bool {
		path, _ := os.Readlink(link)
		return path == "/dev/ptmx" || strings.HasPrefix(path, "/dev/pts/") || strings.HasPrefix(path, "/dev/tty")
	})
}

func mountPointInUse(directory string, users []string) string {
	return fmt.Sprintf("the mount point %s is in use by %s, whose files a mount would hide; stop that", directory, strings.Join(users, ", "))
}

// clearance tells what has happened to the files in a mount point. It is zero if there were none.
type clearance struct {
	MovedTo string
	Failure string // why they stay below the mount
	// Unexpected is set if the service may miss some of the files.
	Unexpected bool
}

// clearMountPoint leaves an empty directory that no process uses.
func clearMountPoint(t task, table mountTable) (c clearance, err error) {
	p := readMountPoint(resolve(t.Mount.Directory), table, t.Baseline)
	if users := p.users(); users != nil {
		return c, errors.New(mountPointInUse(t.Mount.Directory, users))
	}
	if !p.hasFiles {
		return c, os.MkdirAll(p.path, 0o755)
	}
	c = clearance{MovedTo: dircopy.FormerName(p.path)}
	if p.unexpected != "" {
		c = clearance{MovedTo: dircopy.UnusedName(p.path + unexpectedSuffix), Unexpected: true}
	}
	switch err := setAside(p.path, c.MovedTo); {
	case err != nil && c.Unexpected:
		return clearance{}, fmt.Errorf("a mount would hide %s, which cannot be set aside (%w); move it yourself", printable(p.unexpected), err)
	case err != nil: // The service needs none of these files, so they are no reason for an outage.
		return clearance{Failure: err.Error()}, nil
	}
	return c, nil
}

// setAside replaces a directory with an empty one of the same owner and mode. Its name is never missing.
func setAside(directory, newName string) error {
	var model unix.Stat_t
	if err := unix.Stat(directory, &model); err != nil {
		return err
	}
	if err := os.Mkdir(newName, 0o700); err != nil {
		return err
	}
	err := errors.Join(os.Chown(newName, int(model.Uid), int(model.Gid)), unix.Chmod(newName, model.Mode&^unix.S_IFMT))
	if err == nil {
		err = unix.Renameat2(unix.AT_FDCWD, directory, unix.AT_FDCWD, newName, unix.RENAME_EXCHANGE)
	}
	if err != nil {
		return errors.Join(err, os.Remove(newName))
	}
	_ = atomicfile.SyncDir(filepath.Dir(directory)) // If a crash undoes the exchange, the next start repeats it.
	return nil
}

// setAsideBeside returns the directories with unexpected writes that are left from a mount point.
func setAsideBeside(directory string) (found []string) {
	const most = 3
	entries, _ := os.ReadDir(filepath.Dir(directory)) // A spare may lack the parent.
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), filepath.Base(directory)+unexpectedSuffix) && len(found) < most {
			found = append(found, printable(filepath.Join(filepath.Dir(directory), entry.Name())))
		}
	}
	return found
}

// checkMountPoint finds what is, or has been, in the way of a mount.
func (in *inspection) checkMountPoint() {
	if in.Mount == nil || !in.Mount.clearsMountPoint() || in.Banned {
		return
	}
	directory := resolve(in.Mount.Directory)
	in.found.SetAside = setAsideBeside(directory)
	in.Baseline.time() // The first inspection sets it, also on the node that has the mount.
	if !in.SearchMountPoint || in.table.isMountPoint(directory) {
		return
	}
	p := readMountPoint(directory, in.table, in.Baseline)
	in.found.BelowMount = printable(p.unexpected)
	in.found.MountPointUsers = p.users()
}
