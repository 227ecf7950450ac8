package mirror

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/devmapper"
)

// A snapshot is an image of the spare's copy, as a power cut would have left it. DRBD keeps writing to the
// layer, which first saves each block that it overwrites. The snapshot takes no part in the driver's loop,
// so no promotion or stop waits for it. To the mirror, each of its faults looks like a slow disk of the spare.

const (
	// chunkSectors is the unit in which blocks are saved: 16 KiB.
	chunkSectors = "32"
	// snapshotTime is how long the creation or the removal of a snapshot may take.
	snapshotTime = time.Minute
	// claimTime is how long a snapshot waits for its user to open it, or to release it after closing it.
	claimTime = 30 * time.Second
	// defaultSnapshotLife bounds the time for which the primary's writes pay for a forgotten snapshot.
	defaultSnapshotLife = 12 * time.Hour
)

// notNow is a refusal that ends without an administrator.
type notNow struct{ error }

var (
	errReleased = errors.New("it was released")
	errOverflow = errors.New("its store has overflowed or failed; give it a larger --size")
)

// snapshot is valid until its context ends, whose cause says why.
type snapshot struct {
	device devmapper.Device
	ctx    context.Context
	end    context.CancelCauseFunc
	// removed is closed when the kernel no longer saves blocks for it.
	removed chan struct{}
}

// snapshots lets a volume have one snapshot at a time.
type snapshots struct {
	// slot is full from before the creation of a snapshot until after its removal.
	slot chan struct{}

	mu     sync.Mutex
	newest *snapshot
}

func (s *snapshots) last() *snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.newest
}

// endSnapshot ends the snapshot, if there is one, and does not wait for its removal.
func (in *instance) endSnapshot(why error) {
	if s := in.snapshots.last(); s != nil {
		s.end(why)
	}
}

// excludeSnapshots ends the snapshot, waits for its removal, and permits no other until release is called.
func (in *instance) excludeSnapshots(ctx context.Context, why error) (release func(), err error) {
	in.endSnapshot(why)
	select {
	case in.snapshots.slot <- struct{}{}:
		return func() { <-in.snapshots.slot }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("a snapshot of %s is still being removed", in.id)
	}
}

// checkSpare returns why a node's copy would give no consistent and current image. The target of a resync
// gets its blocks in any order, so only DRBD's status shows that the copy is consistent.
func checkSpare(view volume.View, status kernelStatus) error {
	id := view.Record.Resource
	own, peer := volume.CopiesOf(view.Record, view.Node)
	isMirroring := status.replication == "Established" || status.replication == "VerifyT"
	switch {
	case view.Promoted || status.Primary:
		return notNow{fmt.Errorf("%s is the primary of %s; run this on the spare, %s", view.Node, id, peer.Node)}
	case !view.CanCommit:
		return notNow{errors.New("the cluster has no quorum, so it is unknown whether this copy is current")}
	case !own.Current || !isMirroring || status.Disk != volume.UpToDate:
		return notNow{fmt.Errorf("the copy of %s on %s is not current and connected; wait until 'ha status' shows the volume as mirrored", id, view.Node)}
	}
	return nil
}

// checkSnapshotTools loads the modules, because only that shows whether they can be loaded.
func (in *instance) checkSnapshotTools(ctx context.Context) error {
	if _, err := exec.LookPath("dmsetup"); err != nil {
		return errors.New("dmsetup is missing; install the package dmsetup")
	}
	for _, module := range []string{"dm-snapshot", "loop"} {
		if _, err := run(ctx, nil, "modprobe", module); err != nil {
			return fmt.Errorf("a snapshot needs the kernel module %s: %w", module, err)
		}
	}
	if in.layer().Path() == "" {
		return fmt.Errorf("the copy of %s was started without device-mapper, as before the upgrade from 0.8. Restart it, during which the volume has one copy: "+
			"ha node standby %s && ha node online %[2]s", in.id, in.host.Node)
	}
	return nil
}

// checkSnapshot returns the view and the status from which a snapshot may be taken now.
func (in *instance) checkSnapshot(ctx context.Context) (volume.View, kernelStatus, error) {
	view := in.view()
	status, err := in.kernelStatus(ctx)
	if err != nil {
		return view, status, notNow{err}
	}
	return view, status, checkSpare(view, status)
}

// takeSnapshot returns a snapshot that lasts at most until lifetime ends, or its user has closed it. Its store
// may shrink to leastSize for lack of room, unless that is 0.
func (in *instance) takeSnapshot(lifetime context.Context, options client.SnapshotOptions, leastSize int64) (*snapshot, error) {
	ctx, cancel := context.WithTimeout(lifetime, snapshotTime)
	defer cancel()
	view, status, err := in.checkSnapshot(ctx)
	if err != nil {
		return nil, err
	}
	if err := in.checkSnapshotTools(ctx); err != nil {
		return nil, err
	}
	directory := cmp.Or(options.Store, defaultStoreDirectory)
	if err := checkStoreDirectory(&in.host.State().Config, directory); err != nil {
		return nil, err
	}
	size := status.size << 10
	store := storeRequest{directory: directory, size: cmp.Or(options.Size, defaultStoreSize(size))}
	store.least = min(store.size, cmp.Or(leastSize, store.size))
	select {
	case in.snapshots.slot <- struct{}{}:
	default:
		return nil, notNow{fmt.Errorf("%s already has a snapshot; wait until that has ended", in.id)}
	}

	s := &snapshot{device: deviceName(in.id, "snapshot-"+rand.Text()[:8]), removed: make(chan struct{})}
	s.ctx, s.end = context.WithCancelCause(lifetime)
	in.snapshots.mu.Lock()
	in.snapshots.newest = s
	in.snapshots.mu.Unlock()
	if err := in.createSnapshot(ctx, s.device, view, size, store); err != nil {
		s.end(err)
		in.removeSnapshot(s)
		return nil, err
	}
	in.keepers.Go(func() {
		s.end(in.watchSnapshot(s, view.Record.Serial, cmp.Or(options.Limit, defaultSnapshotLife)))
		in.removeSnapshot(s)
	})
	return s, nil
}

// createSnapshot needs no suspension of its own. A snapshot that has saved nothing shows the disk as it is, so the
// image is that of the moment at which the layer begins to save blocks. It omits DRBD's metadata, behind size.
func (in *instance) createSnapshot(ctx context.Context, device devmapper.Device, before volume.View, size int64, wanted storeRequest) error {
	err := withStore(ctx, wanted, func(store string) error {
		const transient = "N"
		args := []string{in.layer().Below(), store, transient, chunkSectors}
		return device.CreateAndSettle(ctx, devmapper.Table{Sectors: size / devmapper.SectorSize, Target: "snapshot", Args: args})
	})
	if err != nil {
		return err
	}
	err = in.changeLayer(ctx, func(sectors int64, disk string) devmapper.Table {
		return devmapper.Table{Sectors: sectors, Target: "snapshot-origin", Args: []string{disk}}
	})
	if err != nil {
		return err
	}
	// Any program that has read the device so far has left older blocks in its cache.
	if _, err := run(ctx, nil, "blockdev", "--flushbufs", device.Path()); err != nil {
		return err
	}
	after, _, err := in.checkSnapshot(ctx)
	return cmp.Or(err, checkSerial(after, before.Record.Serial))
}

// checkSerial ends a snapshot at every promotion, exclusion, reconnection and resize.
func checkSerial(view volume.View, serial uint64) error {
	if view.Record.Serial != serial || view.Promoted {
		return notNow{fmt.Errorf("the mirror of %s has changed, as by a failover or the loss of its connection", view.Record.Resource)}
	}
	return nil
}

// watchSnapshot returns why a snapshot has to end.
func (in *instance) watchSnapshot(s *snapshot, serial uint64, limit time.Duration) error {
	used, expired := time.Now(), time.After(limit)
	for {
		changed := in.host.Daemon.Changed()
		if err := checkSerial(in.view(), serial); err != nil {
			return err
		}
		select {
		case <-changed:
		case <-s.ctx.Done():
			return nil
		case <-expired:
			return fmt.Errorf("it has reached its time limit of %s", limit)
		case <-cadence.Next(plugin.ReportPause):
			if err := s.checkIntact(s.ctx); errors.Is(err, errOverflow) {
				return err
			}
			if !s.isClosed() {
				used = time.Now()
			} else if time.Since(used) > claimTime {
				return errors.New("no process has it open")
			}
		}
	}
}

func (s *snapshot) isClosed() bool {
	isOpen, err := s.device.IsOpen(s.ctx)
	return err == nil && !isOpen
}

// checkIntact returns nil if every read of the snapshot so far has returned the image.
func (s *snapshot) checkIntact(ctx context.Context) error {
	status, err := s.device.Status(ctx)
	if err == nil && !isValidSnapshot(status) {
		err = errOverflow
	}
	return cmp.Or(context.Cause(s.ctx), err)
}

// isValidSnapshot reads the status of a device. That of a working snapshot begins with "USED/SIZE".
func isValidSnapshot(status devmapper.Table) bool {
	var used, size int64
	if status.Target != "snapshot" || len(status.Args) == 0 {
		return false
	}
	_, err := fmt.Sscanf(status.Args[0], "%d/%d", &used, &size)
	return err == nil
}

func (in *instance) removeSnapshot(s *snapshot) {
	defer close(s.removed)
	defer func() { <-in.snapshots.slot }()
	in.clearSnapshots(s.ctx)
}

// clearSnapshots removes all of the volume's snapshots, also while the daemon exits. The caller has the slot.
func (in *instance) clearSnapshots(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), snapshotTime)
	defer cancel()
	var err error
	for _, device := range devmapper.WithPrefix(string(deviceName(in.id, "snapshot-"))) {
		err = errors.Join(err, cutOff(ctx, device))
	}
	// Without the layer's saving, a snapshot that is left would silently show the changing disk.
	if err == nil && in.layer().Path() != "" {
		err = in.changeLayer(ctx, linearTable)
	}
	if err != nil {
		in.host.Log.Warn("cannot remove a snapshot completely", "volume", in.id, "error", err)
	}
}

// cutOff frees a snapshot's disk and store at once. A process that still uses it gets I/O errors.
func cutOff(ctx context.Context, device devmapper.Device) error {
	table, err := device.Table(ctx)
	if err == nil {
		err = device.Replace(ctx, devmapper.Table{Sectors: table.Sectors, Target: "error"})
	}
	if err = errors.Join(err, device.RemoveWhenClosed(ctx)); device.Path() == "" {
		return nil
	}
	return err
}

// clearFormerSnapshots removes what an earlier daemon has left.
func (in *instance) clearFormerSnapshots(ctx context.Context) {
	if release, err := in.excludeSnapshots(ctx, errors.New("the daemon has restarted")); err == nil {
		defer release()
		in.clearSnapshots(ctx)
	}
}

func checkSnapshotOptions(o client.SnapshotOptions) error {
	switch {
	case o.Store != "" && !filepath.IsAbs(o.Store):
		return event.Refuse(cluster.RefusedInvalid, "the store of a snapshot needs an absolute path, not %.200q", o.Store)
	case o.Size != 0 && o.Size < leastStore:
		return event.Refuse(cluster.RefusedInvalid, "the store of a snapshot needs at least 1 MiB")
	case o.Limit < 0:
		return event.Refuse(cluster.RefusedInvalid, "the time limit of a snapshot cannot be negative")
	}
	return nil
}

func concernsSnapshot(action client.VolumeAction) bool {
	return slices.Contains([]client.VolumeAction{client.VolumeTakeSnapshot, client.VolumeCheckSnapshot, client.VolumeReleaseSnapshot}, action)
}

// answerSnapshot carries out the requests of 'ha volume snapshot'. A snapshot outlasts its request, but not the daemon.
func (in *instance) answerSnapshot(ctx, daemon context.Context, r client.VolumeRequest) (*client.VolumeAnswer, error) {
	if r.DryRun {
		return nil, event.Refuse(cluster.RefusedInvalid, "a snapshot has no dry run")
	}
	if r.Do == client.VolumeTakeSnapshot {
		if err := checkSnapshotOptions(r.Snapshot); err != nil {
			return nil, err
		}
		s, err := in.takeSnapshot(daemon, r.Snapshot, 0)
		if err != nil {
			return nil, err
		}
		return &client.VolumeAnswer{Snapshot: &client.VolumeSnapshot{Name: string(s.device), Device: s.device.Path()}}, nil
	}
	answer := &client.VolumeSnapshot{Name: r.Snapshot.Name}
	if err := in.judgeSnapshot(ctx, r); err != nil {
		answer.Invalid = err.Error()
	}
	return &client.VolumeAnswer{Snapshot: answer}, nil
}

// judgeSnapshot returns why the snapshot of a request is invalid, and releases it if that is requested.
func (in *instance) judgeSnapshot(ctx context.Context, r client.VolumeRequest) error {
	s := in.snapshots.last()
	if s == nil || string(s.device) != r.Snapshot.Name {
		return errors.New("the daemon has restarted, or has taken another snapshot since")
	}
	if r.Do == client.VolumeCheckSnapshot {
		return context.Cause(s.ctx)
	}
	defer s.release(ctx)
	return s.checkIntact(ctx)
}

// release ends a snapshot, and waits for its removal, so that the next one can be taken.
func (s *snapshot) release(ctx context.Context) {
	s.end(errReleased)
	select {
	case <-s.removed:
	case <-ctx.Done():
	}
}
