package mirror

import (
	"context"
	"errors"
	"fmt"
	"regexp"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

func (a *Agent) answerHost(ctx context.Context, q client.HostQuestion, view *client.HostView) (answered bool, err error) {
	if q.Volume == nil {
		return false, nil
	}
	view.Volume, err = a.carryOutRequest(ctx, q.By, *q.Volume)
	return true, err
}

// carryOutRequest runs a command of 'ha volume' on this node. by is the administrator.
func (a *Agent) carryOutRequest(ctx context.Context, by string, r client.VolumeRequest) (*client.VolumeAnswer, error) {
	// These requests may precede the volume's block.
	switch {
	case r.Do == client.VolumeDescribeDisk:
		if err := a.awaitFormatting(ctx); err != nil {
			return nil, err
		}
		return describeDisk(ctx, a.host.Node, r.Disks)
	case !isVolumeName(r.ID):
		return nil, event.Refuse(cluster.RefusedInvalid, "%.60q is not the name of a volume", r.ID)
	case r.Do == client.VolumeCreate:
		return a.create(ctx, by, r)
	case r.Do == client.VolumeCopyIn, r.Do == client.VolumeCopyOut:
		progress, err := a.transferData(ctx, r)
		return &client.VolumeAnswer{Progress: progress}, err
	}
	if !cluster.IsVolume(a.host.State(), r.ID) {
		return nil, event.Refuse(cluster.RefusedNotFound, "there is no volume %.60q", r.ID)
	}
	// A rebuild may be for a node that is about to get its first disk.
	if _, err := newDRBD(a.host, r.ID).disk(); err != nil && r.Do != client.VolumeRebuild {
		return nil, err
	}
	in, err := a.instance(r.ID)
	if err != nil {
		return nil, err
	}
	if concernsSnapshot(r.Do) {
		return in.answerSnapshot(ctx, a.ctx, r)
	}
	if !in.view().CanCommit {
		return nil, errors.New("the cluster has no quorum; nothing was changed")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(a.ctx, cancel)
	defer stop()
	if r.Do == client.VolumeRehearse {
		return in.rehearse(ctx, by, r.DryRun)
	}
	if r.Do == client.VolumeVerify {
		return in.verify(ctx, r)
	}
	ctx, cancelLimit := context.WithTimeout(ctx, formatTime)
	defer cancelLimit()

	if r.Do == client.VolumeRebuild {
		if !a.formatting.TryLock() {
			return nil, errFormatting
		}
		defer a.formatting.Unlock()
	}
	switch r.Do {
	case client.VolumeRebuild:
		return in.rebuild(ctx, by, r)
	case client.VolumeAcceptLoss:
		return &client.VolumeAnswer{}, in.acceptLoss(ctx, by, r.DryRun)
	case client.VolumeGrow:
		return in.grow(ctx, r.DryRun)
	}
	return nil, event.Refuse(cluster.RefusedInvalid, "a volume has no action %.40q", r.Do)
}

// awaitFormatting lets a repeated command begin where the creation that its predecessor has started ends.
func (a *Agent) awaitFormatting(ctx context.Context) error {
	if cadence.Poll(ctx, func() (bool, error) { return a.formatting.TryLock(), nil }) != nil {
		return errFormatting
	}
	a.formatting.Unlock()
	return nil
}

// isVolumeName is needed because a name becomes a part of paths.
func isVolumeName(id string) bool { return regexp.MustCompile(`^[\pL_][\pL\pN._-]*$`).MatchString(id) }

// preview returns the record after an administrator's change, or why the log would refuse that.
func (in *instance) preview(change volume.Change) (volume.Record, error) {
	return cluster.PreviewVolumeChange(in.host.State(), in.id, change)
}

// rebuild overwrites this node's disk with empty metadata. The next start then copies everything from the primary.
func (in *instance) rebuild(ctx context.Context, by string, r client.VolumeRequest) (*client.VolumeAnswer, error) {
	disk, err := in.diskToRebuild(ctx, r)
	if err != nil {
		return nil, err
	}
	state := in.host.State()
	if err := cluster.CheckRebuild(state, in.id, in.host.Node); err != nil {
		return nil, err
	}
	record := cluster.VolumeRecord(state, in.id)
	change := volume.Change{Kind: volume.Rebuild, Serial: record.Serial, Node: in.host.Node, ID: newCopyID(in.id)}
	// The check runs in the loop, because the disk seems to be in use while a start reads its ID.
	var content diskContent
	err = in.interrupt(ctx, func() (err error) {
		content, err = in.checkRebuild(ctx, record, disk)
		return err
	})
	if err != nil {
		return nil, err
	}
	// Without ESP, the overwritten disk would get no resync.
	if encryption := in.encryptor.view(); record.Encrypted && encryption.IsWanted {
		test := portTest{Link: builtin.VolumeLink(&state.Config, in.id), Port: record.Port, Encrypted: true, IsInUse: true}
		if err := checkPort(ctx, in.host, record.Primary, test); err != nil {
			return nil, err
		}
	}
	answer := &client.VolumeAnswer{Disks: []client.VolumeDisk{{Node: in.host.Node, Path: disk, Size: content.size}}}
	if r.DryRun {
		return answer, nil
	}
	return answer, in.interrupt(ctx, func() error {
		own, _ := volume.CopiesOf(record, in.host.Node)
		// The record remembers one former ID. An interrupted rebuild continues without a new one, which
		// would make the disk unknown at a second interruption.
		hasFormerID := content.copyID != "" && content.copyID == own.FormerID
		isUnchanged := in.view().Record == record
		if hasFormerID && own.Connecting && isUnchanged {
			change.ID = own.ID
		} else if err := in.commit(ctx, change, by); err != nil {
			return err
		}
		in.calls.end(exitUnchanged)
		release, err := in.excludeSnapshots(ctx, errors.New("the copy is being rebuilt"))
		if err != nil {
			return err
		}
		defer release()
		if err := errors.Join(in.takeDown(ctx), removeIfExists(in.file(markerSuffix))); err != nil {
			return err
		}
		if _, err := in.checkRebuild(ctx, record, disk); err != nil {
			return err
		}
		in.host.Log.Warn("overwrite the copy of a volume", "volume", in.id, "disk", disk, "by", by)
		return in.writeMetadata(ctx, record.Minor, disk, change.ID)
	})
}

// diskToRebuild returns the path that a request names. Only a dry run may do without one, or name one
// that is not configured.
func (in *instance) diskToRebuild(ctx context.Context, r client.VolumeRequest) (string, error) {
	if len(r.Disks) == 0 && r.DryRun {
		disk, err := in.disk()
		if err != nil {
			return "", fmt.Errorf("%w; name one with --disk", err)
		}
		return disk, nil
	}
	if len(r.Disks) != 1 || r.Disks[0].Node != in.host.Node {
		return "", event.Refuse(cluster.RefusedInvalid, "a rebuild needs the one disk that its dry run has shown")
	}
	named := r.Disks[0].Path
	if r.DryRun {
		return named, nil
	}
	// This node may not have applied the change of the configuration yet.
	ctx, cancel := context.WithTimeout(ctx, plugin.CommitTime)
	defer cancel()
	isConfigured := func() (bool, error) {
		disk, err := in.disk()
		return err == nil && disk == named, nil
	}
	if cadence.Poll(ctx, isConfigured) != nil {
		return "", fmt.Errorf("the configuration no longer has the disk %.200s; nothing was changed; repeat the command", named)
	}
	return named, nil
}

// checkRebuild accepts only a disk that is blank or has this node's copy, and that is large enough.
func (in *instance) checkRebuild(ctx context.Context, record volume.Record, disk string) (content diskContent, err error) {
	if err := loadModule(ctx); err != nil {
		return content, err
	}
	status, err := in.status(ctx)
	if err != nil {
		return content, err
	}
	if status.Primary {
		return content, errors.New("DRBD is still primary on this node; wait until the cluster has demoted it")
	}
	if !status.hasDisk() {
		if err := in.removeLayer(ctx); err != nil {
			return content, err
		}
	}
	if _, attached := in.attached(); !status.hasDisk() || attached != disk {
		if err := checkUnused(disk); err != nil {
			return content, err
		}
	}
	if content, err = readDisk(ctx, disk); err != nil {
		return content, err
	}
	own, _ := volume.CopiesOf(record, in.host.Node)
	isOwnCopy := content.copyID != "" && (content.copyID == own.ID || content.copyID == own.FormerID)
	if !content.isBlank() && !isOwnCopy {
		return content, content.refusal(disk, in.id)
	}
	// The answer also shows that the primary has its disk. Without that, this copy may be the only good one.
	source, err := ask(ctx, in.host, record.Primary, question{Volume: in.id, About: aboutSize})
	if err != nil {
		return content, err
	}
	if usable := usableSize(content.size); usable < source.Size {
		return content, fmt.Errorf("%s has room for %d KiB, and the volume has %d KiB; use a larger disk", disk, usable, source.Size)
	}
	return content, nil
}

// servedSize returns the size of the volume in KiB, if this node serves it from a good disk.
func (in *instance) servedSize(ctx context.Context) (int64, error) {
	status, err := in.status(ctx)
	if err != nil {
		return 0, err
	}
	if !status.Primary || status.Disk != volume.UpToDate || in.probe.waited() >= slowTime {
		return 0, fmt.Errorf("this node does not serve %s from a working disk", in.id)
	}
	return status.size, nil
}

func (in *instance) acceptLoss(ctx context.Context, by string, dryRun bool) error {
	record := in.view().Record
	if volume.MayPromote(record, in.host.Node) {
		return fmt.Errorf("its copy is current, so there is no loss to accept; 'ha explain %s' shows what it waits for", in.id)
	}
	status, err := in.status(ctx)
	if err != nil {
		return err
	}
	change, err := volume.RequestAcceptLoss(record, in.host.Node, status.Status)
	if err != nil {
		return err
	}
	if _, err := in.preview(change); err != nil || dryRun {
		return err
	}
	return in.commit(ctx, change, by)
}
