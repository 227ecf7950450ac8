package mirror

import (
	"context"
	"errors"
	"fmt"

	"linuxha/client"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/cadence"
)

// isMirrored reports whether both disks are UpToDate, and neither a resync nor a comparison runs.
func (s kernelStatus) isMirrored() bool {
	return s.replication == "Established" && s.Disk == volume.UpToDate && s.PeerDisk == volume.UpToDate
}

// servedMirror returns the record, if this node serves from two current copies.
func (in *instance) servedMirror(ctx context.Context) (volume.Record, error) {
	record := in.view().Record
	if _, err := in.servedSize(ctx); err != nil {
		return record, err
	}
	if !volume.IsWhole(record) {
		return record, fmt.Errorf("%s does not have two current copies; wait for the resync", in.id)
	}
	return record, nil
}

// verify has DRBD compare all blocks of the two copies, and returns when it has. That can take hours.
func (in *instance) verify(ctx context.Context, r client.VolumeRequest) (*client.VolumeAnswer, error) {
	record, err := in.servedMirror(ctx)
	if err != nil || r.DryRun {
		return &client.VolumeAnswer{}, err
	}
	answer := &client.VolumeAnswer{}
	if answer.Different, err = in.compareAtOnce(ctx, record); err != nil {
		return nil, err
	}
	answer.Files = filesWith(ctx, record.Minor, in.rechecks.lastBlocks())
	if !r.Repair {
		return answer, nil
	}
	if answer.Different == 0 { // A resync has made the copies equal.
		return answer, in.settleOnBothNodes(ctx, record)
	}
	// DRBD copies the marked blocks at its next connection. The driver treats this like any lost one.
	repair := func() error {
		if view := in.view(); !view.CanCommit || !view.Promoted {
			return errors.New("the copies differ, but this node has lost quorum or its role, and a repair would freeze the writes; repeat the command later")
		}
		return in.disconnect(ctx)
	}
	if err := in.interrupt(ctx, repair); err != nil {
		return nil, err
	}
	if err := in.settleOnBothNodes(ctx, record); err != nil {
		in.host.Log.Warn("the warning of the saved blocks outlasts their repair", "volume", in.id, "error", err)
	}
	// The caller waits for two current copies, and must not take the old record for that.
	return answer, cadence.Poll(ctx, func() (bool, error) { return in.view().Record != record, nil })
}
