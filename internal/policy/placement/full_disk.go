package placement

import (
	"slices"

	"linuxha/internal/cluster"
)

// fullDiskBans keeps an application that has failed on a full disk with the node that has that mounted.
// It would fail elsewhere too, and each move would unmount the disk while an administrator frees space.
func fullDiskBans(s *cluster.State) (bans []cluster.StartBan) {
	for i := range s.Members {
		holder := &s.Members[i]
		for _, id := range failedOnFullDisk(s, holder) {
			bans = append(bans, bansElsewhere(s, id, holder, "its full disk")...)
		}
	}
	return bans
}

// failedOnFullDisk returns the primitives that have failed on m, and need a full disk that stays mounted there.
func failedOnFullDisk(s *cluster.State, m *cluster.Member) (ids []string) {
	for _, mount := range cluster.WithStorageReport(m) {
		report := cluster.StorageOn(m, mount)
		if !report.Mounted || report.Full == nil || !cluster.InstanceOn(s, m, mount).Serves() {
			continue
		}
		for _, id := range s.Config.Dependents()(mount) {
			mustLeave := s.Vacates(m.Name, mount) || s.Vacates(m.Name, id)
			isDown := !cluster.InstanceOn(s, m, id).Serves() && slices.Contains(cluster.FailingOn(m), id)
			if isDown && !mustLeave && cluster.DiskIsFull(s, m, id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}
