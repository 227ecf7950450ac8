package storage

import (
	"context"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/blockstat"
)

// writeOut is what is known of the writing out of one mount resource's page cache.
type writeOut struct {
	// The fields are those of the last sync before a move.
	synced    chan struct{} // closed when it has ended
	waitUntil time.Time

	// The fields are those of the unmount under way.
	disk device // 0 if there is none
	// obstructedAt is when an attempt last failed for another reason than outstanding writes.
	obstructedAt time.Time
}

func (w *writeOut) isSyncing() bool {
	select {
	case <-w.synced:
		return false
	default:
		return w.synced != nil
	}
}

// writeOuts has a writeOut for each mount resource.
type writeOuts struct {
	mu      sync.Mutex
	byMount map[string]*writeOut
}

// change calls a function with the lock held, and returns a copy of what that leaves.
func (all *writeOuts) change(mount string, change func(*writeOut)) writeOut {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byMount == nil {
		all.byMount = map[string]*writeOut{}
	}
	if all.byMount[mount] == nil {
		all.byMount[mount] = &writeOut{}
	}
	change(all.byMount[mount])
	return *all.byMount[mount]
}

func (all *writeOuts) get(mount string) writeOut { return all.change(mount, func(*writeOut) {}) }

var syncJob = newJob("sync", syncMount)

func syncMount(m Mount) (none struct{}, err error) {
	table, err := readMounts()
	if err != nil || table.at(m.Directory) == nil {
		return none, err
	}
	directory, err := os.Open(m.Directory)
	if err != nil {
		return none, err
	}
	defer directory.Close()
	return none, unix.Syncfs(int(directory.Fd()))
}

// MountedDisks returns the resources of ha:mount that have mounted a disk on this node. It does not block.
// Other agents are left out, because their unmount would find the file system busy with the sync.
func (i *Inspector) MountedDisks() (ids []string) {
	l := i.layout.Load()
	if l == nil {
		return nil
	}
	for _, s := range l.subjects {
		if s.hasDisk() && s.Mount.Builtin && i.host.Manages(s.use.AgentUse) {
			ids = append(ids, s.Resource)
		}
	}
	return ids
}

// Sync writes out the file systems of mount resources. All stops of one move share a sync, and wait
// for it until limit has passed since its beginning. A sync cannot be interrupted, so it then continues.
func (i *Inspector) Sync(ctx context.Context, mounts []string, limit time.Duration) {
	var syncs []writeOut
	for _, m := range i.layoutOf(ctx, i.host.State()).mounts {
		if slices.Contains(mounts, m.Resource) {
			syncs = append(syncs, i.beginSync(m, limit))
		}
	}
	for _, w := range syncs {
		select {
		case <-w.synced:
		case <-time.After(time.Until(w.waitUntil)):
		case <-ctx.Done():
		}
	}
}

func (i *Inspector) beginSync(m Mount, limit time.Duration) writeOut {
	return i.writeOuts.change(m.Resource, func(w *writeOut) {
		if w.isSyncing() || time.Now().Before(w.waitUntil) {
			return
		}
		synced := make(chan struct{})
		w.synced, w.waitUntil = synced, time.Now().Add(limit)
		go func() {
			defer close(synced)
			i.host.Log.Info("sync a file system before its service moves", "resource", m.Resource)
			if _, err := syncJob.run(context.Background(), &i.workers, m.Resource, m); err != nil {
				i.host.Log.Warn("cannot sync a file system", "resource", m.Resource, "error", err)
			}
		}()
	})
}

// beginUnmount waits for the sync of a move. That keeps the file system busy, and has the same work to do.
func (i *Inspector) beginUnmount(ctx context.Context, mount string, disk device) (end func()) {
	if w := i.writeOuts.change(mount, func(w *writeOut) { w.disk = disk }); w.isSyncing() {
		select {
		case <-w.synced:
		case <-ctx.Done():
		}
	}
	return func() { i.writeOuts.change(mount, func(w *writeOut) { w.disk = 0 }) }
}

// waitsForWrites reports whether an attempt has left only what ends once the disk has caught up: a file
// system that is shutting down, or processes that a SIGKILL has found waiting in the kernel.
func (o evictionOutcome) waitsForWrites(previous evictionOutcome, sent unix.Signal) bool {
	if o.HasUsers {
		return sent == unix.SIGKILL && slices.Equal(o.Signalled, previous.Signalled)
	}
	return o.Left.Where == ""
}

// unmountWatch follows one unmount.
type unmountWatch struct {
	// calm is how long ago the last obstructed attempt must be. An attempt can take seconds on a busy host.
	calm    time.Duration
	disk    device
	written uint64
}

// hasProgressed takes the writes of a process that keeps the file system mounted for no progress.
func (u *unmountWatch) hasProgressed(now time.Time, w writeOut, written uint64) bool {
	hasWritten := w.disk == u.disk && written != u.written
	u.disk, u.written = w.disk, written
	return hasWritten && now.Sub(w.obstructedAt) >= u.calm
}

// WatchUnmount returns a function that reports whether the unmount of a resource has made progress since
// the previous call.
func (i *Inspector) WatchUnmount(mount string, timeout time.Duration) (hasProgressed func() bool) {
	watch := unmountWatch{calm: timeout / 4}
	return func() bool {
		w := i.writeOuts.get(mount)
		counters, err := blockstat.Of(uint64(w.disk))
		return err == nil && watch.hasProgressed(time.Now(), w, counters.Written)
	}
}
