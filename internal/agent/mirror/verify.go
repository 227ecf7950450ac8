package mirror

import (
	"context"
	"errors"
	"fmt"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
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
	// Without the option, DRBD would skip the blocks that an interrupted comparison has covered.
	if err := in.interrupt(ctx, func() error { return in.changeMinor(ctx, "verify", "--start=0") }); err != nil {
		return nil, err
	}
	status, err := in.awaitVerification(ctx)
	if err != nil {
		return nil, err
	}
	if !status.isMirrored() || in.view().Record != record {
		return nil, fmt.Errorf("the comparison was interrupted by a change of %s; repeat it when both copies are current", in.id)
	}
	answer := &client.VolumeAnswer{}
	// The event of a difference also reports a failure to read or save it, which must not withhold the repair.
	if answer.Different, err = in.recheck(ctx); err != nil && answer.Different == 0 {
		return nil, err
	}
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

func (in *instance) awaitVerification(ctx context.Context) (kernelStatus, error) {
	for {
		status, err := in.kernelStatus(ctx)
		if err != nil || status.replication != "VerifyS" {
			return status, err
		}
		if !cadence.Sleep(ctx, plugin.ReportPause) {
			return status, ctx.Err()
		}
	}
}
