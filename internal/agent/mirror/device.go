package mirror

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/atomicfile"
	"linuxha/internal/host/cadence"
)

// The files of a volume in the run directory, by the ends of their names.
const (
	resourceSuffix = ".res"
	markerSuffix   = ".started"  // the start is complete
	attachedSuffix = ".attached" // has the ID and the path of the attached disk
	divergedSuffix = ".diverged" // has the ID of the peer's copy, with which DRBD found a split brain
	lockSuffix     = ".lock"     // is locked for as long as a command may change the device
)

const (
	// thawTime is how long the exit code of a handler may take to reach the kernel.
	thawTime = 2 * time.Second
	// growthTime is how long the peer may take to answer a resize.
	growthTime = 5 * time.Second
	// openTime is how long a demotion waits for the device to be closed, and openPause is between its attempts.
	openTime  = 10 * time.Second
	openPause = 200 * time.Millisecond
)

var errBusy = errors.New("an earlier DRBD command is still running")

// drbd is the kernel's resource for one volume on this node.
type drbd struct {
	host  plugin.Host
	id    string
	name  string // in the kernel
	calls handlerCalls

	layerMu sync.Mutex // is held while the layer is created or changed
}

func newDRBD(host plugin.Host, id string) *drbd { return &drbd{host: host, id: id, name: "ha-" + id} }

func runDirectory(host plugin.Host) string { return filepath.Join(host.Run, "volumes") }

func socketPath(host plugin.Host) string { return filepath.Join(runDirectory(host), "handler.sock") }

func (d *drbd) file(suffix string) string { return filepath.Join(runDirectory(d.host), d.name+suffix) }

func (d *drbd) write(suffix, text string) error {
	if err := os.MkdirAll(runDirectory(d.host), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteUnsynced(d.file(suffix), []byte(text), 0o600)
}

// read returns "" for a file that does not exist.
func (d *drbd) read(suffix string) string {
	text, _ := os.ReadFile(d.file(suffix))
	return strings.TrimSpace(string(text))
}

func removeIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// params returns those of the running configuration, so that they are known before any operation.
func (d *drbd) params() (builtin.VolumeParams, error) {
	state := d.host.State()
	if !cluster.IsVolume(state, d.id) {
		return builtin.VolumeParams{}, fmt.Errorf("there is no volume %.60q in the configuration", d.id)
	}
	_, pairs := state.Config.ParamsOf(state.Config.FindResource(d.id))
	return parseParams(pairs)
}

// disk returns the configured path of this node's disk.
func (d *drbd) disk() (string, error) {
	params, err := d.params()
	if err != nil {
		return "", err
	}
	if path := params.DiskOn(d.host.Node); path != "" {
		return path, nil
	}
	return "", fmt.Errorf("the configuration of %s has no disk for %s", d.id, d.host.Node)
}

// attached returns the ID and the path of the disk that was attached last.
func (d *drbd) attached() (id, path string) {
	id, path, _ = strings.Cut(d.read(attachedSuffix), " ")
	return id, path
}

// lock returns a file whose lock lasts until it is closed, and every command that has inherited it has ended.
// It therefore also shows the commands of an earlier daemon, and those that a timeout could not kill.
func (d *drbd) lock() (*os.File, error) {
	if err := os.MkdirAll(runDirectory(d.host), 0o700); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(d.file(lockSuffix), os.O_RDONLY|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err = unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); err == nil {
		return file, nil
	}
	file.Close()
	if errors.Is(err, unix.EWOULDBLOCK) {
		return nil, errBusy
	}
	return nil, err
}

// awaitLock is lock for a caller that can wait.
func (d *drbd) awaitLock(ctx context.Context) (lock *os.File, err error) {
	_ = cadence.Poll(ctx, func() (bool, error) { // When ctx ends, err is the better reason.
		if lock, err = d.lock(); err != errBusy {
			return true, nil
		}
		// The promotion of an earlier daemon waits for its handler, and the permission has ended with that daemon.
		d.calls.end(exitUnchanged)
		return false, nil
	})
	if lock == nil && err == nil {
		return nil, ctx.Err()
	}
	return lock, err
}

// change runs a command that changes the device or the disk.
func (d *drbd) change(ctx context.Context, args ...string) error {
	lock, err := d.awaitLock(ctx)
	if err != nil {
		return err
	}
	defer lock.Close()
	_, err = run(ctx, lock, args...)
	return err
}

func (d *drbd) adm(ctx context.Context, command ...string) error {
	args := append([]string{"drbdadm", "--config-file", d.file(resourceSuffix)}, command...)
	return d.change(ctx, append(args, d.name)...)
}

// metaCommand returns the arguments of a drbdmeta command for a disk.
func metaCommand(minor int, disk string, command ...string) []string {
	return append([]string{"drbdmeta", strconv.Itoa(minor), "v08", disk, "internal"}, command...)
}

// kernelStatus asks only the kernel.
func (d *drbd) kernelStatus(ctx context.Context) (kernelStatus, error) {
	if !moduleIsLoaded() {
		return parseStatus("exists -")
	}
	output, err := run(ctx, nil, "drbdsetup", "events2", "--now", "--statistics", d.name)
	if err != nil {
		return kernelStatus{}, err
	}
	return parseStatus(output)
}

func (d *drbd) kernelSetup(ctx context.Context) (kernelSetup, error) {
	shown, err := run(ctx, nil, "drbdsetup", "show", d.name)
	return parseSetup(shown), err
}

// status adds what the daemon and its files know to the kernel's status.
func (d *drbd) status(ctx context.Context) (kernelStatus, error) {
	s, err := d.kernelStatus(ctx)
	if err != nil {
		return s, err
	}
	record := cluster.VolumeRecord(d.host.State(), d.id)
	_, peer := volume.CopiesOf(record, d.host.Node)
	s.Started = d.read(markerSuffix) != ""
	s.HandlerWaits = d.calls.any()
	// A rebuild gives the peer's copy a new ID, and so ends the split brain.
	s.SplitBrain = peer.ID != "" && d.read(divergedSuffix) == peer.ID
	if s.Connection == volume.Waiting {
		ends, _ := d.ends(record) // The next connection reports the error.
		s.wantedEnds, s.Misaddressed = d.compareAddresses(ctx, ends)
	}
	if s.hasDisk() {
		if s.CopyID, _ = d.attached(); s.CopyID == "" {
			s.CopyID, err = d.recallAttached(ctx, record)
		}
	}
	return s, err
}

// compareAddresses reports whether the link has changed since DRBD began to connect. In doubt it returns
// no ends as compared, so that the driver looks again.
func (d *drbd) compareAddresses(ctx context.Context, ends linkEnds) (compared linkEnds, hasChanged bool) {
	if !ends.peer.IsValid() {
		return ends, false
	}
	setup, err := d.kernelSetup(ctx)
	if err != nil {
		return linkEnds{}, false
	}
	return ends, setup.own != "" && !setup.connects(ends)
}

// recallAttached reads the ID from the attached disk, after the run directory was emptied.
func (d *drbd) recallAttached(ctx context.Context, record volume.Record) (string, error) {
	// The configuration may have got another path since the start.
	setup, err := d.kernelSetup(ctx)
	if err != nil {
		return "", err
	}
	// The option only permits the read from a disk that DRBD has open.
	id, err := run(ctx, nil, metaCommand(record.Minor, setup.disk, "read-dev-uuid", "--force")...)
	if err != nil {
		return "", err
	}
	id = strings.TrimSpace(id)
	return id, d.write(attachedSuffix, id+" "+d.diskBelow(setup.disk))
}

// describe returns the resource file for a record and one of this node's disks.
func (d *drbd) describe(record volume.Record, disk string) (f resourceFile, err error) {
	params, err := d.params()
	if err != nil {
		return f, err
	}
	if strings.ContainsAny(d.host.Program+d.host.Run, `"'\`) {
		return f, fmt.Errorf("DRBD cannot call %s with %s, because a path has a quote or backslash", d.host.Program, d.host.Run)
	}
	_, peer := volume.CopiesOf(record, d.host.Node)
	f = resourceFile{
		name: d.name, minor: record.Minor, disk: disk, resyncRate: params.ResyncRate,
		fencePeer:  fmt.Sprintf("exec '%s' %s '%s' '%s'", d.host.Program, HandlerCommand, socketPath(d.host), d.id),
		splitBrain: fmt.Sprintf("echo %s >'%s'", peer.ID, d.file(divergedSuffix)),
	}
	if f.hostname, err = os.Hostname(); err != nil {
		return f, err
	}
	f.linkEnds, err = d.ends(record)
	return f, err
}

// ends returns the addresses that the two nodes now have on the volume's link.
func (d *drbd) ends(record volume.Record) (ends linkEnds, err error) {
	params, err := d.params()
	if err != nil {
		return ends, err
	}
	state := d.host.State()
	if ends.own, err = linkAddress(state, d.host.Node, params.Link, record.Port); err != nil {
		return ends, err
	}
	_, peer := volume.CopiesOf(record, d.host.Node)
	if state.Member(peer.Node) == nil {
		// The peer was removed, and this copy must still serve.
		ends.peer = placeholderFor(ends.own)
		return ends, nil
	}
	ends.peer, err = linkAddress(state, peer.Node, params.Link, record.Port)
	return ends, err
}

// writeResourceFile brings the file up to date for the attached disk.
func (d *drbd) writeResourceFile(record volume.Record) error {
	_, disk := d.attached()
	f, err := d.describe(record, d.backingDevice(disk))
	if err != nil {
		return err
	}
	return d.write(resourceSuffix, f.text())
}

// perform carries out an action of the driver, except Connect. The actions that give something up need
// neither the configuration nor the resource file, because a stop must always work.
func (d *drbd) perform(ctx context.Context, action volume.Action, record volume.Record) error {
	switch action {
	case volume.AttachDisk:
		return d.attach(ctx, record)
	case volume.WriteMarker:
		return d.write(markerSuffix, "yes")
	case volume.RemoveMarker:
		return removeIfExists(d.file(markerSuffix))
	case volume.Disconnect:
		return d.disconnect(ctx)
	case volume.MakePrimary:
		return d.promote(ctx, record, "primary")
	case volume.ForcePrimary:
		return d.promote(ctx, record, "primary", "--force")
	case volume.MakeSecondary:
		return retryWhileOpen(ctx, func() error { return d.changeMinor(ctx, "secondary") })
	case volume.ReleaseHandler:
		d.calls.end(exitPeerOutdated)
		d.awaitThaw(ctx)
		return nil
	case volume.DismissHandler:
		d.calls.end(exitUnchanged)
		return nil
	case volume.ResumeIO:
		return d.changeMinor(ctx, "resume-io")
	case volume.Resize:
		return d.resize(ctx, record)
	case volume.TakeDown:
		return d.takeDown(ctx)
	}
	return fmt.Errorf("there is no action %q", action)
}

func (d *drbd) attach(ctx context.Context, record volume.Record) error {
	if err := loadModule(ctx); err != nil {
		return err
	}
	disk, err := d.disk()
	if err != nil {
		return err
	}
	// An earlier start may have left a layer of another size, or for another disk.
	if err := d.removeLayer(ctx); err != nil {
		return err
	}
	own, _ := volume.CopiesOf(record, d.host.Node)
	if err := d.checkCopyID(ctx, record.Minor, disk, own.ID); err != nil {
		return err
	}
	// Until the upgrade is complete, this node may return to a version that would never remove the layer.
	if d.host.State().FormatInUse() >= cluster.FormatVolumeCare {
		d.addLayer(ctx, disk)
	}
	if err := d.write(attachedSuffix, own.ID+" "+disk); err != nil {
		return err
	}
	if err := d.writeResourceFile(record); err != nil {
		return err
	}
	if err := d.createAndAttach(ctx); err != nil {
		return err
	}
	// This only notes the disk's present size, for the next enlargement.
	if err := d.changeMinor(ctx, "check-resize"); err != nil {
		return err
	}
	return d.linkDevice(record.Minor)
}

// createAndAttach is 'drbdadm up' without the connection.
func (d *drbd) createAndAttach(ctx context.Context) error {
	for _, command := range []string{"new-resource", "new-minor", "attach"} {
		if err := d.adm(ctx, command); err != nil {
			return err
		}
	}
	return nil
}

func (d *drbd) checkCopyID(ctx context.Context, minor int, disk, want string) error {
	hint := fmt.Sprintf("correct the path, or run 'ha volume rebuild %s %s' for a new disk", d.id, d.host.Node)
	readID := metaCommand(minor, disk, "read-dev-uuid")
	id, err := run(ctx, nil, readID...)
	// The metadata belongs at the end of the disk, which may have been enlarged. drbdmeta moves it only if
	// it has the ID that was last seen under this minor number.
	if err != nil && d.change(ctx, metaCommand(minor, disk, "check-resize")...) == nil {
		id, err = run(ctx, nil, readID...)
	}
	if err != nil {
		return fmt.Errorf("cannot read the copy's ID from %s; %s (%w)", disk, hint, err)
	}
	if id = strings.TrimSpace(id); id != want {
		return fmt.Errorf("%s is not this node's copy (its ID is %.20s, not %s); %s", disk, id, want, hint)
	}
	return nil
}

func devicePath(minor int) string { return "/dev/drbd" + strconv.Itoa(minor) }

// linkDevice gives the device the name that the configuration uses, which cannot know the minor number.
func (d *drbd) linkDevice(minor int) error {
	link := cluster.VolumeDevice(d.id)
	if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
		return err
	}
	if err := removeIfExists(link); err != nil {
		return err
	}
	return os.Symlink(devicePath(minor), link)
}

// disconnect takes the addresses from the kernel, because the links may have changed since the connection.
func (d *drbd) disconnect(ctx context.Context) error {
	setup, err := d.kernelSetup(ctx)
	if err != nil {
		return err
	}
	if setup.own != "" && setup.peer != "" {
		if err := d.change(ctx, "drbdsetup", "disconnect", setup.own, setup.peer, "--force"); err != nil {
			return err
		}
	}
	return cadence.Poll(ctx, func() (bool, error) {
		s, err := d.kernelStatus(ctx)
		return s.Connection == volume.StandAlone, err
	})
}

func (d *drbd) promote(ctx context.Context, record volume.Record, command ...string) error {
	if err := d.writeResourceFile(record); err != nil {
		return err
	}
	d.calls.setPromoting(true)
	defer d.calls.setPromoting(false)
	return d.adm(ctx, command...)
}

func (d *drbd) changeMinor(ctx context.Context, command string, options ...string) error {
	s, err := d.kernelStatus(ctx)
	if err != nil {
		return err
	}
	return d.change(ctx, append([]string{"drbdsetup", command, s.minor}, options...)...)
}

// retryWhileOpen repeats a demotion for a while, because DRBD refuses it while udev looks at the device.
func retryWhileOpen(ctx context.Context, demote func() error) error {
	for end := time.Now().Add(openTime); ; {
		err := demote()
		if err == nil || time.Now().After(end) || !cadence.Sleep(ctx, openPause) {
			return err
		}
	}
}

// awaitThaw saves the driver a second WriteAlone for the same freeze.
func (d *drbd) awaitThaw(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, thawTime)
	defer cancel()
	_ = cadence.Poll(ctx, func() (bool, error) {
		s, err := d.kernelStatus(ctx)
		return !s.Frozen, err
	})
}

func (d *drbd) resize(ctx context.Context, record volume.Record) error {
	if err := d.writeResourceFile(record); err != nil {
		return err
	}
	before, err := d.kernelStatus(ctx)
	if err != nil {
		return err
	}
	if err := d.adm(ctx, "resize"); err != nil {
		return errors.Join(err, d.abandonResize(ctx))
	}
	if d.awaitGrowth(ctx, before.size) == nil {
		return nil
	}
	// Either there is no new space, or the peer is slow.
	return d.abandonResize(ctx)
}

// abandonResize disconnects, even if the request was cancelled. In a new connection, no resync can
// begin after the driver has confirmed the peer.
func (d *drbd) abandonResize(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commandTime)
	defer cancel()
	return d.disconnect(ctx)
}

// awaitGrowth waits until the resync of the new space has begun or ended. The kernel starts that only
// when the peer has answered, and shows the peer as UpToDate until then.
func (d *drbd) awaitGrowth(ctx context.Context, formerSize int64) error {
	ctx, cancel := context.WithTimeout(ctx, growthTime)
	defer cancel()
	return cadence.Poll(ctx, func() (bool, error) {
		s, err := d.kernelStatus(ctx)
		resyncIsDue := s.PeerDisk == volume.UpToDate && s.outOfSync > 0
		return s.size > formerSize && !resyncIsDue, err
	})
}

func (d *drbd) takeDown(ctx context.Context) error {
	if moduleIsLoaded() {
		if err := d.change(ctx, "drbdsetup", "down", d.name); err != nil {
			return err
		}
	}
	d.abandonLayer(ctx)
	return errors.Join(
		removeIfExists(cluster.VolumeDevice(d.id)),
		removeIfExists(d.file(attachedSuffix)),
		removeIfExists(d.file(divergedSuffix)),
		removeIfExists(d.file(resourceSuffix)),
	)
}
