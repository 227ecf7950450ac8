package config

import "linuxha/internal/cluster"

// mounts refuses ha:mount in a clone. It supports only file systems that a second mount would corrupt.
func (v *validator) mounts() {
	v.cfg.EachPath(func(path []*cluster.Resource) {
		r := path[len(path)-1]
		if agent, _ := v.cfg.ParamsOf(r); agent == cluster.MountAgent && path[0].Kind == cluster.Clone {
			v.add(title(r), "agent", "for a cluster file system, use ocf:heartbeat:Filesystem",
				"ha:mount cannot be in a clone (%s): several nodes would mount the disk at once", path[0].ID)
		}
	})
}
