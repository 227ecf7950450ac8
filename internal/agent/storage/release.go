package storage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// An unmount acts in one namespace. A copy of the mount in another one keeps the file system alive,
// as does an open file after a lazy unmount. The next node's mount would then corrupt it.

const (
	releasePause = 200 * time.Millisecond
	// killAfter is how long a process has between SIGTERM and SIGKILL.
	killAfter = 3 * time.Second
	// lastResort is how long after the last user a namespace is ended whose copy cannot be unmounted.
	lastResort = killAfter + time.Second
)

// systemDirectories are never released.
var systemDirectories = []string{"/", "/usr", "/var"}

var (
	ownDiskJob = newJob("own-disk", findOwnDisk)
	evictJob   = newJob("evict", evict)
	holdersJob = newJob("holders", func(c claim) (holders, error) {
		table, err := readMounts()
		return findHolders(c, table), err
	})
)

func (t task) claimOn(disk device) claim {
	return claim{Disk: disk, Name: t.Mount.Device, MustClose: t.Mount.Force && t.hasProvider(disk)}
}

// hasProvider reports whether an earlier resource may have built a device, and so needs it closed to stop.
func (t task) hasProvider(disk device) bool { return t.Provided && disk.isVirtual() }

// stopAndRelease runs the stop of another agent than ha:mount, and then ends what that has left.
func (i *Inspector) stopAndRelease(ctx context.Context, t task, run func() event.Result) event.Result {
	limited, cancel := context.WithTimeout(ctx, inspectionTime)
	disk, err := ownDiskJob.run(limited, &i.workers, t.Resource, t)
	cancel()
	result := run()
	if err != nil || disk == 0 {
		return result
	}
	if !succeeded(result) {
		limited, cancel = context.WithTimeout(ctx, inspectionTime)
		defer cancel()
		if found, err := holdersJob.run(limited, &i.workers, t.Resource, t.claimOn(disk)); err == nil && found.any() {
			result.Reason = strings.TrimSuffix(found.describe(t.Mount.Device)+": "+result.Reason, ": ")
		}
		return result
	}
	if err := i.release(ctx, t, disk); err != nil {
		return event.Result{Code: cluster.CodeError, Reason: err.Error()}
	}
	return result
}

// release unmounts a disk in all namespaces, and ends its users if it may. It returns once the disk
// can be opened exclusively, and so has had its last write, or when ctx ends.
func (i *Inspector) release(ctx context.Context, t task, disk device) error {
	end := i.beginUnmount(ctx, t.Resource, disk)
	defer end()
	e := eviction{claim: t.claimOn(disk)}
	var previous evictionOutcome
	failure := fmt.Errorf("cannot unmount %s: %w", t.Mount.Device, errHangs)
	var began time.Time    // after the first attempt, which may have had much to write
	var lastUsed time.Time // when a process last had the disk in use
	for {
		outcome, err := evictJob.run(ctx, &i.workers, t.Resource, e)
		if outcome.Signalled != nil {
			i.host.Log.Warn("end the processes that keep a file system mounted", "resource", t.Resource, "processes", outcome.Signalled)
		}
		switch {
		case err == nil && !outcome.Left.any():
			return nil
		case err == nil:
			e.Sandboxes, failure = outcome.Sandboxes, errors.New(outcome.Left.describe(t.Mount.Device))
		case err != errHangs:
			failure = fmt.Errorf("cannot unmount %s: %w", t.Mount.Device, err)
		}
		if !outcome.waitsForWrites(previous, e.ToUsers) {
			i.writeOuts.change(t.Resource, func(w *writeOut) { w.obstructedAt = time.Now() })
		}
		previous = outcome
		if began.IsZero() {
			began = time.Now()
			i.host.Log.Warn("a disk is not released yet", "resource", t.Resource, "found", failure)
		}
		if lastUsed.IsZero() || outcome.HasUsers {
			lastUsed = time.Now()
		}
		if !cadence.Sleep(ctx, releasePause) {
			return failure
		}
		if t.Mount.Force {
			e.ToUsers, e.ToSandboxes = signalAfter(time.Since(began)), signalAfter(time.Since(lastUsed)-lastResort)
		}
	}
}

// mountedDisk returns the resource's disk if that is mounted on its directory, or 0. A disk that has lost
// its name since the start is still the resource's: overlooking it would let another node mount it too.
func mountedDisk(t task, table mountTable) device {
	m := table.at(t.Mount.Directory)
	disk, named := deviceBehind(m), deviceOf(t.Mount.Device)
	holdsSystem := func(directory string) bool { return disk.backs(table.at(directory)) }
	switch {
	case disk == 0 || slices.ContainsFunc(systemDirectories, holdsSystem):
		return 0
	case disk == named:
		return disk
	case m.Root != "/": // a bind mount
		return 0
	case deviceOf(m.Source) != disk: // without the name under which it was mounted, it cannot be read
		return disk
	}
	identity, err := readIdentity(m.Source)
	recorded := t.Record.FileSystems[""]
	// Without the name and a record, only this node's own start can tell that the disk is the resource's.
	mayBeOwn := err != nil || recorded == "" && named == 0 && t.Started
	if mayBeOwn || recorded != "" && identity == recorded {
		return disk
	}
	return 0
}

// findOwnDisk returns the device that a stop has to release, or 0. The configured name alone is not
// enough: on this host, it may stand for a disk that has nothing to do with the resource.
func findOwnDisk(t task) (device, error) {
	table, err := readMounts()
	if t.Mount.Builtin {
		if disk := mountedDisk(t, table); disk != 0 {
			return disk, nil
		}
	}
	disk, directory := deviceOf(t.Mount.Device), resolve(t.Mount.Directory)
	needed := slices.Clone(systemDirectories)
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
	isMounted := len(copies) > 0 || disk.hasLiveFileSystem()
	if isMounted || t.Mount.Builtin && isBeingMounted(disk, t.Mount.Device) {
		if id, _ := readIdentity(devicePath(t.Mount.Device)); id != "" && id == t.Record.FileSystems[""] {
			return disk, nil
		}
	}
	return 0, err
}

// isBeingMounted reports whether a device is claimed, but neither by another device nor by a process. A
// mount that an earlier daemon has begun does that before any table shows it.
func isBeingMounted(disk device, name string) bool {
	if disk == 0 || !disk.isClaimed(name) {
		return false
	}
	stacked, _ := os.ReadDir("/sys/dev/block/" + disk.String() + "/holders") // without it, none is known
	return len(stacked) == 0 && len(openersOf(disk)) == 0
}

// eviction is one attempt to unmount a disk everywhere. A signal of 0 is none.
type eviction struct {
	claim
	ToUsers unix.Signal
	// ToSandboxes is for all processes of the namespaces that may still have a copy, although the disk has no
	// user. A user namespace locks the mounts that it inherits, and a unit's sandbox covers a second copy
	// that no path leads to. The only other way to end those is to fence the host.
	ToSandboxes unix.Signal
	Sandboxes   []string // the IDs of the namespaces in which earlier attempts have seen a private copy
}

type evictionOutcome struct {
	Left      holders
	HasUsers  bool
	Signalled []string
	Sandboxes []string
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

func evict(e eviction) (outcome evictionOutcome, err error) {
	table, err := readMounts()
	if err != nil {
		return outcome, err
	}
	namespaces := namespacesWith(e.Disk, table)
	outcome.Sandboxes = e.Sandboxes
	for _, n := range namespaces {
		if n.isSandbox() && n.hasPrivateCopy(e.Disk) && !slices.Contains(outcome.Sandboxes, n.id) {
			outcome.Sandboxes = append(outcome.Sandboxes, n.id)
		}
		for _, m := range slices.Backward(n.mounts) {
			if e.Disk.backs(m) {
				n.enter(func() { n.unmount(m) })
			}
		}
	}
	if table, err = readMounts(); err != nil {
		return outcome, err
	}
	if outcome.Left = findHolders(e.claim, table); !outcome.Left.any() {
		return outcome, nil
	}
	namespaces = namespacesWith(e.Disk, table)
	if users := e.users(namespaces); len(users) > 0 {
		outcome.HasUsers, outcome.Signalled = true, send(e.ToUsers, users)
		return outcome, nil
	}
	suspects := suspectedProcesses(namespaces, outcome.Sandboxes)
	outcome.Left.Users = describeProcesses(suspects)
	outcome.Signalled = send(e.ToSandboxes, suspects)
	if e.ToSandboxes == unix.SIGKILL && len(outcome.Sandboxes) > 1 { // a sandbox that survives must not shield the next
		outcome.Sandboxes = append(slices.Clone(outcome.Sandboxes[1:]), outcome.Sandboxes[0])
	}
	return outcome, nil
}

// suspectedProcesses returns those of the sandboxes that still show a copy. If no namespace does, the
// copy is hidden, and it returns those of one sandbox that has shown a private one. The others are ended
// only if that does not release the disk.
func suspectedProcesses(showing []*namespace, former []string) (pids []int) {
	for _, n := range showing {
		if n.isSandbox() {
			pids = append(pids, n.pids...)
		}
	}
	if len(showing) > 0 {
		return pids
	}
	byNamespace := map[string][]int{}
	for _, pid := range processes() {
		id, _ := os.Readlink(procFile(pid, "ns/mnt")) // the process may have ended
		byNamespace[id] = append(byNamespace[id], pid)
	}
	for _, id := range former {
		if byNamespace[id] != nil {
			return byNamespace[id]
		}
	}
	return nil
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
