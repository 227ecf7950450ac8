package ops

import (
	"fmt"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/config"
)

// setVolumeDisk changes only the configuration. The node overwrites the disk at a request of its own.
func setVolumeDisk(c *Change) error {
	s, o := c.env.State, &c.order
	if !cluster.IsVolume(s, o.Resource) {
		return refusal(cluster.RefusedNotFound, "there is no volume %s", o.Resource)
	}
	record := cluster.VolumeRecord(s, o.Resource)
	if err := cluster.CheckRebuild(s, o.Resource, o.Node); err != nil {
		return unchanged(cluster.RefusedConflict, "%s: %v", o.Resource, err)
	}
	if err := config.SetSpareDisk(&c.edit().Config, o.Resource, record.Primary, o.Node, o.Disk); err != nil {
		return unchanged(cluster.RefusedInvalid, "%s: %v", o.Resource, err)
	}
	return nil
}

func forgetVolume(c *Change) error {
	s, id := c.env.State, c.order.Resource
	record := cluster.VolumeRecord(s, id)
	if !volume.Exists(record) {
		return refusal(cluster.RefusedNotFound, "the cluster has no record of a volume %s", id)
	}
	change := volume.Change{Kind: volume.Forget, Serial: record.Serial}
	if _, err := cluster.PreviewVolumeChange(s, id, change); err != nil {
		return unchanged(cluster.RefusedConflict, "volume %s: %v", id, err)
	}
	c.add(cluster.Command{Volume: &cluster.VolumeChange{Resource: id, Change: change}})
	c.Result.Loss = fmt.Sprintf("the cluster can never again use the data of %s on %s and %s", id, record.Copies[0].Node, record.Copies[1].Node)
	for _, x := range record.Copies {
		if x.Current {
			c.Result.Loss += "; the copy on " + x.Node + " has every write"
		}
	}
	return nil
}
