package cluster

import (
	"errors"
	"fmt"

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

// CheckRebuild returns why a node must not get an empty copy in place of the spare one now, or nil.
func CheckRebuild(s *State, id, node string) error {
	record := VolumeRecord(s, id)
	change := volume.Change{Kind: volume.Rebuild, Serial: record.Serial, Node: node, ID: "any new one"}
	if _, err := PreviewVolumeChange(s, id, change); err != nil {
		return err
	}
	// If the primary's disk failed during the rebuild, the only good copy would have lost its ID.
	if volume.MayPromote(record, node) {
		return fmt.Errorf("its copy is current; to replace it anyway, first run 'ha node standby %s', and end that after the rebuild", node)
	}
	return nil
}
