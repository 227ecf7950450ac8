package protect

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/view/readiness"
)

// linkedVolume is a named volume whose files are, or will be, outside Docker's directory.
type linkedVolume struct {
	name            string
	present, target string // the directory of its files before the change, and after it
	services        []string
}

// WithMounts completes the data of a request from the mounts of its project. Before that, LeftBehind has the
// names of mounts or their paths. It refuses a mount that could not follow the project.
func (r Request) WithMounts(u Unit, cfg *cluster.Config) (Request, error) {
	mounts := u.project().Mounts
	var declared []string
	if resource := cfg.FindResource(ResourceOf(cfg, u.Name)); resource != nil {
		declared = cluster.DataWords(declaredData(resource))
	}
	if r.NoData || slices.Contains(declared, cluster.NoData) && r.Data == nil && r.Disks == nil {
		return r, nil
	}
	left, err := pathsOf(r.LeftBehind, mounts)
	if err != nil {
		return r, err
	}
	r.LeftBehind, r.Data, r.shared = left, slices.Clone(r.Data), cmp.Or(r.Data...)
	var unplaced []string
	for _, m := range mounts {
		isDeclared := func(word string) bool {
			return cluster.PathWithin(m.Path, strings.TrimPrefix(word, cluster.LeftBehindPrefix))
		}
		isLeft := slices.ContainsFunc(left, isDeclared)
		isOnVolume := slices.ContainsFunc(declared, func(word string) bool { return cluster.PathWithin(m.Path, word) })
		if isLeft || slices.ContainsFunc(declared, isDeclared) && !(isOnVolume && r.Disks != nil) {
			continue
		}
		if err := checkMount(m, mounts, r.Data); err != nil {
			return r, err
		}
		switch v := (linkedVolume{m.Name, m.Path, m.Path, m.Services}); {
		case m.IsFile: // A directory of the data has it.
		case !m.IsVolume:
			r.Data = append(r.Data, m.Path)
		case m.Beside == "" || r.Disks != nil:
			v.target = cmp.Or(m.Beside, m.Path)
			r.volumes, r.Data = append(r.volumes, v), append(r.Data, m.Path)
		case r.shared != "" && declared == nil:
			v.target = path.Join(r.shared, cluster.VolumesDirectory, m.Name)
			r.volumes = append(r.volumes, v)
		default:
			unplaced = append(unplaced, m.Name)
		}
	}
	r.Data = outermost(r.Data)
	switch {
	case unplaced != nil:
		return r, refuseUnplaced(u, unplaced, declared != nil)
	case len(r.Data) > MostData:
		return r, fmt.Errorf("the project has %d directories with data, and a service can have %d; name a directory that contains several with --data", len(r.Data), MostData)
	case r.Disks != nil && r.Data == nil:
		return r, fmt.Errorf("the project in %s has no volume, and writes to no directory of the host; omit --disk", u.Name)
	}
	return r, r.checkExposure(mounts)
}

// pathsOf returns the paths for the values of --leave-behind.
func pathsOf(values []string, mounts []client.ProjectMount) (paths []string, err error) {
	for _, value := range values {
		i := slices.IndexFunc(mounts, func(m client.ProjectMount) bool { return m.Name == value })
		switch {
		case i >= 0:
			paths = append(paths, mounts[i].Path)
		case path.IsAbs(value):
			paths = append(paths, path.Clean(value))
		default:
			return nil, fmt.Errorf("--leave-behind: %q is no absolute path, and no volume of the project; 'docker volume ls' shows their names", value)
		}
	}
	return paths, nil
}

func checkMount(m client.ProjectMount, all []client.ProjectMount, data []string) error {
	contains := func(directory string) bool { return directory != m.Path && cluster.PathWithin(m.Path, directory) }
	isInData := slices.ContainsFunc(data, contains) || slices.ContainsFunc(all, func(other client.ProjectMount) bool { return contains(other.Path) })
	problem := m.Problem
	if m.IsFile && !isInData {
		problem = "it is a single file that a container may write to; add :ro to its mount, or mount a directory that contains it"
	}
	if problem == "" {
		return nil
	}
	condition := "each node can have its own"
	if m.IsAnonymous {
		condition = "every start may empty it"
	}
	return fmt.Errorf("%q cannot follow the project to another node: %s.\nIf %s, add: --leave-behind %s", m.Name, problem, condition, settings.QuoteIfNeeded(m.Name))
}

func refuseUnplaced(u Unit, volumes []string, isProtected bool) error {
	onSharedDisk := "--data DIRECTORY moves them into that directory, on a shared disk or a network file system"
	if isProtected {
		onSharedDisk = "for shared storage, first run 'ha unprotect', and then " + onSharedDisk
	}
	return fmt.Errorf("the project keeps data in the volumes %s, which only %s has. Add one of these:\n"+
		"  --disk DEVICE mirrors them between a blank disk of each of two nodes;\n  %s;\n"+
		"  --leave-behind VOLUME or --no-data lets another node start with empty ones", readiness.List(volumes), u.Active()[0].Name, onSharedDisk)
}

// outermost returns the paths that are in no other, in their order.
func outermost(paths []string) (outer []string) {
	for _, p := range paths {
		isInside := slices.ContainsFunc(paths, func(other string) bool { return other != p && cluster.PathWithin(p, other) })
		if !isInside && !slices.Contains(outer, p) {
			outer = append(outer, p)
		}
	}
	return outer
}

// checkExposure refuses to put a volume where a service that does not have it now could read it.
func (r Request) checkExposure(mounts []client.ProjectMount) error {
	for _, v := range r.volumes {
		for _, m := range mounts {
			isStranger := func(service string) bool { return !slices.Contains(v.services, service) }
			if i := slices.IndexFunc(m.Services, isStranger); i >= 0 && v.present != v.target && cluster.PathWithin(v.target, m.Path) {
				return fmt.Errorf("the service %s has %s mounted, and could read the volume %s there; give the first --data another directory on that storage", m.Services[i], m.Path, v.name)
			}
		}
	}
	return nil
}

// placeVolumes plans the move of the volumes that Docker keeps. A mirrored volume then gets their new paths.
func (d *draft) placeVolumes() {
	d.Data, d.units = slices.Clone(d.Data), slices.Clone(d.units)
	d.units[0].Hosts = slices.Clone(d.units[0].Hosts)
	holder := &d.units[0].Hosts[slices.IndexFunc(d.units[0].Hosts, isActive)]
	holder.Data = slices.Clone(holder.Data)
	d.p.present = map[string]string{}
	for _, v := range d.volumes {
		if v.present == v.target {
			continue
		}
		d.volumeMove = cmp.Or(d.volumeMove, &client.VolumeMove{})
		d.volumeMove.Volumes = append(d.volumeMove.Volumes, v.name)
		if i := slices.Index(d.Data, v.present); i >= 0 {
			d.Data[i], holder.Data[i].Path, d.p.present[v.target] = v.target, v.target, v.present
		} else {
			d.volumeMove.To = d.shared
		}
	}
	d.p.VolumeMove = d.volumeMove
}

// Present returns where the files of some directories of the proposal are before its VolumeMove.
func (p *Proposal) Present(directories []string) (present []string) {
	for _, directory := range directories {
		present = append(present, cmp.Or(p.present[directory], directory))
	}
	return present
}

// describeMounts shows what becomes of each volume and writable path.
func (d *draft) describeMounts(u Unit) {
	mounts := u.project().Mounts
	if mounts == nil || !d.isNew(u) {
		return
	}
	d.p.say("Its data:")
	for _, m := range mounts {
		fate := "follows it"
		if i := slices.IndexFunc(d.volumes, func(v linkedVolume) bool { return v.name == m.Name }); i >= 0 {
			fate += ", in " + d.volumes[i].target
		}
		if d.NoData || slices.ContainsFunc(d.LeftBehind, func(left string) bool { return cluster.PathWithin(m.Path, left) }) {
			fate = "stays behind in a failover"
		}
		if m.IsAnonymous {
			fate = "is emptied at every start, also on this node"
			d.p.warn("what %s has in its anonymous volume %q is lost at the next restart, reboot or move", readiness.List(m.Services), m.Name)
		}
		d.p.say("  %q %s", m.Name, fate)
	}
	if d.volumeMove == nil || d.volumeMove.To == "" {
		return
	}
	d.p.say("The project stops while its volumes are copied and compared. The originals stay on %s, in Docker's directory %s.", d.holder().Name, cluster.VolumesDirectory)
	for _, m := range mounts {
		if place := path.Join(d.shared, cluster.VolumesDirectory); cluster.PathWithin(place, m.Path) {
			d.p.warn("root in %s will also see the volumes in its mount of %s; if it serves or cleans that, give the first --data another directory", readiness.List(m.Services), m.Path)
		}
	}
}

// uncoveredFiles returns the files of a project that are neither among its data nor in a files block.
func (p *Proposal) uncoveredFiles(r Request, u Unit, running *cluster.Config) []string {
	facts := u.project()
	data := r.Data
	if resource := running.FindResource(u.id()); resource != nil {
		data = slices.Concat(data, cluster.DataWords(declaredData(resource)))
	}
	paths := slices.Clone(facts.Files)
	for _, m := range facts.Mounts {
		if m.IsFile && cluster.PathWithin(m.Path, facts.Directory) { // Docker would mount a directory in place of a missing one.
			paths = append(paths, m.Path)
		}
	}
	return slices.DeleteFunc(outermost(paths), func(name string) bool {
		isInData := slices.ContainsFunc(data, func(dir string) bool { return cluster.PathWithin(name, dir) })
		return isInData || p.isOnMount(name) || slices.ContainsFunc(running.Files, func(set cluster.FileSet) bool { return set.Covers(name) })
	})
}

// AddProjectFiles adds a files block for the files of a new project.
func (p *Proposal) AddProjectFiles(r Request, u Unit, running *cluster.Config, compare func(paths []string) (*client.FilesPlan, error)) error {
	facts, paths := u.project(), p.uncoveredFiles(r, u, running)
	if len(paths) == 0 {
		return nil
	}
	id := u.id()
	set := cluster.FileSet{ID: id, FileScope: cluster.FileScope{Paths: paths}, Resource: id, Reload: []string{}}
	for _, m := range facts.Mounts {
		if !m.IsFile && set.Covers(m.Path) {
			set.Exclude = append(set.Exclude, m.Path, m.Path+".before-ha")
		}
	}
	plan, err := compare(paths)
	if err != nil {
		return fmt.Errorf("cannot compare the files of the project: %w", err)
	}
	if holder := u.Active()[0].Name; plan.From != holder {
		return fmt.Errorf("the project runs on %s, whose files the other nodes get; run this command there", holder)
	}
	p.Text += "\n" + string(config.Format(&cluster.Config{Files: []cluster.FileSet{set}}))
	p.say("After an edit of its files, 'ha files push %s' copies them to the other nodes.", id)
	p.planPush(set, plan)
	return nil
}

// ResumeProjectFiles adds the new files of a project to its block in edited. It plans their push, or the first one
// if an interrupted command has left that out.
func (p *Proposal) ResumeProjectFiles(r Request, u Unit, state *cluster.State, edited *cluster.Config, compare func(paths []string) (*client.FilesPlan, error)) error {
	edited.Files = slices.Clone(edited.Files)
	set := edited.FileSet(u.id())
	if set == nil {
		return nil
	}
	added := p.uncoveredFiles(r, u, &state.Config)
	hasVersion := func(m cluster.Member) bool { return m.Files(set.ID).Version.Number > 0 }
	if len(added) == 0 && slices.ContainsFunc(state.Members, hasVersion) {
		return nil
	}
	set.Paths = slices.Concat(set.Paths, added)
	plan, err := compare(set.Paths)
	if err != nil {
		return fmt.Errorf("cannot compare the files of the project: %w", err)
	}
	if plan.From == u.Active()[0].Name {
		p.planPush(*set, plan)
	}
	return nil
}

func (p *Proposal) planPush(set cluster.FileSet, plan *client.FilesPlan) {
	for _, n := range plan.Nodes {
		changed := slices.DeleteFunc(changedPaths(n), func(name string) bool { return !set.Covers(name) })
		if len(changed) > 0 {
			p.say("%s gets %s now; any version of its own is saved.", n.Node, someFiles(changed, n.Omitted))
			p.Pushes = set.ID
		}
	}
}

// isOnMount reports whether a file is on the shared storage of the data.
func (p *Proposal) isOnMount(name string) bool {
	return slices.ContainsFunc(p.sharedMounts, func(mountPoint string) bool { return cluster.PathWithin(name, mountPoint) })
}
