package storage

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

// CheckCopyable fails if a copy of a directory could be incomplete or outdated: if the directory contains
// a mount, or if a process outside some units has one of its files open for writing.
func CheckCopyable(directory string, units []string) error {
	if target := resolve(directory); target != directory {
		return fmt.Errorf("%s leads to %q through a symbolic link; name that directory", directory, target)
	}
	table, err := readMounts()
	if err != nil {
		return err
	}
	for _, m := range table {
		if cluster.PathWithin(m.Mountpoint, directory) {
			return fmt.Errorf("%q is a mount point; name the directories on it, or unmount it", m.Mountpoint)
		}
	}
	writers := slices.DeleteFunc(writersOf(leadsInto(directory)), func(pid int) bool { return belongsTo(pid, units) })
	if len(writers) > 0 {
		return fmt.Errorf("files in %s are open for writing by %s; stop that, or name its unit too", directory, strings.Join(describeProcesses(writers), ", "))
	}
	return nil
}

// CheckUnwritten fails if a process has a file of a mounted disk open for writing, under any path. It
// ignores those of ha, which write only the file of a health check.
func CheckUnwritten(mountPoint string) error {
	root, err := statCached(mountPoint)
	if err != nil {
		return fmt.Errorf("%s: %w", mountPoint, err)
	}
	isOnDisk := func(link string) bool {
		file, err := statCached(link)
		return err == nil && file.Dev_major == root.Dev_major && file.Dev_minor == root.Dev_minor
	}
	if writers := slices.DeleteFunc(writersOf(isOnDisk), isOwnProgram); len(writers) > 0 {
		return fmt.Errorf("files on the volume are open for writing by %s; stop that", strings.Join(describeProcesses(writers), ", "))
	}
	return nil
}

// leadsInto returns a function that matches the links in /proc to a directory and its contents.
func leadsInto(directory string) func(link string) bool {
	return func(link string) bool {
		path, _ := os.Readlink(link)
		if !cluster.PathWithin(path, directory) {
			return false
		}
		// In a container, the same path may name another file.
		open, _ := statCached(link)
		here, _ := statCached(path)
		return inodeOf(open) == inodeOf(here) || strings.HasSuffix(path, " (deleted)")
	}
}

// writersOf returns the processes that write to a file whose link in /proc matches.
func writersOf(matches func(link string) bool) []int {
	isWritten := func(link string) bool { return isOpenForWriting(link) && matches(link) }
	return slices.DeleteFunc(processes(), func(pid int) bool { return !slices.ContainsFunc(fileLinks(pid), isWritten) })
}

// isOpenForWriting reads the permissions of a link in /proc, which are the mode in which its file was opened.
func isOpenForWriting(link string) bool {
	var access unix.Stat_t
	return unix.Lstat(link, &access) == nil && access.Mode&unix.S_IWUSR != 0
}

func belongsTo(pid int, units []string) bool {
	text, _ := os.ReadFile(procFile(pid, "cgroup"))
	groups := strings.FieldsFunc(string(text), func(r rune) bool { return r == '/' || r == '\n' })
	return slices.ContainsFunc(units, func(unit string) bool {
		return slices.Contains(groups, systemd.Unit(unit)) || slices.Contains(groups, unit) // The latter may be the ID of a container.
	})
}
