package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// ha:mount can show a directory of another ha:mount resource at the path where a service expects it.
// The resource of the disk ends the users of all its mounts, so a bind mount only has to disappear.

var (
	boundJob = newJob("bound", func(t task) (device, error) {
		table, err := readMounts()
		return boundDisk(t, table), err
	})
	bindJob   = newJob("bind", bind)
	unbindJob = newJob("unbind", unbind)
)

func (m Mount) isBind() bool { return m.Type == "none" && m.Options == "bind" }

func checkBindParams(m Mount) error {
	switch {
	case !filepath.IsAbs(m.Device) || devicePath(m.Device) != "":
		return plugin.BadParam("device", "%q is not the absolute path of a directory", m.Device)
	case !filepath.IsAbs(m.Directory):
		return plugin.BadParam("directory", "%q is not an absolute path", m.Directory)
	case slices.Contains(systemDirectories, filepath.Clean(m.Directory)):
		return plugin.BadParam("directory", "the host itself needs %s", m.Directory)
	}
	return nil
}

func (a mountAgent) runBind(ctx context.Context, op event.Operation, t task) event.Result {
	switch op.Action {
	case "stop":
		_, err := persist(ctx, a.Inspector, unbindJob, t)
		return resultOf(ctx, err)
	case "monitor", "reload":
		disk, err := persist(ctx, a.Inspector, boundJob, t)
		if err == nil && disk == 0 {
			return event.Result{Code: cluster.CodeNotRunning, Reason: t.Mount.Device + " is not mounted at " + t.Mount.Directory}
		}
		return resultOf(ctx, err)
	}
	if err := checkBindParams(*t.Mount); err != nil {
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	}
	switch op.Action {
	case "start":
		return resultOf(ctx, a.mountBind(ctx, t))
	case "validate-all":
		return event.Result{}
	}
	return event.Result{Code: cluster.CodeUnimplemented, Reason: "there is no action " + op.Action}
}

// boundDisk returns the disk whose directory is mounted at the resource's directory, or 0. It reads
// only the mount table, because the disk may be frozen.
func boundDisk(t task, table mountTable) device {
	m := table.at(t.Mount.Directory)
	disk := deviceBehind(m)
	if disk == 0 || m.Root == "/" {
		return 0
	}
	// The mount of the disk itself may be gone already, or no longer be configured.
	for _, whole := range table {
		if disk.backs(whole) && whole.Root == "/" {
			if filepath.Join(whole.Mountpoint, m.Root) != resolveMountPoint(t.Mount.Device, m.Root) {
				return 0
			}
			return disk
		}
	}
	if strings.HasSuffix(t.Mount.Device, m.Root) {
		return disk
	}
	return 0
}

// resolveMountPoint resolves only the part of a path that precedes root, and so lies outside the disk.
func resolveMountPoint(path, root string) string {
	mountPoint, found := strings.CutSuffix(filepath.Clean(path), root)
	if !found {
		return ""
	}
	return filepath.Join(resolve("/"+mountPoint), root)
}

func (a mountAgent) mountBind(ctx context.Context, t task) error {
	disk, err := persist(ctx, a.Inspector, boundJob, t)
	if err != nil || disk != 0 {
		return err
	}
	return a.withClearDirectory(ctx, t, func() error {
		_, err := bindJob.run(ctx, &a.workers, t.Resource, t)
		return err
	})
}

func checkBindSource(t task, table mountTable) error {
	source := resolve(t.Mount.Device)
	disks := slices.DeleteFunc(slices.Clone(t.Mounts), func(m Mount) bool { return !m.Builtin || !m.isDisk() })
	manager, found := managerOf(disks, source)
	if !found || source == manager.Directory || table.at(manager.Directory) == nil {
		return fmt.Errorf("%s is not a directory on a disk that an ha:mount resource has mounted here", t.Mount.Device)
	}
	// A start never creates the source, because the service would then run without its data.
	if _, err := os.Stat(source); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s does not exist; copy the directory there before you configure its mount", source)
	}
	return nil
}

func bind(t task) (none struct{}, err error) {
	table, err := readMounts()
	if err != nil || boundDisk(t, table) != 0 { // The pool repeats a job whose worker has died.
		return none, err
	}
	if err := checkBindSource(t, table); err != nil {
		return none, err
	}
	source, target := resolve(t.Mount.Device), resolve(t.Mount.Directory)
	if err := unix.Mount(source, target, "", unix.MS_BIND, ""); err != nil {
		return none, fmt.Errorf("cannot bind %s to %s: %w", source, target, err)
	}
	return none, nil
}

func unbind(t task) (device, error) {
	table, err := readMounts()
	if err != nil || boundDisk(t, table) == 0 {
		return 0, err
	}
	return 0, unix.Unmount(resolve(t.Mount.Directory), unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW)
}
