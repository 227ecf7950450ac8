package placement

import "linuxha/internal/cluster"

// vmSize returns the size of a guest where it runs, or else the largest that a node has read.
func vmSize(s *cluster.State, id string) (size cluster.VMDefinition) {
	for i := range s.Members {
		d := s.Members[i].VMDefinition(id)
		if d.UUID != "" && s.Members[i].MayRun(id) {
			return d
		}
		size.CPUs, size.MemoryMiB = max(size.CPUs, d.CPUs), max(size.MemoryMiB, d.MemoryMiB)
	}
	return size
}

// duplicateGuestBans keeps a guest from starting where its file has another guest's UUID, and so
// probably its disks. Neither starts there: nothing shows which of the two files is the right one.
func duplicateGuestBans(s *cluster.State) (bans []cluster.StartBan) {
	for i := range s.Members {
		m, users := &s.Members[i], map[string]string{} // by UUID
		for _, id := range s.Agreed().VMs() {
			uuid := m.VMDefinition(id).UUID
			if other := users[uuid]; other != "" && uuid != "" {
				bans = append(bans, cluster.StartBan{Resource: id, Node: m.Name, Cause: cluster.BanDuplicateGuest}, cluster.StartBan{Resource: other, Node: m.Name, Cause: cluster.BanDuplicateGuest})
			}
			users[uuid] = id
		}
	}
	return bans
}

// unrecordedDiskBans keeps a guest on the only node that knows its current images.
func unrecordedDiskBans(s *cluster.State) (bans []cluster.StartBan) {
	for _, id := range s.Agreed().VMs() {
		for i := range s.Members {
			m := &s.Members[i]
			if last := s.DisksKnownOnlyTo(id, m); last != "" && last != m.Name {
				bans = append(bans, cluster.StartBan{Resource: id, Node: m.Name, Cause: cluster.BanUnrecordedDisks})
			}
		}
	}
	return bans
}
