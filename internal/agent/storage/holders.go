package storage

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// claim is a disk that this host has to give up.
type claim struct {
	Disk device
	Name string // by which it was configured, and which may no longer lead to it
	// MustClose: an earlier resource provides the device, and cannot stop while any process has that open.
	MustClose bool
}

// holders are what keeps a disk from being released. They are zero once it is.
type holders struct {
	Where   string // one of its mounts
	Claimed bool   // it cannot be opened exclusively
	Users   []string
}

func (h holders) any() bool { return h.Where != "" || h.Claimed || h.Users != nil }

func (h holders) describe(device string) string {
	users := strings.Join(h.Users, ", ")
	switch {
	case h.Where != "" && users != "":
		return device + " is still mounted at " + h.Where + ", and in use by " + users
	case h.Where != "":
		return device + " is still mounted at " + h.Where
	case users != "":
		return device + " is still in use by " + users
	}
	return device + " cannot be opened exclusively: a hidden mount or another device has it; see 'lsblk' and 'lsns --type mnt'"
}

func findHolders(c claim, table mountTable) holders {
	h := holders{Where: whereMounted(c.Disk, table), Claimed: c.Disk.isClaimed(c.Name)}
	if h.any() || c.MustClose {
		h.Users = describeProcesses(c.users(namespacesWith(c.Disk, table)))
	}
	return h
}

// users returns the processes that a release has to end. Those that only have the device open count if
// they block its provider, or if no file system is left to explain why it is claimed.
func (c claim) users(namespaces []*namespace) []int {
	mountIDs := map[uint64]bool{}
	for _, n := range namespaces {
		for _, m := range n.mounts {
			mountIDs[uint64(m.ID)] = c.Disk.backs(m)
		}
	}
	hasFileSystem := len(namespaces) > 0 || c.Disk.hasLiveFileSystem()
	countsOpeners := c.MustClose || !hasFileSystem && c.Disk.isClaimed(c.Name)
	return processesWith(func(file unix.Statx_t) bool {
		onDisk := device(unix.Mkdev(file.Dev_major, file.Dev_minor)) == c.Disk || mountIDs[file.Mnt_id]
		return onDisk || countsOpeners && c.Disk.is(file)
	})
}

// Openers names the first processes that have a block device open.
func Openers(path string) []string { return describeProcesses(openersOf(deviceOf(path))) }

// openersOf returns the processes that have the device itself open, except those of ha, which close it at once.
func openersOf(disk device) []int {
	return slices.DeleteFunc(processesWith(disk.is), isOwnProgram)
}

func isOwnProgram(pid int) bool {
	own, _ := os.Stat("/proc/self/exe") // without it, no process is left out
	program, err := os.Stat(procFile(pid, "exe"))
	return err == nil && os.SameFile(program, own)
}

// fileLinks returns the links in /proc to the files that a process has open or mapped.
func fileLinks(pid int) []string {
	open, _ := filepath.Glob(procFile(pid, "fd/*"))
	mapped, _ := filepath.Glob(procFile(pid, "map_files/*"))
	return slices.Concat(open, mapped)
}

// processesWith returns those that have a matching file or directory open or mapped.
func processesWith(matches func(unix.Statx_t) bool) []int {
	return processesLinking(func(link string) bool {
		file, err := statCached(link)
		return err == nil && matches(file)
	})
}

// processesLinking returns those that have a matching link in /proc to a file or directory.
func processesLinking(matches func(link string) bool) []int {
	return slices.DeleteFunc(processes(), func(pid int) bool {
		directories := []string{procFile(pid, "cwd"), procFile(pid, "root")}
		return !slices.ContainsFunc(slices.Concat(directories, fileLinks(pid)), matches)
	})
}

// describeProcesses names the first few.
func describeProcesses(pids []int) (names []string) {
	const most = 3
	for _, pid := range pids[:min(len(pids), most)] {
		names = append(names, describeProcess(pid))
	}
	return names
}

// statCached does not wait for the server of a network file system. Mnt_id is 0 before Linux 5.8.
func statCached(path string) (stat unix.Statx_t, err error) {
	err = unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE|unix.STATX_INO|unix.STATX_MNT_ID, &stat)
	return stat, err
}

// openerPause is the time between two searches for the processes that have a device open, because a
// search looks at every open file of the host.
const openerPause = 30 * time.Second

// openerSearch tells lasting openers from those that only glance at a device, as udev does.
type openerSearch struct {
	at            time.Time
	last, lasting []string
}

func (s *openerSearch) isDue() bool { return s.last != nil || time.Since(s.at) >= openerPause }

func (s *openerSearch) note(found []string) {
	s.lasting = nil
	for _, process := range found {
		if slices.Contains(s.last, process) {
			s.lasting = append(s.lasting, process)
		}
	}
	s.at, s.last = time.Now(), found
}
