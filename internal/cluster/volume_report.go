package cluster

import (
	"cmp"
	"slices"

	"linuxha/internal/cluster/volume"
)

// VolumeReport is what a node sees of its copy of a volume. No promotion depends on it.
type VolumeReport struct {
	// Synchronising is true while the copy receives a resync, of which Percent is done.
	Synchronising bool `json:"synchronising,omitempty"`
	Percent       int  `json:"percent,omitempty"`
	// Inconsistent is true from the beginning of a resync until one has ended. The disk has no usable data.
	Inconsistent bool `json:"inconsistent,omitempty"`
	// Frozen is true while the node's writes wait for the exclusion of the other copy.
	Frozen bool `json:"frozen,omitempty"`
	// DiskIsSlow is true while the node's backing disk has had requests for seconds, and completes no write.
	DiskIsSlow bool `json:"disk_is_slow,omitempty"`
	// DiskHangs is true when that has lasted too long.
	DiskHangs bool `json:"disk_hangs,omitempty"`
	// DiskWrites is true while the other node's disk is slow, and this one has just completed a write.
	DiskWrites bool `json:"disk_writes,omitempty"`
	// Diverged is true if DRBD has refused a connection because of a split brain.
	Diverged bool `json:"diverged,omitempty"`
	// Stage is how far the node encrypts the replication, and EncryptionFault is what keeps it from that.
	Stage           volume.Stage `json:"stage,omitempty"`
	EncryptionFault string       `json:"encryption_fault,omitempty"`
	// GateFault is why only the IPsec policies keep the node from sending in clear.
	GateFault string `json:"gate_fault,omitempty"`
	// Utilities is the version of the node's drbd-utils.
	Utilities string `json:"utilities,omitempty"`
	// Different is the number of bytes in the blocks in which the primary has found the copies to differ.
	Different int64 `json:"different,omitempty"`
	// Comparison is the progress of the primary's comparison.
	Comparison ComparisonProgress `json:"comparison,omitzero"`
	// Unsettled is true while the node has saved such blocks, and no administrator has chosen a version.
	Unsettled bool `json:"unsettled,omitempty"`
}

// VolumeReportOn returns what m has reported of a volume.
func VolumeReportOn(m *Member, id string) VolumeReport {
	if m == nil || m.State != NodeOnline {
		return VolumeReport{}
	}
	return volumeReport.Get(m, id)
}

// SetVolumeReports returns the commands after which m has these reports and no others.
func SetVolumeReports(m *Member, reports map[string]VolumeReport) []Command {
	return volumeReport.replace(m, reports)
}

// HungVolumeOn returns a volume that only the fencing of m can recover, or "". That node is its primary
// and has a hung disk, on which the services can neither write nor stop, while the other copy could serve.
func HungVolumeOn(s *State, m *Member) (hung string) {
	for _, id := range VolumeIDs(s) {
		record := VolumeRecord(s, id)
		if record.Primary != m.Name {
			continue
		}
		_, peer := volume.CopiesOf(record, m.Name)
		couldMove := copyCouldServe(s, id, peer) && ManagesVolumeOn(s, m, id)
		peerWrites := VolumeReportOn(s.Member(peer.Node), id).DiskWrites // An idle disk may hang unnoticed.
		switch hangs := volumeReport.Get(m, id).DiskHangs; {
		case !hangs && !couldMove: // The fencing would stop a volume that works.
			return ""
		case hangs && couldMove && peerWrites:
			hung = cmp.Or(hung, id)
		}
	}
	return hung
}

// copyCouldServe asks for a disk that is not even slow, because a common cause reaches the two
// reports at different times.
func copyCouldServe(s *State, id string, c volume.Copy) bool {
	m := s.Member(c.Node)
	if !c.Current || m == nil || m.State != NodeOnline {
		return false
	}
	return InstanceOn(s, m, id).Runs() && !volumeReport.Get(m, id).DiskIsSlow && ManagesVolumeOn(s, m, id)
}

// ManagesVolumeOn reports whether the cluster may start and stop a volume, and its services, on m.
func ManagesVolumeOn(s *State, m *Member, id string) bool {
	isUnmanaged := func(id string) bool {
		return !s.Agreed().resources[id].managed || s.RuledMaintenance.coversInstance(m.Name, id)
	}
	return !s.InMaintenance(m.Incarnation) && !isUnmanaged(id) && !slices.ContainsFunc(s.Config.Dependents()(id), isUnmanaged)
}

// resyncAdvanced reports whether a resync has made progress between two states.
func resyncAdvanced(before, after *State) bool {
	for _, record := range after.Volumes {
		for _, c := range record.Copies {
			was, is := VolumeReportOn(before.Member(c.Node), record.Resource), VolumeReportOn(after.Member(c.Node), record.Resource)
			if is.Percent > was.Percent {
				return true
			}
		}
	}
	return false
}
