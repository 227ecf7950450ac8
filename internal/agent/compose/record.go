package compose

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// This file keeps the cluster's record of a project equal to what serves on this node.

// proving is how long the containers of an update must work before the other nodes follow it.
const proving = 10 * time.Second

// updateRecord commits what has changed, and has worked for some time. It reports whether more is to come.
func (a *Agent) updateRecord(ctx context.Context, p *project, containers []container, provenAfter time.Duration) (isPending bool) {
	state := a.host.State()
	old := cluster.ProjectRecordOf(state, p.id)
	d := a.followDefinition(ctx, p, state, containers)
	if old.Images == nil { // Any record is better than none.
		provenAfter = 0
	}
	next := old
	var members []member
	p.withRun(func(r *run) {
		members = r.supervision.assess(containers)
		hasWorkedSince := func(service string) bool { return r.supervision.hasWorkedFor(calm, service, members, time.Now()) }
		next.Moved = slices.DeleteFunc(slices.Clone(old.Moved), hasWorkedSince)
	})
	mounts, err := a.cachedMounts(ctx, p, deployed(members))
	if err != nil {
		return true
	}
	self := state.Member(a.host.Node)
	failsChecks := self != nil && cluster.InstanceOn(state, self, p.id).Checks == cluster.CheckFailed
	isProven := func(m member) bool {
		hasLasted := m.isOver() || time.Since(m.State.StartedAt) >= provenAfter
		return m.works() && hasLasted && !failsChecks
	}
	next.Data = dataOf(state, old, mounts, members)
	if next.Images, err = a.imagesOf(ctx, old.Images, members, isProven); err != nil {
		return true
	}
	isSettled := len(members) > 0 && !slices.ContainsFunc(members, func(m member) bool { return !isProven(m) })
	if d != nil {
		next.Edited = d.digest
	}
	if version := versionOf(members); isSettled && version != old.Containers {
		next.Containers, next.Running = version, next.Edited
	}
	next.Accepted = old.Accepted && !isSettled
	if d != nil {
		obstacle := a.missingImage(old)
		p.withRun(func(r *run) {
			r.obstacle = obstacle
			isUpdating := time.Now().Before(r.supervision.quietAt)
			if drift := checkDrift(r.spec, d, members); drift != nil && !isUpdating {
				r.obstacle = drift.Error()
			}
		})
	}
	return !a.commit(ctx, old, next) || !isSettled && versionOf(members) != old.Containers
}

// followDefinition returns nil for an invalid one. It starts no process while the files and the containers stay the
// same, unless a spare objects: an upgrade of Compose may have changed the digest on both nodes.
func (a *Agent) followDefinition(ctx context.Context, p *project, state *cluster.State, containers []container) *definition {
	var spec builtin.ComposeSpec
	var isStopping, isRecreated bool
	ids := idsOf(slices.DeleteFunc(slices.Clone(containers), container.isOneOff))
	p.withRun(func(r *run) {
		spec, isStopping = r.spec, r.Phase == stopping
		isRecreated, r.definedFor = r.definedFor != ids, ids
	})
	if isStopping { // A stop must not wait for the project's directory.
		return nil
	}
	maxAge := anyReading
	if slices.ContainsFunc(state.Members, func(m cluster.Member) bool { return m.IsUnprepared(p.id) }) {
		maxAge = routineReading
	}
	if isRecreated { // The cause may be in an included file, which no stamp covers.
		maxAge = 0
	}
	d, err := a.read(ctx, p, spec, maxAge)
	p.withRun(func(r *run) {
		if err == nil {
			r.supervision.Rules = d.rules()
		} else if ctx.Err() == nil {
			r.obstacle = err.Error()
		}
	})
	return d
}

func idsOf(containers []container) (ids string) {
	for _, c := range containers {
		ids += c.ID
	}
	return ids
}

// deployed leaves out the orphans of removed services, whose data no start would use.
func deployed(members []member) (containers []container) {
	for _, m := range members {
		if m.ID != "" {
			containers = append(containers, m.container)
		}
	}
	return containers
}

// cachedMounts asks the engine only when the containers have changed.
func (a *Agent) cachedMounts(ctx context.Context, p *project, containers []container) (mounts []client.ProjectMount, err error) {
	ids := idsOf(containers)
	var isKnown bool
	if p.withRun(func(r *run) { mounts, isKnown = r.mounts, r.mountsOf == ids }); isKnown {
		return mounts, nil
	}
	if mounts, err = a.engine.mountsOf(ctx, containers); err == nil {
		p.withRun(func(r *run) { r.mounts, r.mountsOf = mounts, ids })
	}
	return mounts, err
}

// dataOf returns the paths that must follow a project. While a container is missing, the former ones stay.
func dataOf(state *cluster.State, old cluster.ProjectRecord, mounts []client.ProjectMount, members []member) (paths []string) {
	if cluster.DeclaresNoData(state, old.Resource) {
		return nil
	}
	if len(members) == 0 || slices.ContainsFunc(members, func(m member) bool { return m.ID == "" && !m.works() }) {
		paths = slices.Clone(old.Data)
	}
	for _, m := range mounts {
		paths = append(paths, m.Path)
	}
	for _, directory := range cluster.LeftBehind(state, old.Resource) {
		paths = slices.DeleteFunc(paths, func(path string) bool { return cluster.PathWithin(path, directory) })
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// versionOf changes when a member gets another definition or image.
func versionOf(members []member) string {
	var text []byte
	for _, m := range members {
		text = fmt.Appendln(text, m.service, m.Config.Labels[hashLabel], m.Image)
	}
	return digest(text)
}

// imagesOf returns the image of each service. A name can stand for only one image, so the services that
// share a name change together, to the image of their newest container.
func (a *Agent) imagesOf(ctx context.Context, old []cluster.ProjectImage, members []member, isProven func(member) bool) (all []cluster.ProjectImage, err error) {
	for _, m := range members {
		isOfService := func(x cluster.ProjectImage) bool { return x.Service == m.service }
		if slices.ContainsFunc(all, isOfService) {
			continue
		}
		image := cluster.ProjectImage{Service: m.service}
		if i := slices.IndexFunc(old, isOfService); i >= 0 {
			image = old[i]
		}
		name := cmp.Or(m.Config.Image, image.Name)
		users := slices.DeleteFunc(slices.Clone(members), func(other member) bool { return other.ID == "" || other.Config.Image != name })
		isFirst := image.ID == ""
		if len(users) > 0 && (isFirst || !slices.ContainsFunc(users, func(m member) bool { return !isProven(m) })) {
			newest := slices.MaxFunc(users, func(a, b member) int { return a.Created.Compare(b.Created) })
			if name != image.Name || newest.Image != image.ID {
				if image, err = a.engine.describeImage(ctx, m.service, name, newest.Image); err != nil {
					return nil, err
				}
			}
		}
		if image.ID != "" {
			all = append(all, image)
		}
	}
	if len(members) == 0 {
		return old, nil
	}
	return all, nil
}

// commit reports whether the cluster has the new record.
func (a *Agent) commit(ctx context.Context, old, next cluster.ProjectRecord) bool {
	if fmt.Sprint(old) == fmt.Sprint(next) { // An empty list equals none.
		return true
	}
	if a.host.Daemon == nil || plugin.ReportingMember(a.host.Daemon.State()) == nil {
		return false
	}
	commands := []cluster.Command{{Project: &next}}
	if updated := updatedServices(old, next); updated != nil {
		text := fmt.Sprintf("%s has been updated on %s, and the other nodes follow: %s", next.Resource, a.host.Node, strings.Join(updated, ", "))
		commands = append(commands, cluster.Command{Event: &cluster.Event{Kind: "resource", Node: a.host.Node, Resource: next.Resource, Text: text}})
	}
	return a.host.Daemon.Commit(ctx, commands...) == nil
}

func updatedServices(old, next cluster.ProjectRecord) (services []string) {
	for _, image := range next.Images {
		isReplaced := func(x cluster.ProjectImage) bool { return x.Service == image.Service && x.ID != image.ID }
		if slices.ContainsFunc(old.Images, isReplaced) {
			services = append(services, image.Service)
		}
	}
	return services
}

// recordMove reports whether the cluster knows that a service moves the project.
func (a *Agent) recordMove(ctx context.Context, id, service string) bool {
	old := cluster.ProjectRecordOf(a.host.State(), id)
	next := old
	next.Moved = append(slices.Clone(old.Moved), service)
	return a.commit(ctx, old, next)
}
