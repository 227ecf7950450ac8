package transition

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
)

// materialVolumes reports whether a volume's record has changed where it may start or be promoted, or a
// node's report has changed whether it needs a fencing.
func materialVolumes(old, new *cluster.State) bool {
	for i := range new.Members {
		if cluster.HungVolumeOn(old, &old.Members[i]) != cluster.HungVolumeOn(new, &new.Members[i]) {
			return true
		}
	}
	for _, id := range cluster.VolumeIDs(new) {
		before, after := cluster.VolumeRecord(old, id), cluster.VolumeRecord(new, id)
		// Every promotion makes the other copy stale. A new plan would only delay the starts that follow.
		isPromotion := before.Primary == "" && after.Primary != ""
		for _, c := range after.Copies {
			if volume.MayStart(before, c.Node) != volume.MayStart(after, c.Node) {
				return true
			}
			if volume.MayPromote(before, c.Node) != volume.MayPromote(after, c.Node) && !isPromotion {
				return true
			}
		}
	}
	return false
}
