package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/host/dircopy"
)

// Docker deletes the files of a volume even if a disk is mounted on its _data, but refuses if that is a link
// to another directory. So the files that follow a project are always behind such a link. Docker does delete
// a volume whose link dangles, as on a spare, so each start creates the links again.

// volume is what the engine knows of one.
type volume struct {
	Name, Driver, Mountpoint string
	Labels, Options          map[string]string
}

func (e engine) volume(ctx context.Context, name string) (v volume, err error) {
	err = e.get(ctx, "/volumes/"+name, &v)
	return v, err
}

// isPlain reports whether the files of the volume are in its _data.
func (v volume) isPlain() bool { return v.Driver == "local" && v.Options["device"] == "" }

// beside returns a directory outside Docker's volumes, but on the same file system.
func (v volume) beside() string {
	return filepath.Join(v.Mountpoint, "../../..", cluster.VolumesDirectory, v.Name)
}

// target returns where the link leads, or "" if _data is none.
func (v volume) target() string {
	target, err := os.Readlink(v.Mountpoint)
	if err != nil {
		return ""
	}
	if !filepath.IsAbs(target) {
		return filepath.Join(v.Mountpoint, "..", target)
	}
	return filepath.Clean(target)
}

var isAnonymous = regexp.MustCompile(`^[0-9a-f]{64}$`).MatchString

// anonymousRoot begins the stand-in for the path of an anonymous volume, whose own changes with its container.
const anonymousRoot = "/anonymous-volume"

// hostPaths are the host's own, and never the data of a project.
var hostPaths = []string{"/dev", "/proc", "/run", "/sys", "/var/run", "/etc/localtime", "/etc/timezone"}

// mountsOf returns the volumes of some containers, and the paths of the host to which they may write.
func (e engine) mountsOf(ctx context.Context, containers []container) ([]client.ProjectMount, error) {
	byName := map[string]client.ProjectMount{}
	for _, c := range containers {
		if c.isOneOff() {
			continue
		}
		for _, m := range c.Mounts {
			found, err := e.describeMount(ctx, c, m)
			if err != nil {
				return nil, err
			}
			if found.Name != "" {
				found.Services = slices.Compact(append(byName[found.Name].Services, c.service()))
				byName[found.Name] = found
			}
		}
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b client.ProjectMount) int { return cmp.Compare(a.Name, b.Name) }), nil
}

// describeMount returns the zero value for a mount without data that would stay behind.
func (e engine) describeMount(ctx context.Context, c container, m mount) (none client.ProjectMount, err error) {
	isOfHost := slices.ContainsFunc(hostPaths, func(path string) bool { return cluster.PathWithin(m.Source, path) })
	switch {
	case m.Type == "bind" && m.RW && !isOfHost:
		return describeBind(ctx, m.Source), nil
	case m.Type != "volume":
		return none, nil
	case isAnonymous(m.Name):
		return client.ProjectMount{
			Name: c.service() + ":" + m.Destination, Path: filepath.Join(anonymousRoot, c.service(), m.Destination),
			IsAnonymous: true,
			Problem:     "it is an anonymous volume, which each new container replaces with an empty one; give it a name in the Compose file",
		}, nil
	}
	v, err := e.volume(ctx, m.Name)
	if err != nil {
		return none, err
	}
	found := client.ProjectMount{Name: v.Name, Path: cmp.Or(v.Mountpoint, "/"+v.Name)}
	switch {
	case v.isPlain() && v.target() != "":
		found.IsVolume, found.Path = true, v.target()
	case v.isPlain():
		found.IsVolume, found.Beside = true, v.beside()
	case v.Driver != "local":
		found.Problem = fmt.Sprintf("it has the volume driver %s, of which the cluster cannot tell whether another node finds the same files", v.Driver)
	case cluster.HasMountOption(v.Options["o"], "bind", "rbind"):
		found.Path = filepath.Clean(v.Options["device"])
	case slices.Contains([]string{"nfs", "nfs4", "cifs", "tmpfs"}, v.Options["type"]): // Docker mounts it on each node.
		return none, nil
	default:
		found.Problem = "Docker mounts a device for it, which the cluster could not release; mount that on the host, and use a directory of it"
	}
	return found, nil
}

// describeBind takes a path on storage that hangs for a directory.
func describeBind(ctx context.Context, path string) client.ProjectMount {
	ctx, cancel := context.WithTimeout(ctx, enginePatience)
	defer cancel()
	mode, answered := plugin.Within(ctx, func() os.FileMode {
		if info, err := os.Stat(path); err == nil {
			return info.Mode()
		}
		return os.ModeDir
	})
	if answered && !mode.IsDir() && !mode.IsRegular() { // It is a socket or a device.
		return client.ProjectMount{}
	}
	return client.ProjectMount{Name: path, Path: path, IsFile: answered && mode.IsRegular()}
}

// linkVolumes gives each volume of the parameters its link.
func (a *Agent) linkVolumes(ctx context.Context, spec builtin.ComposeSpec, d *definition, record cluster.ProjectRecord) error {
	for key, defined := range d.Volumes {
		target := spec.Volumes[defined.Name]
		if target == "" {
			continue
		}
		// The agent never creates the directory, because the project would then start without its data.
		if info, err := os.Stat(target); err != nil || !info.IsDir() {
			return fmt.Errorf("the directory %s of the volume %s does not exist", target, defined.Name)
		}
		labels := map[string]string{projectLabel: spec.Project, volumeLabel: key} // Compose would warn without them.
		maps.Copy(labels, defined.Labels)
		creation := map[string]any{"Name": defined.Name, "Labels": labels}
		if err := a.engine.do(ctx, http.MethodPost, "/volumes/create", creation); err != nil { // One that exists stays as it is.
			return fmt.Errorf("create the volume %s: %w", defined.Name, err)
		}
		v, err := a.engine.volume(ctx, defined.Name)
		if err == nil {
			err = a.link(v, target, record)
		}
		if err != nil {
			return fmt.Errorf("link the volume %s to %s: %w", defined.Name, target, err)
		}
	}
	return nil
}

// link deletes no file: what a container has written to this node's own volume is set aside.
func (a *Agent) link(v volume, target string, record cluster.ProjectRecord) error {
	switch {
	case !v.isPlain():
		return errors.New("it has another driver, or a device; remove it with 'docker volume rm'")
	case v.target() == target:
		return nil
	}
	if err := os.Remove(v.Mountpoint); err != nil && !errors.Is(err, os.ErrNotExist) {
		if entries, _ := os.ReadDir(target); len(entries) == 0 && record.Images == nil {
			return fmt.Errorf("its files are still in %s; 'ha protect' moves them", v.Mountpoint)
		}
		aside := dircopy.UnusedName(v.beside() + ".set-aside")
		if err := cmp.Or(os.MkdirAll(filepath.Dir(aside), besideMode), os.Rename(v.Mountpoint, aside)); err != nil {
			return err
		}
		a.announce(record.Resource, "%s moves the files of its own volume %s to %s", a.host.Node, v.Name, aside)
	}
	return os.Symlink(target, v.Mountpoint)
}

// besideMode is that of Docker's own directory of volumes.
const besideMode = 0o701

// checkLinks fails if running containers use one of this node's own volumes in place of the project's.
func (a *Agent) checkLinks(ctx context.Context, spec builtin.ComposeSpec, containers []container) error {
	mounts, err := a.engine.mountsOf(ctx, containers)
	for _, m := range mounts {
		if target := spec.Volumes[m.Name]; target != "" && target != m.Path {
			return fmt.Errorf("the volume %s of %s is not the one in %s", m.Name, strings.Join(m.Services, " and "), target)
		}
	}
	return err
}
