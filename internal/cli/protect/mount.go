package protect

import (
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

// mountTime allows for the replay of a journal, and for writing out the page cache.
const mountTime = 2 * time.Minute

func (d *draft) adoptDisk(data client.DataPath) {
	if slices.ContainsFunc(d.mounts, func(m cluster.Resource) bool { return directoryOf(m) == data.MountPoint }) {
		return
	}
	mount := cluster.Resource{
		ID:    d.freeID("-data"),
		Kind:  cluster.Primitive,
		Agent: cluster.MountAgent,
		Params: attributes([]cluster.NVPair{
			{Name: "device", Value: data.Source},
			{Name: "directory", Value: data.MountPoint},
			{Name: "fstype", Value: data.FSType},
			{Name: "options", Value: data.Options},
		}...),
		Meta:       attributes(retry),
		Checks:     []cluster.Check{{Path: data.MountPoint}},
		Operations: []cluster.Operation{operation("start", "", mountTime), operation("stop", "", mountTime), operation("monitor", "10s", 40*time.Second)},
	}
	if !d.suitsMountAgent(mount) {
		mount.Agent = cluster.FilesystemAgent
		setParam(&mount, cluster.FastStop.Name, cluster.FastStop.Value)
	}
	d.mounts = append(d.mounts, mount)
	d.p.say("%s is on %s, which is verified to be the same disk on %s.", data.Path, data.Source, readiness.List(data.SharedWith))
	d.p.say("It stays mounted. From now on only the cluster may mount it; a move kills all processes that use %s.", data.MountPoint)
}

// suitsMountAgent reports whether all nodes have ha:mount, and that supports a mount.
func (d *draft) suitsMountAgent(mount cluster.Resource) bool {
	param := func(name string) string { return cluster.Value(mount.Params, name) }
	isDisk := strings.HasPrefix(param("device"), "/dev/") && cluster.WritesWholeDisk(param("options"))
	return d.Format >= cluster.FormatMountAgent && isDisk && slices.Contains(cluster.MountTypes, param("fstype"))
}

// convertMounts gives ha:mount the Filesystem resources that an earlier 'ha protect' has added to the service.
func (d *draft) convertMounts() {
	service := topOf(d.cfg, d.Service)
	if service == nil {
		return
	}
	for _, mount := range service.Primitives() {
		if !isGeneratedFilesystem(mount) {
			continue
		}
		converted := *mount
		converted.Agent = cluster.MountAgent
		converted.Params = attributes(slices.DeleteFunc(slices.Clone(mount.Params[0].Pairs), isFastStop)...)
		if d.suitsMountAgent(converted) {
			*mount = converted
			d.p.say("The built-in agent ha:mount takes over %s. The disk stays mounted, and nothing restarts.", mount.ID)
		}
	}
}

func isFastStop(p cluster.NVPair) bool {
	return p.Name == cluster.FastStop.Name && p.Value == cluster.FastStop.Value
}

// isGeneratedFilesystem reports whether a resource has the form that adoptDisk gives to the Filesystem agent.
func isGeneratedFilesystem(r *cluster.Resource) bool {
	if r.Agent != cluster.FilesystemAgent || r.Template != "" || len(r.Params) != 1 || r.Params[0].Rule != nil {
		return false
	}
	isOwnParam := func(p cluster.NVPair) bool {
		isGenerated := isFastStop(p) || slices.Contains([]string{"device", "directory", "fstype", "options"}, p.Name)
		return !isGenerated || p.File != ""
	}
	hasOwnParams := func(o cluster.Operation) bool { return len(o.Params) > 0 }
	params := r.Params[0].Pairs
	return slices.ContainsFunc(params, isFastStop) && !slices.ContainsFunc(params, isOwnParam) && !slices.ContainsFunc(r.Operations, hasOwnParams)
}
