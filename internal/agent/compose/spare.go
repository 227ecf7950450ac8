package compose

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"linuxha/internal/agent/images"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

// This file has the work of a node that does not run a project.

// sweep removes the project's containers and locks it, unless a probe has yet to judge them or the
// administrator has taken over. The caller holds the turn.
func (a *Agent) sweep(ctx context.Context, p *project, spec builtin.ComposeSpec) {
	containers, err := a.engine.containers(ctx, spec.Project)
	if err != nil {
		return // Prepare reports that.
	}
	p.locked(func() { p.isClean = len(containers) == 0 })
	switch {
	case a.isKnownSpare(p.id):
		err = a.removeStrays(ctx, p, containers)
		// A network that another container uses cannot be locked, which does not hinder a failover.
		if failure := a.lock(ctx, p, spec); failure != nil {
			a.host.Log.Debug("cannot lock a project", "resource", p.id, "error", failure)
		}
	case a.isLeftAlone(a.host.State(), p.id):
		err = errors.Join(a.engine.resetPolicies(ctx, containers), a.engine.unlock(ctx, spec.Project))
	default:
		err = a.engine.resetPolicies(ctx, containers)
	}
	if ctx.Err() == nil {
		p.locked(func() { p.sweepErr = err })
	}
}

// isKnownSpare reports whether the cluster manages a resource, and has found it stopped on this node. That
// needs no quorum, but a daemon that has caught up with the log since its start.
func (a *Agent) isKnownSpare(id string) bool {
	state, local := a.host.Daemon.State()
	m := state.Member(a.host.Node)
	if m == nil || m.Incarnation != local.Incarnation || !m.Reported {
		return false
	}
	return m.HistoryOf(id) != nil && !m.MayRun(id) && !a.isLeftAlone(state, id)
}

func (a *Agent) removeStrays(ctx context.Context, p *project, containers []container) error {
	if len(containers) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, repairTime)
	defer cancel()
	if err := a.engine.remove(ctx, containers); err != nil {
		return err
	}
	var isNews bool // One command creates several containers.
	p.locked(func() { isNews, p.sweptAt = time.Since(p.sweptAt) > grace, time.Now() })
	if isNews {
		a.announce(p.id, "%s has removed containers of %s, which the cluster had not started there", a.host.Node, p.id)
	}
	return nil
}

// inspectAgain has the daemon inspect its spares as soon as this one's findings differ from the former ones.
func (a *Agent) inspectAgain(ctx context.Context, p *project, spec builtin.ComposeSpec, former string) (findings string) {
	if findings = fmt.Sprint(a.inspect(ctx, p, spec, routineReading)); findings != former {
		a.host.Daemon.Wake(plugin.Spares)
		p.poke() // The project may have become valid here, and then needs its locks.
	}
	return findings
}

// Prepare compares this node with the one on which the project last served. It pulls nothing.
func (a *Agent) Prepare(ctx context.Context, op event.Operation) []cluster.AgentProblem {
	spec, err := parse(op.Params)
	if err != nil {
		return plugin.Invalid(err)
	}
	// The rounds renew the reading. A long inspection would make the daemon repeat it less often.
	return a.inspect(ctx, a.project(op.Resource), spec, 2*routineReading)
}

func (a *Agent) inspect(ctx context.Context, p *project, spec builtin.ComposeSpec, maxAge time.Duration) (problems []cluster.AgentProblem) {
	lacks := func(text string) {
		problems = append(problems, cluster.AgentProblem{Text: text, Remark: true, Lacks: cluster.FromAdministrator, Code: cluster.ProjectLacks})
	}
	if err := a.engine.checkKind(ctx); err != nil {
		lacks(err.Error())
		return problems
	}
	p.locked(func() {
		if p.sweepErr != nil && p.run == nil {
			lacks("it cannot remove its containers of the project: " + p.sweepErr.Error())
		}
	})
	state := a.host.State()
	record := cluster.ProjectRecordOf(state, p.id)
	a.images.Refresh(ctx, images.RoutineAge)
	if why := a.missingImage(record); why != "" {
		lacks(why)
	}
	if isOnMount(state, p.id, spec.Directory) {
		return problems
	}
	d, err := a.read(ctx, p, spec, maxAge)
	if err != nil {
		lacks(err.Error())
		return problems
	}
	if isOutdated(d, record) {
		lacks("its Compose project differs from the one that last served; compare the files with 'ha files diff', " +
			"and the versions of Compose; for a new file, repeat 'ha protect " + spec.Directory + "'")
	}
	if err := a.checkPrerequisites(ctx, spec, d, record); err != nil {
		lacks(err.Error())
	}
	return append(problems, missingPaths(ctx, d)...)
}

// isOutdated reports whether a definition is neither the one that last served, nor an edit on that node.
func isOutdated(d *definition, record cluster.ProjectRecord) bool {
	return record.Running != "" && !slices.Contains([]string{record.Running, record.Edited}, d.digest)
}

// isOnMount reports whether a resource that starts earlier supplies a project's directory, which a spare then lacks.
func isOnMount(state *cluster.State, id, directory string) bool {
	lack := cluster.AgentProblem{Resource: id, Lacks: cluster.FromResource, Path: directory}
	return !config.PreventsStart(&state.Config, lack)
}

// checkPrerequisites fails if Compose would miss a network, or an image that is not recorded.
func (a *Agent) checkPrerequisites(ctx context.Context, spec builtin.ComposeSpec, d *definition, record cluster.ProjectRecord) error {
	for _, key := range slices.Sorted(maps.Keys(d.Networks)) {
		if n := d.Networks[key]; n.External && isNotFound(a.engine.get(ctx, "/networks/"+n.Name, new(struct{}))) {
			return errors.New("it lacks the external network " + n.Name + "; create it with 'docker network create'")
		}
	}
	for _, service := range slices.Sorted(maps.Keys(d.rules())) {
		name := d.imageOf(spec.Project, service)
		isRecorded := func(x cluster.ProjectImage) bool { return x.Name == name || x.Service == service }
		if slices.ContainsFunc(record.Images, isRecorded) {
			continue
		}
		if _, err := a.engine.describeImage(ctx, service, name, name); isNotFound(err) {
			return fmt.Errorf("it lacks the image %s of the service %s; pull or load it", name, service)
		}
	}
	return nil
}

// missingPaths reports the files that the containers read. Docker would give them an empty directory instead.
func missingPaths(ctx context.Context, d *definition) []cluster.AgentProblem {
	ctx, cancel := context.WithTimeout(ctx, enginePatience)
	defer cancel()
	problems, _ := plugin.Within(ctx, func() (problems []cluster.AgentProblem) { // The inspection of storage reports a hang.
		for _, path := range d.readOnlyPaths() {
			if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
				problems = append(problems, cluster.AgentProblem{
					Text: fmt.Sprintf("it lacks %q, which a container reads", path), Remark: true, Code: cluster.ProjectLacks,
					Lacks: plugin.SourceOf(path), Path: plugin.PlainPath(path),
				})
			}
		}
		return problems
	})
	return problems
}

// makeRoomForFiles creates the directories that a push of the project's files needs. Only root can enter them, because
// such a directory may be all that guards .env on the serving node.
func (a *Agent) makeRoomForFiles(id string, spec builtin.ComposeSpec) {
	for _, set := range a.host.State().Config.Files {
		for _, path := range set.Paths {
			if set.Resource == id && path != spec.Directory && cluster.PathWithin(path, spec.Directory) {
				// The push reports a failure.
				_ = os.MkdirAll(filepath.Dir(spec.Directory), 0o755)
				_ = os.MkdirAll(filepath.Dir(path), 0o700)
			}
		}
	}
}
