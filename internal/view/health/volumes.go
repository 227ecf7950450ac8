package health

import (
	"fmt"

	"linuxha/internal/cluster"
)

func findAnonymousVolumes(f *facts) (out []problem) {
	f.eachCondition(func(id, node string, c cluster.ResourceCondition) {
		if c.AnonymousVolumes != "" {
			out = append(out, problem{
				object: id + " on " + node, resource: id,
				text: fmt.Sprintf("%s has anonymous volumes on %s, which no later start uses: %s", id, node, c.AnonymousVolumes),
				hint: fmt.Sprintf("to use their data, stop it, copy the data into a directory that volumes mounts, and start it; then delete them on %s: podman rm --volumes %s", node, c.VolumeHolders),
			})
		}
	})
	return out
}
