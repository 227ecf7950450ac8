package placement

import (
	"slices"
	"strconv"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
)

// setVolumeScores gives each node the promotion scores that follow from the records of the volumes. A
// copy that is not current gets a score that no constraint outweighs. Unfitness would not be enough,
// because an unfit node is still the last resort.
func setVolumeScores(s *cluster.State, st *cluster.Status) {
	for _, id := range cluster.VolumeIDs(s) {
		record := cluster.VolumeRecord(s, id)
		for i := range st.Nodes {
			node := &st.Nodes[i]
			node.SetPromotionScore(id, volumeScore(s, record, node.Name))
		}
	}
}

func volumeScore(s *cluster.State, record volume.Record, node string) string {
	m := s.Member(node)
	if m == nil || !volume.MayPromote(record, node) {
		return excludedScore
	}
	instance := cluster.InstanceOn(s, m, record.Resource)
	if record.Primary == node && !instance.Broken() {
		return strconv.Itoa(incumbentScore)
	}
	// After a failure of its disk, this copy needs a resync that the other one does not.
	isThisVolume := func(failing string) bool { return cluster.ConfiguredID(failing) == record.Resource }
	if slices.ContainsFunc(cluster.FailingOn(m), isThisVolume) {
		return strconv.Itoa(lastResortScore)
	}
	return strconv.Itoa(candidateScore)
}

// volumeBans keeps the instances of each volume on the nodes that have a copy to attach.
func volumeBans(s *cluster.State) []cluster.StartBan {
	var bans []cluster.StartBan
	for _, id := range cluster.VolumeIDs(s) {
		record := cluster.VolumeRecord(s, id)
		for i := range s.Members {
			node := s.Members[i].Name
			if !volume.MayStart(record, node) {
				bans = append(bans, cluster.StartBan{Resource: id, Node: node, Cause: cluster.BanNoCopy})
			}
		}
	}
	return bans
}

// volumeFenceReason returns why a volume needs the fencing of m, or "". No resource is blamed for that,
// because a hung disk is a failure of its host (SAFETY.md#mistakes).
func volumeFenceReason(s *cluster.State, m *cluster.Member) string {
	if id := cluster.HungVolumeOn(s, m); id != "" {
		return "its disk of volume " + id + " does not respond"
	}
	return ""
}
