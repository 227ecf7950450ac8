// Package container is the built-in agent ha:container. It has ha:process run 'podman run' in the
// foreground, so exits, logs, stops and daemon restarts work as for any process. What it adds is
// the images: it resolves tags, and pulls in the background.
package container

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"

	"linuxha/internal/agent/images"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/process"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
	"linuxha/internal/host/platform"
	"linuxha/internal/host/spawn"
)

// Agent runs the operations of ha:container.
type Agent struct {
	daemon  plugin.Node // nil outside a daemon
	process *process.Agent
	boot    string
	run     string // directory of the files that podman is given
	log     *slog.Logger
	podman  podman
	images  *images.Store

	life context.Context // of the work in the background
	end  context.CancelFunc

	configs  sync.Map // by image ID, its imageConfig
	removals sync.Map // by container name, a channel that is closed when 'podman rm' has ended
	conmons  sync.Map // by instance, an *atomic.Bool that is set if its conmon has died
	savings  sync.Map // by instance, the *saving of its running container
	saveTurn sync.Mutex
	holders  atomic.Pointer[holderList] // nil until they have been listed
}

// Open returns the agent of a daemon.
func Open(host plugin.Host) (plugin.Agent, error) {
	a := newAgent(podman{program: "podman"}, host.Log)
	a.process = host.Agent(builtin.Process.Agent).(*process.Agent)
	a.daemon, a.boot, a.run = host.Daemon, host.Boot, filepath.Join(host.Run, "container")
	return a, nil
}

func newAgent(p podman, log *slog.Logger) *Agent {
	a := &Agent{podman: p, log: log, images: images.NewStore(p, log)}
	a.life, a.end = context.WithCancel(context.Background())
	return a
}

// Close ends the pulls. The containers keep running.
func (a *Agent) Close() {
	a.end()
	a.images.Close()
}

// Repair has nothing to do: ha:process keeps the records.
func (*Agent) Repair() (int, error) { return 0, nil }

// Run performs one operation.
func (a *Agent) Run(ctx context.Context, op event.Operation) event.Result {
	result := a.perform(ctx, op)
	if result.Code == cluster.CodeOK && (op.Action == "start" || op.Action == "monitor") {
		a.saveVolumes(op.Name)
	}
	result.Output = "" // every role can read a result, but only admins may read logs
	result.Reason = processNumber.ReplaceAllString(podmanKilled.ReplaceAllString(result.Reason, "podman$1"), "the container")
	return a.followConmon(op, result)
}

// These match how ha:process names podman. Its exit status is the container's, but a signal is its own.
var (
	processNumber = regexp.MustCompile(`^process \d+`)
	podmanKilled  = regexp.MustCompile(`^process \d+( .*signal)`)
)

func (a *Agent) perform(ctx context.Context, op event.Operation) event.Result {
	spec, err := parse(op.Params)
	switch {
	case op.Action == "stop":
		return a.stop(ctx, op)
	case op.Action == "monitor" && op.Interval == 0 && len(op.Params) == 0: // it was adopted
		return a.process.Run(ctx, op)
	case err != nil:
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	case op.Action == "start":
		return a.start(ctx, op, spec)
	}
	return a.process.Run(ctx, asProcess(op, "podman"))
}

// Adopt takes over a 'podman run' of an earlier daemon.
func (a *Agent) Adopt(l spawn.Left) (bool, error) {
	if !slices.Contains(l.Args, "--name="+nameOf(l.Service)) {
		return false, nil
	}
	return a.process.Adopt(l)
}

// Prepare checks the parameters, the engine, the paths on the host and the image. It pulls nothing, because
// it is also called for configurations that are only proposed.
func (a *Agent) Prepare(ctx context.Context, op event.Operation) (problems []cluster.AgentProblem) {
	spec, err := parse(op.Params)
	if err != nil {
		return plugin.Invalid(err)
	}
	if err := a.podman.usable(); err != nil {
		return []cluster.AgentProblem{{Text: err.Error()}}
	}
	version, _ := a.podman.local(ctx, "--version") // a start reports the error
	if err := platform.Podman.Check(string(version)); err != nil {
		return []cluster.AgentProblem{{Text: err.Error()}}
	}
	if why := a.images.Lacks(ctx, op.Resource, spec.Image); why != "" {
		problems = append(problems, cluster.AgentProblem{Parameter: cluster.ImageParam, Text: "it lacks its image (" + why + ")", Remark: true, Lacks: cluster.FromAdministrator})
	}
	problems = append(problems, missingHostPaths(spec)...)
	for _, name := range spec.NamedVolumes() {
		problems = append(problems, cluster.AgentProblem{Parameter: "volumes", Text: fmt.Sprintf("the named volume %q stays on its node: its data does not follow a failover", name), Remark: true,
			Hint: "use a path on shared or replicated storage"})
	}
	return slices.Concat(problems, a.checkImageVolumes(ctx, op.Name, spec), a.process.Prepare(ctx, asProcess(op, "podman")))
}

// missingHostPaths reports the paths that the parameters name, and that this node lacks.
func missingHostPaths(spec builtin.ContainerSpec) (problems []cluster.AgentProblem) {
	for _, p := range spec.HostPaths() {
		if exists(p.Path) {
			continue
		}
		hint := "create it, unless a resource that starts earlier mounts it"
		if p.Writable {
			hint = "put it on storage that all nodes have, unless a resource that starts earlier mounts it; a new directory would lack the data"
		}
		problems = append(problems, cluster.AgentProblem{
			Parameter: p.Parameter, Text: fmt.Sprintf("%q does not exist", p.Path), Hint: hint,
			Remark: true, Lacks: plugin.SourceOf(p.Path), Path: plugin.PlainPath(p.Path),
		})
	}
	return problems
}

// checkImageVolumes remarks on those that no configured volume covers, if this node has the image.
func (a *Agent) checkImageVolumes(ctx context.Context, instance string, spec builtin.ContainerSpec) (problems []cluster.AgentProblem) {
	for _, target := range a.uncoveredVolumes(ctx, spec) {
		problems = append(problems, cluster.AgentProblem{Parameter: cluster.ImageParam, Remark: true,
			Text: fmt.Sprintf("the image's VOLUME %s stays on its node, in the volume %s: its data does not follow a failover", target, volumeName(nameOf(instance), target)),
			Hint: "add it to volumes, with a path on shared or replicated storage; if the data is disposable, add --tmpfs=" + target + " to options"})
	}
	return problems
}

// ImageVolumes names the volumes that an exclusive container gets for its image, if this node has that.
func (a *Agent) ImageVolumes(ctx context.Context, use cluster.AgentUse) (names []string) {
	spec, _ := parse(use.Params) // A start reports the error.
	for _, target := range a.uncoveredVolumes(ctx, spec) {
		names = append(names, volumeName(nameOf(use.Resource), target))
	}
	return names
}

// ReadImageVolumes is ImageVolumes outside a daemon. It also reports whether this host has the image.
func ReadImageVolumes(ctx context.Context, use cluster.AgentUse) (names []string, hasImage bool) {
	a := newAgent(podman{program: "podman"}, slog.New(slog.DiscardHandler))
	defer a.Close()
	a.images.Refresh(ctx, 0)
	spec, _ := parse(use.Params) // A start reports the error.
	if _, err := a.imageConfig(ctx, a.images.KnownID(spec.Image)); err != nil {
		return nil, false
	}
	return a.ImageVolumes(ctx, use), true
}

// uncoveredVolumes returns each VOLUME of the image that no configured mount keeps.
func (a *Agent) uncoveredVolumes(ctx context.Context, spec builtin.ContainerSpec) (paths []string) {
	id := a.images.KnownID(spec.Image)
	if id == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, images.FreshAge)
	defer cancel()
	image, _ := a.imageConfig(ctx, id) // A start reports the error.
	for _, v := range imageVolumes(spec, image) {
		if !v.inside.Keeps {
			paths = append(paths, v.path)
		}
	}
	return paths
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func parse(params []cluster.NVPair) (builtin.ContainerSpec, error) {
	values := map[string]string{}
	for _, p := range params {
		values[p.Name] = p.Value
	}
	spec, bad := builtin.ParseContainer(values)
	if names := slices.Sorted(maps.Keys(bad)); len(names) > 0 {
		return spec, plugin.BadParam(names[0], "%w", bad[names[0]])
	}
	if values[cluster.ImageParam] == "" {
		return spec, plugin.MissingParam(cluster.ImageParam)
	}
	return spec, nil
}
