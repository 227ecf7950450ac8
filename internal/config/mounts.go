package config

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// diskMount is a disk on a directory.
type diskMount struct{ device, directory string }

// CheckMounts refuses two resources for one mount. The stop of either would unmount it below the other's
// service, or they would mount it on two nodes. A pair that the cluster already has only gets a remark, so
// that it blocks no other change.
func CheckMounts(cfg *cluster.Config, running *cluster.State) (out []Problem) {
	stored := map[string]diskMount{}
	for _, use := range Uses(&running.Config) {
		stored[use.Resource], _ = diskMountOf(use)
	}
	earlier := map[diskMount][]Use{}
	for _, use := range Uses(cfg) {
		mount, isDisk := diskMountOf(use)
		if !isDisk {
			continue
		}
		for _, other := range earlier[mount] {
			mayRunBoth := func(m cluster.Member) bool { return use.MayRun(m.Name) && other.MayRun(m.Name) }
			if !slices.ContainsFunc(running.Members, mayRunBoth) {
				continue
			}
			isStored := stored[use.Resource] == mount && stored[other.Resource] == mount
			out = append(out, Problem{
				At: use.At, Remark: isStored,
				Text: fmt.Sprintf("%s also mounts %s on %s", other.Resource, mount.device, mount.directory),
				Hint: "keep one of the two; to replace a mount resource, remove it in the same apply",
			})
		}
		earlier[mount] = append(earlier[mount], use)
	}
	return out
}

func diskMountOf(use Use) (mount diskMount, isDisk bool) {
	if !cluster.MountsDirectly(use.Agent) {
		return mount, false
	}
	params := []cluster.AttrSet{{Pairs: use.Params}}
	mount = diskMount{cluster.Value(params, "device"), path.Clean(cluster.Value(params, "directory"))}
	isDevice := strings.HasPrefix(mount.device, "/dev/") || strings.Contains(mount.device, "=")
	return mount, isDevice && cluster.WritesWholeDisk(cluster.Value(params, "options"))
}
