package compose

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"linuxha/internal/cluster/builtin"
)

// Compose creates no container while a network of the project's name has a foreign label. So a spare keeps such
// networks, which stop 'docker compose up' before it can touch shared data, even while the daemon does not run.
// They are only configurations: they have no interface or subnet, and no prune deletes them.

// lockLabel marks such a network with the name of its project.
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

// ownNetworks returns the names of those that Compose names after the project. Others may be shared.
func (d *definition) ownNetworks(project string) (names []string) {
	for key, n := range d.Networks {
		if !n.External && n.Name == project+"_"+key {
			names = append(names, n.Name)
		}
	}
	return names
}

// lock replaces a project's own networks with locks. The caller holds the turn.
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
	for _, name := range latest.definition.ownNetworks(spec.Project) {
		failure = errors.Join(failure, a.engine.lockNetwork(ctx, spec.Project, name, existing))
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
	refusal := "the cluster does not run this project here; see 'ha status'. Without a cluster, run: docker network rm " + name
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
	return failure
}

// unlockRemoved frees the projects that have left the configuration.
func (a *Agent) unlockRemoved(ctx context.Context, before, after specs) {
	for id, spec := range before {
		if after[id].Project == spec.Project {
			continue
		}
		if err := a.engine.unlock(ctx, spec.Project); err != nil {
			a.host.Log.Warn("cannot unlock the networks of a removed project", "resource", id, "error", err)
		}
	}
}
