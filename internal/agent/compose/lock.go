package compose

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"linuxha/internal/cluster/builtin"
)

// Compose creates no container while a network of the project's name has a foreign label. So a spare keeps such
// networks, which stop 'docker compose up' before it can touch shared data, even while the daemon does not run.
// They are only configurations: they have no interface or subnet, and no prune deletes them.
//
// For a service without such a network, the spare takes the name of its container. That lock is a container without
// an image, which cannot run. A prune deletes it, and the next round restores it.

// lockLabel marks a lock with the name of its project.
const lockLabel = "linux-ha.locked-project"

// networkLabel is the one that Compose compares, and quotes in its refusal.
const networkLabel = "com.docker.compose.network"

// network is what the engine knows of one.
type network struct {
	ID, Name string
	Labels   map[string]string
}

func (e engine) networks(ctx context.Context, label, project string) (found []network, err error) {
	err = e.get(ctx, "/networks?"+filters(map[string][]string{"label": {label + "=" + project}}), &found)
	return found, err
}

func (e engine) removeNetwork(ctx context.Context, n network) error {
	if err := e.do(ctx, http.MethodDelete, "/networks/"+n.ID, nil); !isNotFound(err) {
		return err
	}
	return nil
}

// locks returns the networks that Compose names after the project, because others may be shared, and the first
// container of each service that has none of those.
func (d *definition) locks(project string) (networks, containers []string) {
	isOwn := func(key string) bool {
		return !d.Networks[key].External && d.Networks[key].Name == project+"_"+key
	}
	for key, n := range d.Networks {
		if isOwn(key) {
			networks = append(networks, n.Name)
		}
	}
	for name, s := range d.Services {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(s.Networks)), isOwn) {
			containers = append(containers, cmp.Or(s.Container, project+"-"+name+"-1"))
		}
	}
	return networks, containers
}

// lock keeps Compose from starting a project on this node. The caller holds the turn.
func (a *Agent) lock(ctx context.Context, p *project, spec builtin.ComposeSpec) error {
	var latest *reading
	p.locked(func() { latest = p.reading })
	if latest == nil || latest.err != nil { // Compose cannot start it here either.
		return nil
	}
	// A request that a start had interrupted could create a lock after that start has removed them.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), enginePatience)
	defer cancel()
	existing, err := a.engine.networks(ctx, projectLabel, spec.Project)
	if err != nil {
		return err
	}
	var failure error
	networks, containers := latest.definition.locks(spec.Project)
	for _, name := range networks {
		failure = errors.Join(failure, a.engine.lockNetwork(ctx, spec.Project, name, existing))
	}
	return errors.Join(failure, a.engine.lockNames(ctx, spec.Project, containers))
}

// refusalText tells whoever meets a lock what it is.
const refusalText = "the cluster does not run this project here; see 'ha status'"

// lockNames makes the locked names of a project those that are given.
func (e engine) lockNames(ctx context.Context, project string, names []string) error {
	existing, failure := e.list(ctx, "label", lockLabel+"="+project)
	missing := slices.Clone(names)
	for _, lock := range existing {
		if i := slices.IndexFunc(missing, lock.isCalled); i >= 0 {
			missing = slices.Delete(missing, i, i+1)
			continue
		}
		failure = errors.Join(failure, e.remove(ctx, []container{{ID: lock.ID}}))
	}
	creation := map[string]any{"Cmd": []string{refusalText}, "NetworkDisabled": true, "Labels": map[string]string{lockLabel: project}}
	for _, name := range missing {
		failure = errors.Join(failure, e.do(ctx, http.MethodPost, "/containers/create?name="+url.QueryEscape(name), creation))
	}
	return failure
}

func (e engine) lockNetwork(ctx context.Context, project, name string, existing []network) error {
	if i := slices.IndexFunc(existing, func(n network) bool { return n.Name == name }); i >= 0 {
		if existing[i].Labels[lockLabel] != "" {
			return nil
		}
		if err := e.removeNetwork(ctx, existing[i]); err != nil {
			return err
		}
	}
	refusal := refusalText + ". Without a cluster, run: docker network rm " + name
	labels := map[string]string{lockLabel: project, projectLabel: project, networkLabel: refusal}
	creation := map[string]any{"Name": name, "CheckDuplicate": true, "ConfigOnly": true, "Labels": labels}
	return e.do(ctx, http.MethodPost, "/networks/create", creation)
}

// unlock lets Compose start a project on this node.
func (e engine) unlock(ctx context.Context, project string) error {
	ctx, cancel := context.WithTimeout(ctx, enginePatience)
	defer cancel()
	locks, failure := e.networks(ctx, lockLabel, project)
	for _, n := range locks {
		failure = errors.Join(failure, e.removeNetwork(ctx, n))
	}
	return errors.Join(failure, e.lockNames(ctx, project, nil))
}

// unlockRemoved frees the projects that have left the configuration.
func (a *Agent) unlockRemoved(ctx context.Context, before, after specs) {
	for id, spec := range before {
		if after[id].Project == spec.Project {
			continue
		}
		if err := a.engine.unlock(ctx, spec.Project); err != nil {
			a.host.Log.Warn("cannot unlock a removed project", "resource", id, "error", err)
		}
	}
}
