package storage

import (
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

// dataRoots are searched for the directories of a unit's users.
var dataRoots = []string{"/var/lib", "/var/spool", "/srv"}

// webRoot is searched only by a survey, because each deployment changes its files.
const webRoot = "/var/www"

// dispensable reports whether a path is for logs, caches, temporary files or the system itself.
func dispensable(path string) bool {
	roots := []string{"/var/log", "/var/cache", "/var/tmp", "/var/lib/sss", "/tmp", "/run", "/dev", "/proc", "/sys", "/etc"}
	return slices.ContainsFunc(roots, func(root string) bool { return cluster.PathWithin(path, root) }) || hasDispensableName(path)
}

func hasDispensableName(path string) bool {
	names := []string{"log", "logs", "cache", ".cache", "tmp"}
	extensions := []string{".log", ".pid", ".lock", ".tmp"}
	return slices.Contains(names, filepath.Base(path)) || slices.Contains(extensions, filepath.Ext(path))
}

// signsOf returns the outermost directories in which a unit seems to keep data.
func signsOf(u systemd.Footprint, roots ...string) (signs []string) {
	found := slices.Concat(u.Directories, directoriesOf(usersOfUnit(u), roots))
	for _, file := range openForWriting(u.PIDs) {
		found = append(found, filepath.Dir(file))
	}
	for i := range found {
		found[i] = resolve(found[i])
	}
	slices.Sort(found)
	for _, path := range found {
		covered := slices.ContainsFunc(signs, func(outer string) bool { return cluster.PathWithin(path, outer) })
		if info, err := os.Stat(path); err == nil && info.IsDir() && !covered && !dispensable(path) {
			signs = append(signs, path)
		}
	}
	return signs
}

func openForWriting(pids []int) (files []string) {
	for _, pid := range pids {
		links, _ := filepath.Glob(procFile(pid, "fd/*"))
		for _, link := range links {
			path, _ := os.Readlink(link)
			isOutput := filepath.Base(link) == "1" || filepath.Base(link) == "2"
			if !filepath.IsAbs(path) || isOutput || dispensable(path) {
				continue
			}
			var file unix.Stat_t
			if isOpenForWriting(link) && unix.Stat(link, &file) == nil && file.Mode&unix.S_IFMT == unix.S_IFREG && file.Nlink > 0 {
				files = append(files, path)
			}
		}
	}
	return files
}

// usersOfUnit includes those of its processes, because many servers start as root and then switch.
func usersOfUnit(u systemd.Footprint) (users []*user.User) {
	names := slices.Clone(u.Users)
	for _, pid := range u.PIDs {
		var stat unix.Stat_t
		if unix.Stat(procFile(pid, ""), &stat) == nil {
			names = append(names, idText(stat.Uid))
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		found, err := user.Lookup(name)
		if err != nil {
			found, err = user.LookupId(name)
		}
		if err == nil && found.Uid != "0" && found.Username != "nobody" {
			users = append(users, found)
		}
	}
	return users
}

func idText(id uint32) string { return strconv.FormatUint(uint64(id), 10) }

// directoriesOf returns those in the first two levels of the roots that belong to one of the users.
func directoriesOf(users []*user.User, roots []string) (found []string) {
	if users == nil {
		return nil
	}
	theirs := func(path string) bool {
		var stat unix.Stat_t
		if unix.Stat(path, &stat) != nil || stat.Mode&unix.S_IFMT != unix.S_IFDIR || dispensable(path) {
			return false
		}
		byGroup := stat.Gid != 0 && stat.Mode&unix.S_IWGRP != 0
		return slices.ContainsFunc(users, func(u *user.User) bool {
			return u.Uid == idText(stat.Uid) || byGroup && u.Gid == idText(stat.Gid)
		})
	}
	for _, root := range roots {
		for _, top := range entriesOf(root) {
			inner := slices.DeleteFunc(entriesOf(top), func(path string) bool { return !theirs(path) })
			if theirs(top) || len(inner) > 1 { // like the queues of a mail server
				inner = []string{top}
			}
			found = append(found, inner...)
		}
	}
	return found
}

// mostEntries bounds the reading of one directory, and the search in one tree.
const mostEntries = 1000

func entriesOf(directory string) (paths []string) {
	for _, entry := range readEntries(directory, mostEntries) {
		paths = append(paths, filepath.Join(directory, entry.Name()))
	}
	return paths
}

// readEntries returns none for a directory that cannot be read.
func readEntries(directory string, limit int) []fs.DirEntry {
	file, err := os.OpenFile(directory, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil
	}
	defer file.Close()
	entries, _ := file.ReadDir(limit)
	return entries
}

// localData returns the undeclared signs in which the unit has written files that no other node has,
// and the local targets of the links in its data.
func (in *inspection) localData() (directories []string) {
	const most = 8
	declared := slices.Concat(in.Data, in.Left) // a local one of the first kind has its own report
	for i := range declared {
		declared[i] = resolve(declared[i])
	}
	local := func(path string) bool {
		isDeclared := slices.ContainsFunc(declared, func(dir string) bool { return cluster.PathWithin(path, dir) })
		return !isDeclared && in.dataIdentity(path) == ""
	}
	open := openForWriting(in.Unit.PIDs)
	for _, sign := range signsOf(in.Unit, dataRoots...) {
		isOpen := slices.ContainsFunc(open, func(file string) bool { return cluster.PathWithin(file, sign) && local(file) })
		if len(directories) < most && (isOpen || changedSince(sign, in.Unit.Started, local)) {
			directories = append(directories, printable(sign))
		}
	}
	for _, target := range in.linkedData(local) {
		isListed := slices.ContainsFunc(directories, func(dir string) bool { return cluster.PathWithin(printable(target), dir) })
		if len(directories) < most && !isListed {
			directories = append(directories, printable(target))
		}
	}
	return directories
}

func changedSince(root string, since time.Time, search func(directory string) bool) (changed bool) {
	visited := 0
	filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		visited++
		switch {
		case changed || visited > mostEntries:
			return fs.SkipAll
		case err != nil:
		case entry.IsDir() && (dispensable(path) || !search(path)):
			return fs.SkipDir
		case entry.Type().IsRegular() && !dispensable(path) && !strings.HasPrefix(entry.Name(), ".ha-"):
			info, err := entry.Info()
			changed = err == nil && !info.ModTime().Before(since)
		}
		return nil
	})
	return changed
}
