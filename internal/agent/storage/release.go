package storage

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// An agent unmounts a disk only in its own namespace. A copy in another one keeps the file system
// alive, as does an open file after a lazy unmount. The next node's mount would then corrupt it.

const (
	releasePause = 200 * time.Millisecond
	// killAfter is how long a process has between SIGTERM and SIGKILL.
	killAfter = 3 * time.Second
	// lastResort is when a namespace is ended whose copy nothing uses, but that cannot be unmounted.
	lastResort = killAfter + time.Second
	// flushTime bounds the wait for a file system that shuts down. Something else may have claimed its device.
	flushTime = 10 * time.Second
)

var (
	ownDiskJob = newJob("own-disk", findOwnDisk)
	holdersJob = newJob("holders", findHolders)
	evictJob   = newJob("evict", evict)
	claimedJob = newJob("claimed", func(source string) (bool, error) { return isClaimed(source), nil })
)

// stop runs the stop of an exclusive disk, and succeeds only once no namespace has that mounted.
func (i *Inspector) stop(ctx context.Context, t task, run func() event.Result) event.Result {
	limited, cancel := context.WithTimeout(ctx, inspectionTime)
	disk, err := ownDiskJob.run(limited, &i.workers, t.Resource, t)
	cancel()
	result := run()
	if err != nil || disk == 0 {
		return result
	}
	if result = i.release(ctx, t, disk, result); succeeded(result) {
		i.awaitFlush(ctx, t)
	}
	return result
}

// release ends the mounts that the agent's stop has left, and amends its result.
func (i *Inspector) release(ctx context.Context, t task, disk device, result event.Result) event.Result {
	found, err := i.holders(ctx, t, disk)
	if err != nil || found.Where == "" {
		return result // an inspection that cannot tell never fails a stop
	}
	if !succeeded(result) {
		result.Reason = strings.TrimSuffix(found.describe(t.Mount)+": "+result.Reason, ": ")
		return result
	}
	i.host.Log.Warn("unmount the remaining copies of a file system", "resource", t.Resource, "found", found.describe(t.Mount))
	for e, began := (eviction{Disk: disk}), time.Now(); ; {
		if signalled, err := evictJob.run(ctx, &i.workers, t.Resource, e); err == nil {
			if signalled != nil {
				i.host.Log.Warn("end the processes that keep a file system mounted", "resource", t.Resource, "processes", signalled)
			}
			if now, err := i.holders(ctx, t, disk); err == nil {
				found = now
			}
		}
		if found.Where == "" {
			return result
		}
		if !cadence.Sleep(ctx, releasePause) {
			return event.Result{Code: cluster.CodeError, Reason: found.describe(t.Mount)}
		}
		if waited := time.Since(began); t.Mount.Force {
			e.ToUsers, e.ToNamespaces = signalAfter(waited), signalAfter(waited-lastResort)
		}
	}
}

// awaitFlush waits for the last writes. If the exit of a process ends a mount, they follow after the kernel
// has ceased to show it.
func (i *Inspector) awaitFlush(ctx context.Context, t task) {
	ctx, cancel := context.WithTimeout(ctx, flushTime)
	defer cancel()
	err := cadence.Poll(ctx, func() (bool, error) {
		claimed, err := claimedJob.run(ctx, &i.workers, t.Resource, t.Mount.Device)
		return !claimed, err
	})
	if err != nil {
		i.host.Log.Warn("cannot tell whether an unmounted disk is still in use", "resource", t.Resource, "error", err)
	}
}

func (i *Inspector) holders(ctx context.Context, t task, disk device) (holders, error) {
	ctx, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	return holdersJob.run(ctx, &i.workers, t.Resource, disk)
}

// findOwnDisk returns the device that a stop has to release, or 0. The configured name alone is not
// enough: on this host, it may stand for a disk that has nothing to do with the resource.
func findOwnDisk(t task) (device, error) {
	table, err := readMounts()
	disk, directory := deviceOf(t.Mount.Device), resolve(t.Mount.Directory)
	needed := []string{"/", "/usr", "/var"}
	for _, other := range t.Mounts {
		needed = append(needed, other.Directory)
	}
	for _, m := range table {
		if disk.backs(m) && m.Mountpoint != directory && slices.Contains(needed, m.Mountpoint) {
			return 0, nil
		}
	}
	if disk.backs(table.at(directory)) {
		return disk, nil
	}
	copies := namespacesWith(disk, table)
	for _, n := range copies {
		if disk.backs(n.mounts.at(directory)) {
			return disk, nil
		}
	}
	if len(copies) > 0 || disk.hasLiveFileSystem() {
		if id, _ := readIdentity(devicePath(t.Mount.Device)); id != "" && id == t.Record.FileSystems[""] {
			return disk, nil
		}
	}
	return 0, err
}

// holders are what keeps a disk mounted.
type holders struct {
	Where string
	Users []string
}

func (h holders) describe(m *Mount) string {
	text := fmt.Sprintf("%s is still mounted at %s", m.Device, h.Where)
	if h.Users != nil {
		text += ", and in use by " + strings.Join(h.Users, ", ")
	}
	return text
}

func findHolders(disk device) (h holders, err error) {
	table, err := readMounts()
	if h.Where = whereMounted(disk, table); h.Where == "" && disk.hasLiveFileSystem() {
		h.Where = "a hidden place, as after a lazy unmount"
	}
	if h.Where == "" {
		return h, err
	}
	h.Users = describeProcesses(usersOf(disk, namespacesWith(disk, table)))
	return h, nil
}

// describeProcesses names the first few.
func describeProcesses(pids []int) (names []string) {
	const most = 3
	for _, pid := range pids[:min(len(pids), most)] {
		names = append(names, describeProcess(pid))
	}
	return names
}

// usersOf returns the processes that have a file or directory of a disk open or mapped.
func usersOf(disk device, namespaces []*namespace) []int {
	mountIDs := map[uint64]bool{}
	for _, n := range namespaces {
		for _, m := range n.mounts {
			mountIDs[uint64(m.ID)] = disk.backs(m)
		}
	}
	onDisk := func(link string) bool {
		stat, err := statCached(link)
		return err == nil && (device(unix.Mkdev(stat.Dev_major, stat.Dev_minor)) == disk || mountIDs[stat.Mnt_id])
	}
	return slices.DeleteFunc(processes(), func(pid int) bool {
		open, _ := filepath.Glob(procFile(pid, "fd/*"))
		mapped, _ := filepath.Glob(procFile(pid, "map_files/*"))
		directories := []string{procFile(pid, "cwd"), procFile(pid, "root")}
		return !slices.ContainsFunc(slices.Concat(directories, open, mapped), onDisk)
	})
}

// statCached does not wait for the server of a network file system. Mnt_id is 0 before Linux 5.8.
func statCached(path string) (stat unix.Statx_t, err error) {
	err = unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_MNT_ID, &stat)
	return stat, err
}

// eviction is one attempt to unmount a disk everywhere. A signal of 0 is none.
type eviction struct {
	Disk    device
	ToUsers unix.Signal
	// ToNamespaces is for all processes of a namespace whose copy stays although the disk has no user. A user
	// namespace locks the mounts that it inherits, so the only other way to end those is to fence the host.
	ToNamespaces unix.Signal
}

func signalAfter(waited time.Duration) unix.Signal {
	switch {
	case waited < 0:
		return 0
	case waited < killAfter:
		return unix.SIGTERM
	}
	return unix.SIGKILL
}

func evict(e eviction) (signalled []string, err error) {
	table, err := readMounts()
	namespaces := namespacesWith(e.Disk, table)
	users := usersOf(e.Disk, namespaces)
	for _, n := range namespaces {
		for _, m := range slices.Backward(n.mounts) {
			if e.Disk.backs(m) {
				n.enter(func() { n.unmount(m) })
			}
		}
	}
	if len(users) > 0 {
		return send(e.ToUsers, users), err
	}
	for _, n := range namespacesWith(e.Disk, table) {
		if isSandbox := n.file != "" && !slices.Contains(n.pids, 1); isSandbox {
			signalled = append(signalled, send(e.ToNamespaces, n.pids)...)
		}
	}
	return signalled, err
}

func send(signal unix.Signal, pids []int) (signalled []string) {
	if signal == 0 {
		return nil
	}
	pids = slices.DeleteFunc(pids, func(pid int) bool { return pid == 1 || pid == os.Getpid() })
	signalled = describeProcesses(pids)
	for _, pid := range pids {
		_ = unix.Kill(pid, signal) // it may have ended
	}
	return signalled
}

// unmount removes a mount and those on top of it. It never does so lazily, which would only hide them.
// The caller's next inspection finds what has failed.
func (n *namespace) unmount(m *mountinfo.Info) {
	visible := func() bool {
		stat, err := statCached(m.Mountpoint) // fails on a file system that has shut down
		return err != nil || stat.Mnt_id == 0 || stat.Mnt_id == uint64(m.ID)
	}
	if visible() { // or unmounting its children could propagate to their originals
		_ = unix.Mount("", m.Mountpoint, "", unix.MS_PRIVATE|unix.MS_REC, "")
	}
	for _, child := range slices.Backward(n.mounts) {
		if child.Parent == m.ID && child != m {
			n.unmount(child)
		}
	}
	if visible() {
		_ = unix.Unmount(m.Mountpoint, unix.UMOUNT_NOFOLLOW)
	}
}
