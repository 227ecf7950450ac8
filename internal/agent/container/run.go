package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// nameOf returns podman's name for an instance. No two instances get the same one.
func nameOf(instance string) string {
	name := []byte("ha-")
	for _, c := range []byte(instance) {
		if c == '-' || c == '_' || '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z' {
			name = append(name, c)
		} else {
			name = fmt.Appendf(name, ".%02x", c)
		}
	}
	return string(name)
}

// asProcess returns the operation of ha:process that has a command line.
func asProcess(op event.Operation, command ...string) event.Operation {
	op.Params = slices.DeleteFunc(slices.Clone(op.Params), func(p cluster.NVPair) bool {
		return p.Name != "log" && p.Name != "stop_signal" && p.Name != "stop_timeout"
	})
	op.Params = append(op.Params, cluster.NVPair{Name: "command", Value: settings.Quote(command...)}, cluster.NVPair{Name: "ready_notify", Value: "true"})
	return op
}

// start returns when the container's first process runs.
func (a *Agent) start(ctx context.Context, op event.Operation, spec builtin.ContainerSpec) event.Result {
	if err := a.podman.usable(); err != nil {
		return event.Result{Code: cluster.CodeNotInstalled, Reason: err.Error()}
	}
	if id := a.images.KnownID(spec.Image); id != "" {
		result := a.launch(ctx, op, spec, id)
		if result.Code == cluster.CodeOK || ctx.Err() != nil {
			return result
		}
		if a.images.Refresh(ctx, 0); a.images.KnownID(spec.Image) != "" {
			return result
		}
	}
	id, err := a.images.Obtain(ctx, sourceOf(spec))
	if err != nil {
		return event.Result{Code: cluster.CodeNotInstalled, Reason: fmt.Sprintf("this node lacks the image %s: %v", cluster.ShortImage(spec.Image.String()), err)}
	}
	return a.launch(ctx, op, spec, id)
}

// podmanFailed reports whether the exit code is one by which podman says that no container ran.
func podmanFailed(result event.Result) bool { return 125 <= result.ExitCode && result.ExitCode <= 127 }

// launch runs the image that has an ID.
func (a *Agent) launch(ctx context.Context, op event.Operation, spec builtin.ContainerSpec, id string) event.Result {
	name := nameOf(op.Name)
	if removal, pending := a.removals.Load(name); pending { // it would remove the new container
		select {
		case <-removal.(chan struct{}):
		case <-ctx.Done():
			return event.Result{Code: cluster.CodeError, Status: cluster.StatusError, Reason: "podman is still removing the former container"}
		}
	}
	image, err := a.imageConfig(ctx, id)
	if err != nil { // its volumes are unknown
		return event.Result{Code: cluster.CodeError, Reason: "podman: " + err.Error()}
	}
	for _, v := range imageVolumes(spec, image) {
		err, _ := plugin.Within(ctx, func() error { return a.podman.provideDirectory(ctx, id, userOf(spec, image), v) })
		if ctx.Err() != nil {
			return event.Result{Code: cluster.CodeError, Status: cluster.StatusError, Reason: fmt.Sprintf("the volume %s was not prepared in time; its storage may hang", v.path)}
		}
		if err != nil { // the container may do without, as on NFS with root_squash
			a.log.Warn("cannot prepare the directory for an image's volume", "resource", op.Name, "volume", v.path, "error", err)
		}
	}
	files := filepath.Join(a.run, name)
	err = os.MkdirAll(a.run, 0o700)
	if err == nil {
		err = errors.Join(
			os.WriteFile(files+".env", []byte(strings.Join(spec.Environment, "\n")), 0o600), // every user can read a command line
			os.WriteFile(files+".signal", []byte(image.StopSignal), 0o600),                  // the stop may be a later daemon's
		)
	}
	if err != nil {
		return event.Result{Code: cluster.CodeError, Status: cluster.StatusError, Reason: err.Error()}
	}
	if !a.runs(op.Name) {
		if a.savings.Delete(op.Name); placesVolumes(spec) && !spec.Options.Has("mount") {
			a.needsNoSaving(op.Name)
		}
	}
	result := a.process.Run(ctx, asProcess(op, runCommand(spec, image, id, name, files)...))
	if result.Code != cluster.CodeOK {
		if line := lastLine(result.Output); podmanFailed(result) && strings.HasPrefix(line, "Error: ") {
			result.Reason = "podman: " + condense(line)
		}
		return result
	}
	if pid, escaped := outsideGroup(files+".pid", op.Name); escaped {
		reason := fmt.Sprintf("the container's process %d is outside the resource's cgroup, where a stop would not find it; check containers.conf", pid)
		if err := a.podman.remove(name); err != nil {
			reason += "; " + err.Error()
		}
		return event.Result{Code: cluster.CodeError, Reason: reason}
	}
	return result
}

// runCommand returns the command line that runs a container in the foreground and in the caller's cgroup.
func runCommand(spec builtin.ContainerSpec, image imageConfig, id, name, files string) []string {
	args := []string{
		"podman", "--runtime=crun", "run", "--rm", "--replace", "--name=" + name, "--pull=never", "--cgroups=disabled",
		"--sdnotify=conmon", // podman reports READY=1 when the container has started
		"--log-driver=none", // its output is podman's own
		"--no-healthcheck",  // systemd would run the image's check outside the cgroup
		"--pidfile=" + files + ".pid", "--env-file=" + files + ".env",
	}
	if !spec.Options.Has("network") {
		args = append(args, "--network=host")
	}
	if spec.User != "" {
		args = append(args, "--user="+spec.User)
	}
	return slices.Concat(args, volumeOptions(spec, image, name), spec.Options.Args, []string{id}, spec.Command)
}

// outsideGroup reports whether a container runs in another cgroup than its resource's. One that
// has exited already does not.
func outsideGroup(pidFile, instance string) (pid int, escaped bool) {
	pid, service, alive := firstProcess(pidFile)
	return pid, alive && service != instance
}

// firstProcess returns that of a container, and the resource in whose cgroup it is.
func firstProcess(pidFile string) (pid int, service string, alive bool) {
	text, _ := os.ReadFile(pidFile)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err == nil {
		service, alive = spawn.ServiceOf(pid)
	}
	return pid, service, alive
}

// stop returns when the resource's cgroup is empty. It does not depend on podman.
func (a *Agent) stop(ctx context.Context, op event.Operation) event.Result {
	name := nameOf(op.Name)
	files := filepath.Join(a.run, name)
	own, err := os.ReadFile(files + ".signal") // there is none if the container never started
	signal := cmp.Or(cluster.Value([]cluster.AttrSet{{Pairs: op.Params}}, "stop_signal"), string(own), "TERM")
	op.Params = append(slices.Clone(op.Params), cluster.NVPair{Name: "stop_signal", Value: signal})
	a.saveBeforeStop(op)
	result := a.process.Run(ctx, asProcess(op, "podman"))
	if result.Code != cluster.CodeOK {
		return result
	}
	a.savings.Delete(op.Name)
	for _, suffix := range []string{".env", ".signal", ".pid"} {
		os.Remove(files + suffix)
	}
	if err == nil && !exitedByItself(a.process.Latest(op.Name)) {
		a.removeLater(name)
	}
	return result
}

// runs reports whether the podman of an instance is alive.
func (a *Agent) runs(instance string) bool {
	p := a.process.Latest(instance)
	return p != nil && p.Alive()
}

// exitedByItself reports whether podman is known to have had the time to remove its container.
func exitedByItself(p *spawn.Process) bool {
	return p != nil && !p.Alive() && p.Exit().Known && p.Exit().Signal == 0
}

// removeLater has podman forget a container that was killed together with it.
func (a *Agent) removeLater(name string) {
	done := make(chan struct{})
	earlier, pending := a.removals.Swap(name, done)
	go func() {
		defer a.removals.CompareAndDelete(name, done)
		defer close(done)
		if pending {
			<-earlier.(chan struct{})
		}
		if err := a.podman.remove(name); err != nil {
			a.log.Warn("podman still lists a container that was killed; the next start replaces it", "container", name, "error", err)
		}
	}()
}
