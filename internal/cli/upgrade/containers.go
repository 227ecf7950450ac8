package upgrade

import (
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
		for _, path := range storage.UndeclaredVolumes(state, use) {
			hint := `list the path in the meta attribute data: as it is if the nodes share it, or as "!` + path + `" if each can have its own`
			if cluster.PathWithin(path, storage.PodmanVolumes) {
				hint = `if the nodes share that volume, or each can have its own, add "!` + path + `" to the meta attribute data`
			}
			r.obstacle(ContainerData, hint, "%s may write to %s, and version %s does not fail it over if that is on a local disk", use.Resource, path, r.Version)
		}
	}
}
