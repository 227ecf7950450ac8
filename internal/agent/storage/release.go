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
// alive, and the next node's mount would corrupt it.

const (
	releasePause = 200 * time.Millisecond
	// killAfter is how long a process has between SIGTERM and SIGKILL.
	killAfter = 3 * time.Second
)

var (
	ownDiskJob = newJob("own-disk", findOwnDisk)
	holdersJob = newJob("holders", findHolders)
	evictJob   = newJob("evict", evict)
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
		if _, err := evictJob.run(ctx, &i.workers, t.Resource, e); err == nil {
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
		if t.Mount.Force {
			e.escalate(time.Since(began))
		}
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
	if len(copies) > 0 {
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
	const mostUsers = 3
	table, err := readMounts()
	if h.Where = whereMounted(disk, table); h.Where == "" {
		return h, err
	}
	users := usersOf(disk, namespacesWith(disk, table))
	for _, pid := range users[:min(len(users), mostUsers)] {
		h.Users = append(h.Users, describeProcess(pid))
	}
	return h, nil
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

// eviction is one attempt to unmount a disk everywhere.
type eviction struct {
	Disk   device
	Signal unix.Signal // for its users; 0: none
	// Namespaces: all processes of another namespace count as users. A user namespace locks the mounts
	// that it inherits, so they end only with it.
	Namespaces bool
}

func (e *eviction) escalate(waited time.Duration) {
	e.Signal, e.Namespaces = unix.SIGTERM, waited > 2*killAfter
	if waited > killAfter {
		e.Signal = unix.SIGKILL
	}
}

func evict(e eviction) (struct{}, error) {
	table, err := readMounts()
	namespaces := namespacesWith(e.Disk, table)
	var users []int
	if e.Signal != 0 {
		users = usersOf(e.Disk, namespaces)
	}
	for _, n := range namespaces {
		for _, m := range slices.Backward(n.mounts) {
			if e.Disk.backs(m) {
				n.enter(func() { n.unmount(m) })
			}
		}
		if e.Namespaces && n.file != "" && !slices.Contains(n.pids, 1) {
			users = append(users, n.pids...)
		}
	}
	for _, pid := range users {
		if pid != 1 && pid != os.Getpid() {
			_ = unix.Kill(pid, e.Signal) // it may have ended
		}
	}
	return struct{}{}, err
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
