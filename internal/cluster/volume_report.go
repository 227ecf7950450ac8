package cluster

// VolumeReport is what a node sees of its copy of a volume. No promotion depends on it.
type VolumeReport struct {
	// Synchronising is true while the copy receives a resync, of which Percent is done.
	Synchronising bool `json:"synchronising,omitempty"`
	Percent       int  `json:"percent,omitempty"`
	// Frozen is true while the node's writes wait for the exclusion of the other copy.
	Frozen bool `json:"frozen,omitempty"`
	// DiskHangs is true while a read from the node's backing disk is overdue.
	DiskHangs bool `json:"disk_hangs,omitempty"`
	// Diverged is true if DRBD has refused a connection because of a split brain.
	Diverged bool `json:"diverged,omitempty"`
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
