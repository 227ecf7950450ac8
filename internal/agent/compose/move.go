package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"linuxha/client"
	"linuxha/internal/agent/storage"
	"linuxha/internal/cluster"
	"linuxha/internal/host/atomicfile"
	"linuxha/internal/host/dircopy"
)

// This file takes named volumes out of Docker's directory, for 'ha protect'. One exchange of two names puts
// each link into force, so after any interruption the project has all its files, with or without the link.

// volumeMove outlasts the request that has begun it.
type volumeMove struct {
	job  string
	done chan struct{}
	err  error // is set before done is closed
}

// MoveVolumes begins a move for the project in a directory, or reports whether that continues.
func (a *Agent) MoveVolumes(directory string, request client.VolumeMove) (continues bool, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.move != nil {
		select {
		case <-a.move.done:
		default: // That may be the move of an interrupted command, which this one has to follow.
			return true, nil
		}
		if a.move.job == request.Job {
			return false, a.move.err
		}
	}
	move := &volumeMove{job: request.Job, done: make(chan struct{})}
	a.move = move
	go func() {
		defer close(move.done)
		move.err = a.moveVolumes(a.life, directory, request)
	}()
	return true, nil
}

// awaitMove lets an interrupted copy start its containers again.
func (a *Agent) awaitMove() {
	a.mu.Lock()
	move := a.move
	a.mu.Unlock()
	if move != nil {
		<-move.done
	}
}

func (a *Agent) moveVolumes(ctx context.Context, directory string, request client.VolumeMove) error {
	spec, isConfigured, _, err := a.locate(ctx, directory)
	if err != nil {
		return err
	}
	containers, err := a.engine.containers(ctx, spec.Project)
	if err != nil {
		return err
	}
	var volumes []volume
	for _, name := range request.Volumes {
		usesIt := func(c container) bool {
			return slices.ContainsFunc(c.Mounts, func(m mount) bool { return m.Name == name })
		}
		if name == "" || !slices.ContainsFunc(containers, usesIt) {
			return fmt.Errorf("the project in %s has no volume %.80q", directory, name)
		}
		v, err := a.engine.volume(ctx, name)
		if err != nil {
			return err
		}
		if v.isPlain() && v.target() == "" {
			volumes = append(volumes, v)
		}
	}
	switch {
	case volumes == nil:
		return nil
	case request.To == "":
		return renameVolumes(volumes)
	case isConfigured || !filepath.IsAbs(request.To):
		return errors.New("only a project that the cluster does not run can be stopped for a copy, which needs an absolute path")
	}
	return a.copyVolumes(ctx, containers, volumes, request.To)
}

// renameVolumes does not disturb the containers, whose mounts follow their directories.
func renameVolumes(volumes []volume) error {
	for _, v := range volumes {
		if err := replaceByLink(v, v.beside(), v.beside()); err != nil {
			return err
		}
	}
	return nil
}

// replaceByLink makes _data a link to target, and gives the directory that was there a new name.
func replaceByLink(v volume, target, newName string) error {
	if err := os.MkdirAll(filepath.Dir(newName), besideMode); err != nil {
		return err
	}
	// An earlier attempt may have left a link there, and an earlier cluster a directory.
	if err := os.Remove(newName); err != nil && !errors.Is(err, os.ErrNotExist) {
		if err := os.Rename(newName, dircopy.FormerName(newName)); err != nil {
			return err
		}
	}
	if err := os.Symlink(target, newName); err != nil {
		return err
	}
	if err := exchange(v.Mountpoint, newName); err != nil {
		return errors.Join(fmt.Errorf("move the volume %s to %s: %w", v.Name, newName, err), os.Remove(newName))
	}
	return nil
}

func exchange(a, b string) error {
	if err := unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE); err != nil {
		return err
	}
	// After a crash, either name leads to the files.
	_, _ = atomicfile.SyncDir(filepath.Dir(a)), atomicfile.SyncDir(filepath.Dir(b))
	return nil
}

// returnVolume undoes renameVolumes. A volume on any other storage keeps its link.
func returnVolume(v volume) error {
	if v.target() != v.beside() {
		return nil
	}
	if err := exchange(v.Mountpoint, v.beside()); err != nil {
		return err
	}
	return os.Remove(v.beside())
}

// copyVolumes stops the containers for the copy, and starts them again whatever its result.
func (a *Agent) copyVolumes(ctx context.Context, containers []container, volumes []volume, to string) (err error) {
	var copies []dircopy.Copy
	for _, v := range volumes {
		copies = append(copies, dircopy.Copy{Source: v.Mountpoint, Target: filepath.Join(to, cluster.VolumesDirectory, v.Name)})
	}
	defer func() {
		for _, c := range copies {
			err = errors.Join(err, c.Discard())
		}
	}()
	if err := checkRoom(ctx, copies, to); err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), repairTime)
		defer cancel()
		ran := slices.DeleteFunc(slices.Clone(containers), func(c container) bool { return !isRunning(c) })
		err = errors.Join(err, a.engine.resume(ctx, containers, ran))
	}()
	if err := a.engine.stop(context.WithoutCancel(ctx), containers); err != nil {
		return err
	}
	if err := copyUnchanged(ctx, copies); err != nil {
		return err
	}
	for i, v := range volumes {
		if err := cmp.Or(copies[i].Finish(), ctx.Err()); err != nil {
			return err
		}
		if err := replaceByLink(v, copies[i].Target, dircopy.FormerName(v.beside())); err != nil {
			return err
		}
	}
	return nil
}

func measure(ctx context.Context, copies []dircopy.Copy) (usage dircopy.Usage, err error) {
	for _, c := range copies {
		err = cmp.Or(err, usage.Add(ctx, c.Source))
	}
	return usage, err
}

// checkRoom also creates the directory of the copies, which only root may enter, as Docker's own.
func checkRoom(ctx context.Context, copies []dircopy.Copy, to string) error {
	need, err := measure(ctx, copies)
	if err != nil {
		return err
	}
	free, err := dircopy.Free(to)
	if err != nil {
		return err
	}
	if need.Bytes > free.Bytes || need.Files > free.Files {
		return fmt.Errorf("the volumes need %d MiB in %d files, and %s has room for %d MiB in %d", need.Bytes>>20+1, need.Files, to, free.Bytes>>20, free.Files)
	}
	return os.MkdirAll(filepath.Dir(copies[0].Target), 0o700)
}

// copyUnchanged writes and compares the copies, and fails if anything has written to an original meanwhile.
func copyUnchanged(ctx context.Context, copies []dircopy.Copy) error {
	before, err := measure(ctx, copies)
	if err != nil {
		return err
	}
	for _, c := range copies {
		if err := storage.CheckCopyable(c.Source, nil); err != nil {
			return err
		}
		if err := c.Write(ctx); err != nil {
			return err
		}
	}
	if err := dircopy.Complete(ctx, copies...); err != nil {
		return err
	}
	for _, c := range copies {
		if err := c.Compare(ctx, func(int64) {}); err != nil {
			return err
		}
	}
	after, err := measure(ctx, copies)
	if err == nil && after.Stamp != before.Stamp {
		return errors.New("something has written to a volume during the copy; stop that")
	}
	return err
}
