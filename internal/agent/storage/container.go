package storage

import (
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
)

// The paths on the host to which an exclusive container may write are its data, without a declaration.
// So are its named volumes. Unlike a declared directory, such a path may be on a host's own disk. The
// container then starts on that host only, because any other would serve other files.

// localIdentity begins the recorded identity of such a path. The name of the node follows.
const localIdentity = "the local disk of "

// containerData returns those paths of a subject, except the ones that its meta attribute data names.
func (s *subject) containerData(imageVolumes []string) []string {
	values := map[string]string{}
	for _, p := range s.use.Params {
		values[p.Name] = p.Value
	}
	spec, _ := builtin.ParseContainer(values) // The agent reports an invalid parameter.
	var writable []string
	for _, p := range slices.Concat(spec.HostPaths(), volumePaths(spec, imageVolumes)) {
		if p.Writable {
			writable = append(writable, p.Path)
		}
	}
	return s.undeclared(writable)
}

// undeclared returns those of the writable paths that may be data, and that the meta attribute data does not name.
func (s *subject) undeclared(writable []string) (paths []string) {
	for _, path := range writable {
		contains := func(directory string) bool { return cluster.PathWithin(path, directory) }
		isCovered := slices.ContainsFunc(slices.Concat(s.Data, s.Left, paths), contains)
		if !isCovered && !dispensable(path) && !isInstalled(path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// PodmanVolumes is where podman keeps named volumes by default. A directory there counts as local, because
// podman mounts any shared storage below it, and only while the container runs.
const PodmanVolumes = "/var/lib/containers/storage/volumes"

// volumePaths returns the directories of a container's named volumes, and of those for its image.
func volumePaths(spec builtin.ContainerSpec, imageVolumes []string) (paths []builtin.HostPath) {
	names := slices.Clone(imageVolumes)
	for _, m := range spec.Mounts() {
		if m.Keeps && !filepath.IsAbs(m.Source) {
			names = append(names, m.Source)
		}
	}
	for _, name := range names {
		paths = append(paths, builtin.HostPath{Path: filepath.Join(PodmanVolumes, name), Writable: true})
	}
	return paths
}

// UndeclaredVolumes returns those paths of a container that no mount of the cluster provides. Only the
// hosts know whether they share them in another way.
func UndeclaredVolumes(state *cluster.State, use config.Use, imageVolumes []string) []string {
	if use.Agent != cluster.ContainerAgent || !cluster.InspectsStorage(state, use.Resource) {
		return nil
	}
	s := subject{use: use, Data: cluster.DataDirectories(state, use.Resource), Left: cluster.LeftBehind(state, use.Resource)}
	for _, other := range config.Uses(&state.Config) {
		if directory := param(other.Params, "directory"); cluster.IsMountAgent(other.Agent) && directory != "" {
			s.Data = append(slices.Clip(s.Data), directory)
		}
	}
	return s.containerData(imageVolumes)
}

// volumesWithData returns the container's paths that are files or directories here, or may become that.
func (in *inspection) volumesWithData() []string {
	return slices.DeleteFunc(slices.Clone(in.Volumes), func(path string) bool { return !mayBeData(resolve(path)) })
}

// mustBeShared reports whether one of those paths is on shared storage, is meant to be, or was when the
// container last served.
func (in *inspection) mustBeShared(path string) bool {
	resolved, recorded := resolve(path), in.Record.FileSystems[path]
	wasShared := recorded != "" && !strings.HasPrefix(recorded, localIdentity)
	_, isManaged := managerOf(in.Mounts, resolved)
	return wasShared || isManaged || in.dataIdentity(resolved) != ""
}

// identifyVolumes adds the identities of a running container's paths, and reports those that are local.
func (in *inspection) identifyVolumes(identities map[string]string) {
	for _, path := range in.volumesWithData() {
		if in.mustBeShared(path) {
			in.identifyData(path, identities)
			continue
		}
		identities[path] = localIdentity + in.Node
		in.found.LocalData = append(in.found.LocalData, printable(path))
	}
}

// checkVolumes objects to a start with other files than those that the container last had.
func (in *inspection) checkVolumes(checkShared func(path string)) {
	for _, path := range in.volumesWithData() {
		if in.mustBeShared(path) {
			checkShared(path)
		} else {
			in.compare(path, path, localIdentity+in.Node)
		}
	}
}
