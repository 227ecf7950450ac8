package container

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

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
