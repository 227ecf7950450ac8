package cluster

import (
	"errors"

	"linuxha/internal/cluster/volume"
)

// PreviewVolumeChange returns the record after an administrator's change, or why the log would refuse
// that. A node asks this before it overwrites a disk, and for a dry run.
func PreviewVolumeChange(s *State, id string, change volume.Change) (volume.Record, error) {
	if rejection := checkVolumeNodes(s, &VolumeChange{Resource: id, Change: change}); rejection != nil {
		return volume.Record{}, errors.New(rejection.Error())
	}
	return volume.Apply(VolumeRecord(s, id), change, volumeContext(s, id, change.Node))
}
