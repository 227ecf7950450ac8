package storage

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// namespace is a mount namespace of this host.
type namespace struct {
	id     string
	file   string // by which to enter it; "" for the daemon's own
	pids   []int
	mounts mountTable
}

// isSandbox reports whether the namespace is neither the daemon's nor that of the host's init.
func (n *namespace) isSandbox() bool { return n.file != "" && !slices.Contains(n.pids, 1) }

// hasPrivateCopy reports whether the namespace has a mount of a device that the host's unmounts do not reach.
func (n *namespace) hasPrivateCopy(d device) bool {
	return slices.ContainsFunc(n.mounts, func(m *mountinfo.Info) bool { return d.backs(m) && !strings.Contains(m.Optional, "master:") })
}

func processes() (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

func procFile(pid int, name string) string { return filepath.Join("/proc", strconv.Itoa(pid), name) }

func describeProcess(pid int) string {
	name, _ := os.ReadFile(procFile(pid, "comm"))
	return fmt.Sprintf("%q (PID %d)", strings.TrimSpace(string(name)), pid)
}

// namespacesWith returns those that have a device mounted, the daemon's own first. It leaves out
// those that cannot be read.
func namespacesWith(d device, own mountTable) []*namespace {
	if d == 0 {
		return nil
	}
	ownID, _ := os.Readlink("/proc/self/ns/mnt")
	all := []*namespace{{mounts: own}}
	byID := map[string]*namespace{ownID: all[0]}
	find := func(id, file string) *namespace {
		if byID[id] == nil {
			byID[id] = &namespace{id: id, file: file}
			byID[id].readMounts()
			all = append(all, byID[id])
		}
		return byID[id]
	}
	for _, pid := range processes() {
		file := procFile(pid, "ns/mnt")
		if id, err := os.Readlink(file); err == nil {
			n := find(id, file)
			n.pids = append(n.pids, pid)
		}
	}
	for _, m := range own {
		if m.FSType == "nsfs" && strings.HasPrefix(m.Root, "mnt:") { // it needs no process
			find(m.Root, m.Mountpoint)
		}
	}
	return slices.DeleteFunc(all, func(n *namespace) bool { return !slices.ContainsFunc(n.mounts, d.backs) })
}

// readMounts looks from the inside, because the table of a process omits what is outside its root.
func (n *namespace) readMounts() {
	proc, err := os.Open("/proc")
	if err != nil {
		return
	}
	defer proc.Close()
	n.enter(func() {
		if fd, err := unix.Openat(int(proc.Fd()), "thread-self/mountinfo", unix.O_RDONLY, 0); err == nil {
			file := os.NewFile(uintptr(fd), "mountinfo")
			defer file.Close()
			n.mounts, _ = mountinfo.GetMountsFromReader(file, nil)
		}
	})
}

// enter calls a function inside the namespace, unless that is gone or forbidden.
func (n *namespace) enter(call func()) {
	if n.file == "" {
		call()
		return
	}
	file, err := os.Open(n.file)
	if err != nil {
		return
	}
	defer file.Close()
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // the thread ends with the goroutine
		if unix.Unshare(unix.CLONE_FS) == nil && unix.Setns(int(file.Fd()), unix.CLONE_NEWNS) == nil {
			call()
		}
	}()
	<-done
}

// whereMounted describes one place at which this host has a device mounted, or returns "".
func whereMounted(d device, own mountTable) string {
	found := namespacesWith(d, own)
	if len(found) == 0 {
		return ""
	}
	n := found[0]
	at := printable(n.mounts[slices.IndexFunc(n.mounts, d.backs)].Mountpoint)
	switch {
	case n.file == "":
		return at
	case n.pids == nil:
		return at + " in the mount namespace " + printable(n.file)
	}
	return at + " in the mount namespace of " + describeProcess(n.pids[0])
}

// printable escapes the control characters in a path that any user may have chosen.
func printable(path string) string { return strings.Trim(fmt.Sprintf("%.200q", path), `"`) }
