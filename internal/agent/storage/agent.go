package storage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
)

var mountedJob = newJob("mounted", func(t task) (device, error) {
	table, err := readMounts()
	return mountedDisk(t, table), err
})

// mountAgent is ha:mount. It keeps no records, because the kernel's mount table has all of its state.
type mountAgent struct{ *Inspector }

// OpenAgent returns ha:mount, which shares the inspector's workers.
func (i *Inspector) OpenAgent(plugin.Host) (plugin.Agent, error) { return mountAgent{i}, nil }

func (mountAgent) Repair() (int, error) { return 0, nil }

func (mountAgent) Close() {}

func (mountAgent) Prepare(_ context.Context, op event.Operation) []cluster.AgentProblem {
	if err := checkMountParams(op.Params); err != nil {
		return plugin.Invalid(err)
	}
	return nil
}

func (a mountAgent) Run(ctx context.Context, op event.Operation) event.Result {
	state := a.host.State()
	t, _ := a.taskOf(ctx, state, op.Resource)
	t.Mount = a.mountOf(ctx, op.Resource, op.Agent, op.Params)
	isOwnGrant := func(g cluster.Grant) bool { return g.Resource == op.Resource && g.HeldBy(a.host.Node) }
	t.Started = op.Action != "start" && slices.ContainsFunc(state.Grants, isOwnGrant)

	// Stops and monitors need only the directory. Without one, nothing can have been mounted.
	switch {
	case t.Mount != nil && t.Mount.isBind():
		return a.runBind(ctx, op, t)
	case op.Action == "stop" && t.Mount == nil:
		return event.Result{}
	case op.Action == "stop":
		return resultOf(ctx, a.unmount(ctx, t))
	case op.Action == "monitor" && t.Mount == nil:
		return event.Result{Code: cluster.CodeNotRunning}
	case op.Action == "monitor":
		return a.monitor(ctx, t)
	}
	if err := checkMountParams(op.Params); err != nil {
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	}
	switch op.Action {
	case "start":
		return resultOf(ctx, a.mount(ctx, t))
	case "reload": // it takes over the mount of a Filesystem resource
		return a.monitor(ctx, t)
	case "validate-all":
		return event.Result{}
	}
	return event.Result{Code: cluster.CodeUnimplemented, Reason: "there is no action " + op.Action}
}

func resultOf(ctx context.Context, err error) event.Result {
	switch {
	case err == nil:
		return event.Result{}
	case ctx.Err() != nil: // the runner turns this status into a timeout or cancellation
		return event.Result{Code: cluster.CodeError, Status: cluster.StatusError, Reason: err.Error()}
	}
	return event.Result{Code: cluster.CodeError, Reason: err.Error()}
}

func checkMountParams(params []cluster.NVPair) error {
	for _, name := range []string{"device", "directory", "fstype"} {
		if param(params, name) == "" {
			return plugin.MissingParam(name)
		}
	}
	m := Mount{Device: param(params, "device"), Directory: param(params, "directory"), Type: param(params, "fstype"), Options: param(params, "options")}
	if m.isBind() {
		return checkBindParams(m)
	}
	const alternative = "use a mount unit or ocf:heartbeat:Filesystem"
	switch {
	case devicePath(m.Device) == "":
		return plugin.BadParam("device", "%q is not a path below /dev, UUID=... or LABEL=...; for other sources, %s", m.Device, alternative)
	case !filepath.IsAbs(m.Directory):
		return plugin.BadParam("directory", "%q is not an absolute path", m.Directory)
	case slices.Contains(systemDirectories, filepath.Clean(m.Directory)):
		return plugin.BadParam("directory", "the host itself needs %s", m.Directory)
	case !slices.Contains(cluster.MountTypes, m.Type):
		return plugin.BadParam("fstype", "%q is not one of %s; for other types, %s", m.Type, strings.Join(cluster.MountTypes, ", "), alternative)
	case !m.isDisk():
		return plugin.BadParam("options", "%q does not mount a whole disk for writing; %s", m.Options, alternative)
	}
	if force := param(params, "force_unmount"); force != "" && settings.TrueOr(force, true) != settings.IsTrue(force) {
		return plugin.BadParam("force_unmount", "%q is not true or false", force)
	}
	return nil
}

// persist repeats a search for the disk until ctx ends. A host that cannot start a worker for a moment
// has no fault of the mount.
func persist(ctx context.Context, i *Inspector, search job[task, device], t task) (device, error) {
	for {
		disk, err := search.run(ctx, &i.workers, i.uniqueObject(), t)
		if err == nil || !cadence.Sleep(ctx, releasePause) {
			return disk, err
		}
	}
}

func (a mountAgent) monitor(ctx context.Context, t task) event.Result {
	disk, err := persist(ctx, a.Inspector, mountedJob, t)
	if err == nil && disk == 0 {
		return event.Result{Code: cluster.CodeNotRunning, Reason: t.Mount.Device + " is not mounted at " + t.Mount.Directory}
	}
	return resultOf(ctx, err)
}

func (a mountAgent) mount(ctx context.Context, t task) error {
	disk, err := persist(ctx, a.Inspector, mountedJob, t)
	if err != nil || disk != 0 {
		return err
	}
	return a.withClearDirectory(ctx, t, func() error { return a.mountDisk(ctx, t) })
}

// mountDisk leaves the options to mount(8), which knows those that are not for the kernel.
func (a mountAgent) mountDisk(ctx context.Context, t task) error {
	m := t.Mount
	args := []string{"mount", "--types", m.Type, "--source", devicePath(m.Device), "--target", m.Directory}
	args = append(args, "--read-write") // otherwise mount(8) falls back to read-only
	if m.Options != "" {
		args = append(args, "--options", m.Options)
	}
	output := &spawn.Head{Limit: 4096}
	if err := spawn.Run(ctx, spawn.Job{Args: args, Stdout: output, Stderr: output}); err != nil {
		return fmt.Errorf("cannot mount %s (%w): %s", m.Device, err, strings.Join(strings.Fields(output.String()), " "))
	}
	if result := a.monitor(ctx, t); !succeeded(result) { // with nofail, mount(8) hides some errors
		return errors.New(result.Reason)
	}
	return nil
}

// prepareDisk fails unless the disk is free.
func prepareDisk(t task, table mountTable) error {
	m := t.Mount
	disk := deviceOf(m.Device)
	if disk == 0 {
		return errors.New(missingDevice(m.Device))
	}
	file, err := os.OpenFile(devicePath(m.Device), os.O_RDONLY|os.O_EXCL, 0)
	if errors.Is(err, unix.EBUSY) {
		// A second mount would share the cache of the first, which may predate another node's writes.
		return errors.New(findHolders(claim{Disk: disk, Name: m.Device}, table).describe(m.Device))
	}
	if err != nil {
		return err
	}
	defer file.Close()
	// While any process has the device open, the kernel keeps blocks that another node has since changed.
	if err := unix.IoctlSetInt(int(file.Fd()), unix.BLKFLSBUF, 0); err != nil {
		return fmt.Errorf("drop the cache of %s: %w", m.Device, err)
	}
	return nil
}

func (a mountAgent) unmount(ctx context.Context, t task) error {
	disk, err := persist(ctx, a.Inspector, ownDiskJob, t)
	if err != nil || disk == 0 {
		return err
	}
	return a.release(ctx, t, disk)
}
