package upgrade

import (
	"slices"

	"linuxha/internal/agent/storage"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// ContainerData is the code of a container that may stop failing over.
const ContainerData = "container-data"

// checkContainers finds the containers that versions before 0.9 have failed over without their files.
func (r *Report) checkContainers(state *cluster.State) {
	if state.FormatInUse() >= cluster.FormatContainerData { // The nodes have inspected the paths, and the status has the result.
		return
	}
	for _, use := range config.Uses(&state.Config) {
		for _, path := range storage.UndeclaredVolumes(state, use, nil) {
			hint := `list the path in the meta attribute data: as it is if the nodes share it, or as "!` + path + `" if each can have its own`
			if cluster.PathWithin(path, storage.PodmanVolumes) {
				hint = `if the nodes share that volume, or each can have its own, add "!` + path + `" to the meta attribute data`
			}
			r.obstacle(ContainerData, hint, "%s may write to %s, and version %s does not fail it over if that is on a local disk", use.Resource, path, r.Version)
		}
	}
}

// ImageReader names the volumes that a container gets for the VOLUMEs of its image, if this host has that.
type ImageReader func(cluster.AgentUse) (volumes []string, hasImage bool)

// CheckImages adds the containers that stop failing over because of a VOLUME of their image. It is no part
// of Check, because no daemon reports that.
func (r *Report) CheckImages(state *cluster.State, read ImageReader) {
	if state.FormatInUse() >= cluster.FormatContainerData {
		return
	}
	for _, use := range config.Uses(&state.Config) {
		if use.Agent != cluster.ContainerAgent || !cluster.InspectsStorage(state, use.Resource) {
			continue
		}
		volumes, hasImage := read(use.AgentUse)
		if !hasImage {
			r.note("container-image", "repeat the check as root on the node that runs it",
				"this host cannot read the image of %s, which stops failing over if that has a VOLUME", use.Resource)
		}
		configured := storage.UndeclaredVolumes(state, use, nil)
		for _, path := range storage.UndeclaredVolumes(state, use, volumes) {
			if slices.Contains(configured, path) {
				continue
			}
			hint := `put that VOLUME on shared storage with volumes; if each node can have its own, add "!` + path +
				`" to the meta attribute data`
			r.obstacle(ContainerData, hint, "%s keeps a VOLUME of its image in %s, so version %s does not fail it over",
				use.Resource, path, r.Version)
		}
	}
}
