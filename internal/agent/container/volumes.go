package container

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"linuxha/internal/cluster/builtin"
)

// Left to itself, podman gives each VOLUME of an image an anonymous volume, even inside a configured
// one, and deletes it together with the container. So the agent places them.

// imageVolume is a VOLUME of an image that has no mount of its own.
type imageVolume struct {
	path   string
	inside builtin.ContainerMount // that keeps its data; the zero value: it gets a named volume
}

// placesVolumes reports whether the agent does so, and not podman as the user's options direct.
func placesVolumes(spec builtin.ContainerSpec) bool {
	return !spec.Options.Has("image-volume") && !spec.Options.Has("volumes-from")
}

func imageVolumes(spec builtin.ContainerSpec, image imageConfig) (volumes []imageVolume) {
	if !placesVolumes(spec) {
		return nil
	}
	mounts := spec.Mounts()
	for _, declared := range slices.Sorted(maps.Keys(image.Volumes)) {
		v := imageVolume{path: path.Join("/", declared)}
		var nearest builtin.ContainerMount
		for _, m := range mounts {
			if strings.HasPrefix(v.path+"/", m.Target+"/") && len(m.Target) > len(nearest.Target) {
				nearest = m
			}
		}
		if nearest.Keeps {
			v.inside = nearest
		}
		if nearest.Target != v.path && !slices.Contains(volumes, v) {
			volumes = append(volumes, v)
		}
	}
	return volumes
}

// volumeName returns that of the volume for a path in a container. It is the same at every start.
func volumeName(container, target string) string {
	return fmt.Sprintf("%s-%.4x", container, sha256.Sum256([]byte(target)))
}

// volumeOptions returns the options of 'podman run' for the configured volumes and the image's.
func volumeOptions(spec builtin.ContainerSpec, image imageConfig, container string) (args []string) {
	if placesVolumes(spec) {
		args = append(args, "--image-volume=ignore")
	}
	for _, volume := range spec.Volumes {
		args = append(args, "--volume="+volume)
	}
	for _, v := range imageVolumes(spec, image) {
		if !v.inside.Keeps {
			args = append(args, "--volume="+volumeName(container, v.path)+":"+v.path)
		}
	}
	return args
}

// provideDirectory creates that of a VOLUME inside a host's directory, which hides the image's own.
// An empty one that belongs to root is the mount point of an earlier anonymous volume.
func (p podman) provideDirectory(ctx context.Context, id string, v imageVolume) error {
	if !path.IsAbs(v.inside.Source) {
		return nil // podman fills a named volume from the image
	}
	host, err := os.OpenRoot(v.inside.Source) // the container may have planted links in it
	if err != nil {
		return err
	}
	defer host.Close()
	name := strings.TrimPrefix(v.path, v.inside.Target+"/")
	if !isVacant(host, name) {
		return nil
	}
	if err := host.MkdirAll(name, 0o755); err != nil {
		return err
	}
	model, err := p.statInImage(ctx, id, v.path)
	if errors.Is(err, os.ErrNotExist) {
		model, err = host.Stat(".")
	}
	if err != nil {
		return err
	}
	owner := model.Sys().(*syscall.Stat_t)
	return errors.Join(host.Lchown(name, int(owner.Uid), int(owner.Gid)), host.Chmod(name, model.Mode()))
}

// isVacant reports whether a directory is missing, or is empty and as a container runtime makes it.
func isVacant(root *os.Root, name string) bool {
	info, err := root.Lstat(name)
	if err != nil {
		return errors.Is(err, os.ErrNotExist)
	}
	if info.Sys().(*syscall.Stat_t).Uid != 0 || info.Mode().Perm() != 0o755 {
		return false
	}
	dir, err := root.OpenFile(name, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return false
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(1)
	return len(names) == 0
}

func (p podman) statInImage(ctx context.Context, id, file string) (os.FileInfo, error) {
	out, err := p.local(ctx, "image", "mount", id)
	if err != nil {
		return nil, err
	}
	defer p.local(context.WithoutCancel(ctx), "image", "unmount", id)
	image, err := os.OpenRoot(strings.TrimSpace(string(out)))
	if err != nil {
		return nil, err
	}
	defer image.Close()
	return image.Stat("." + file)
}
