package storage

import (
	"fmt"
	"os"
	"path/filepath"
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
	writers := slices.DeleteFunc(processes(), func(pid int) bool {
		return !writesIn(pid, directory) || belongsTo(pid, units)
	})
	if len(writers) > 0 {
		return fmt.Errorf("files in %s are open for writing by %s; stop that, or name its unit too", directory, strings.Join(describeProcesses(writers), ", "))
	}
	return nil
}

func writesIn(pid int, directory string) bool {
	open, _ := filepath.Glob(procFile(pid, "fd/*"))
	mapped, _ := filepath.Glob(procFile(pid, "map_files/*"))
	return slices.ContainsFunc(slices.Concat(open, mapped), func(link string) bool {
		path, _ := os.Readlink(link)
		return cluster.PathWithin(path, directory) && isOpenForWriting(link)
	})
}

// isOpenForWriting reads the permissions of a link in /proc, which are the mode in which its file was opened.
func isOpenForWriting(link string) bool {
	var access unix.Stat_t
	return unix.Lstat(link, &access) == nil && access.Mode&unix.S_IWUSR != 0
}

func belongsTo(pid int, units []string) bool {
	text, _ := os.ReadFile(procFile(pid, "cgroup"))
	groups := strings.FieldsFunc(string(text), func(r rune) bool { return r == '/' || r == '\n' })
	return slices.ContainsFunc(units, func(unit string) bool { return slices.Contains(groups, systemd.Unit(unit)) })
}
