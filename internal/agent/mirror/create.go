package mirror

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/config"
	"linuxha/internal/driver/sockets"
)

// The first numbers that a volume may get. They are above those that DRBD's manuals use.
const (
	firstMinor = 100
	firstPort  = 7800
)

// bytesPerInode is ext4's usual ratio. By default, a large volume would have room for fewer files.
const bytesPerInode = 16 << 10

// formatTime limits the work on one disk.
const formatTime = 10 * time.Minute

var errFormatting = errors.New("another command is formatting a disk; try again when it has ended")

// blankDisk is a disk that may be formatted, and the numbers that are taken on its host.
type blankDisk struct {
	Size   int64  `json:"size"`
	CopyID string `json:"copy_id,omitempty"` // of an unfinished creation
	Minors []int  `json:"minors,omitempty"`
	Ports  []int  `json:"ports,omitempty"`
}

// creation formats this node's disk. Its resource has a name of its own, so that no probe takes it for an instance.
type creation struct{ *drbd }

func newCreation(host plugin.Host, id string) creation {
	return creation{&drbd{host: host, id: id, name: "ha.new-" + id}}
}

// checkConfigured fails unless the volume's block names disk for this node.
func (c creation) checkConfigured(disk string) error {
	configured, err := c.disk()
	if err == nil && configured != disk {
		return errors.New("the configuration has just changed; try again")
	}
	return err
}

// checkBlank fails unless the volume was not created, and disk is free to be formatted.
func (c creation) checkBlank(ctx context.Context, disk string) (b blankDisk, err error) {
	if volume.Exists(cluster.VolumeRecord(c.host.State(), c.id)) {
		return b, fmt.Errorf("volume %s was created already; to replace a disk, run 'ha volume rebuild'; "+
			"to give up its data, remove its block, and run 'ha volume forget %[1]s'", c.id)
	}
	if err := checkEmpty(c.directories()); err != nil {
		return b, err
	}
	if err := loadModule(ctx); err != nil {
		return b, err
	}
	if err := checkUtilities(ctx); err != nil {
		return b, err
	}
	if err := checkDRBDUnits(ctx); err != nil {
		return b, err
	}
	// A daemon that was killed during a creation has left its resource, which holds the disk.
	if err := c.change(ctx, "drbdsetup", "down", c.name); err != nil {
		return b, err
	}
	if err := checkUnused(disk); err != nil {
		return b, err
	}
	content, err := readDisk(ctx, disk)
	if err != nil {
		return b, err
	}
	if !content.isBlank() && !content.isUnfinished(c.id) {
		return b, content.refusal(disk, c.id)
	}
	b = blankDisk{Size: content.size, CopyID: content.copyID}
	if b.Minors, err = usedMinors(); err != nil {
		return b, err
	}
	listeners, err := sockets.Listeners(func(sockets.Socket) bool { return true })
	for _, listener := range listeners {
		b.Ports = append(b.Ports, int(listener.Port()))
	}
	return b, err
}

func (c creation) directories() []string {
	return config.VolumeDirectories(&c.host.State().Config, c.id)
}

func usedMinors() (minors []int, err error) {
	devices, err := os.ReadDir("/sys/block")
	for _, device := range devices {
		if minor, err := strconv.Atoi(strings.TrimPrefix(device.Name(), "drbd")); err == nil {
			minors = append(minors, minor)
		}
	}
	return minors, err
}

func (c creation) claimDisk(ctx context.Context, minor int, disk, copyID string) error {
	c.host.Log.Info("format the disk of a new volume", "volume", c.id, "disk", disk)
	return c.writeMetadata(ctx, minor, disk, copyID)
}

// makeFileSystem makes this node's copy the UpToDate one, with a file system of size KiB that has
// only the empty directories.
func (c creation) makeFileSystem(ctx context.Context, record volume.Record, disk string, size int64) (err error) {
	f, err := c.describe(record, disk)
	if err != nil {
		return err
	}
	// DRBD keeps this size until it connects, so the file system also fits the smaller disk.
	f.size, f.fencePeer = size, "false"
	if err := c.write(resourceSuffix, f.text()); err != nil {
		return err
	}
	skeleton, err := os.MkdirTemp(runDirectory(c.host), "skeleton-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(skeleton)
	if err := mirrorDirectories(skeleton, c.directories()); err != nil {
		return err
	}

	defer func() { err = errors.Join(err, c.release(ctx)) }()
	if err := c.createAndAttach(ctx); err != nil {
		return err
	}
	if err := c.adm(ctx, "primary", "--force"); err != nil {
		return err
	}
	return c.change(ctx, "mkfs.ext4", "-q", "-b", "4096", "-i", strconv.Itoa(bytesPerInode), "-E", "nodiscard", "-d", skeleton, devicePath(record.Minor))
}

// release takes the resource down even if the request was cancelled.
func (c creation) release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commandTime)
	defer cancel()
	err := retryWhileOpen(ctx, func() error { return c.change(ctx, "drbdsetup", "down", c.name) })
	return errors.Join(err, removeIfExists(c.file(resourceSuffix)))
}

// layout returns the parameters with which a request would create the volume.
func (c creation) layout(r client.VolumeRequest) (builtin.VolumeParams, error) {
	var requested []string
	for _, disk := range r.Disks {
		requested = append(requested, disk.Node+"="+disk.Path)
	}
	if r.DryRun && r.Disks != nil && !c.host.Configured(c.id) {
		link := strconv.Itoa(max(r.Link, 1))
		return parseParams([]cluster.NVPair{
			{Name: "disks", Value: strings.Join(requested, " ")}, {Name: "link", Value: link}, {Name: cluster.EncryptionParam, Value: r.Encryption},
		})
	}
	params, err := c.params()
	if r.DryRun && r.Encryption != "" {
		params.Encrypted = r.Encryption != volume.EncryptionNone
	}
	isChanged := func(disk client.VolumeDisk) bool { return params.DiskOn(disk.Node) != disk.Path }
	if err == nil && slices.ContainsFunc(r.Disks, isChanged) {
		return params, fmt.Errorf("the configuration of %s does not have the disks %s", c.id, strings.Join(requested, " and "))
	}
	return params, err
}

// plannedVolume is a creation that has passed all checks.
type plannedVolume struct {
	own, peer client.VolumeDisk
	change    volume.Change
	record    volume.Record // after the change
	size      int64         // in KiB
}

// plan checks both nodes, and changes nothing.
func (c creation) plan(ctx context.Context, params builtin.VolumeParams) (p plannedVolume, err error) {
	if params.DiskOn(c.host.Node) == "" {
		return p, fmt.Errorf("the volume %s has no disk on %s", c.id, c.host.Node)
	}
	for _, disk := range params.Disks {
		if disk.Node == c.host.Node {
			p.own = client.VolumeDisk{Node: disk.Node, Path: disk.Path}
		} else {
			p.peer = client.VolumeDisk{Node: disk.Node, Path: disk.Path}
		}
	}
	if c.host.State().FormatInUse() < cluster.FormatEncryption {
		return p, errors.New("some node runs an older version of ha, which cannot encrypt a volume's replication: upgrade it first")
	}
	own, err := c.checkBlank(ctx, p.own.Path)
	if err != nil {
		return p, err
	}
	other, err := ask(ctx, c.host, p.peer.Node, question{Volume: c.id, About: aboutBlank, Disk: p.peer.Path})
	if err != nil {
		return p, err
	}
	p.own.Size, p.peer.Size = own.Size, other.Blank.Size
	p.size = usableSize(min(p.own.Size, p.peer.Size))
	p.change = volume.Change{Kind: volume.Create, Node: c.host.Node, ID: newCopyID(c.id), Peer: p.peer.Node, PeerID: newCopyID(c.id)}
	p.change.Encrypted = params.Encrypted
	if p.change.Minor, p.change.Port, err = chooseNumbers(c.host.State().Volumes, params.Port, own, other.Blank); err != nil {
		return p, err
	}
	return p, checkPort(ctx, c.host, p.peer.Node, portTest{Link: params.Link, Port: p.change.Port, Encrypted: params.Encrypted})
}

// format writes to both disks. Nothing uses them until the record is committed.
func (c creation) format(ctx context.Context, p plannedVolume) error {
	request := question{Volume: c.id, About: aboutMetadata, Disk: p.peer.Path, Minor: p.change.Minor, CopyID: p.change.PeerID}
	if _, err := ask(ctx, c.host, p.peer.Node, request); err != nil {
		return err
	}
	// Two blank disks look alike, so only the peer's metadata can show that they are one.
	own, err := c.checkBlank(ctx, p.own.Path)
	if err != nil {
		return err
	}
	if own.CopyID == p.change.PeerID {
		return fmt.Errorf("%s is the same disk as %s on %s; a volume needs two disks, and a shared one needs no mirror", p.own.Path, p.peer.Path, p.peer.Node)
	}
	if err := c.checkConfigured(p.own.Path); err != nil {
		return err
	}
	if err := c.claimDisk(ctx, p.change.Minor, p.own.Path, p.change.ID); err != nil {
		return err
	}
	return c.makeFileSystem(ctx, p.record, p.own.Path, p.size)
}

// create gives this node the first current copy of a volume.
func (a *Agent) create(ctx context.Context, by string, r client.VolumeRequest) (*client.VolumeAnswer, error) {
	if !a.formatting.TryLock() {
		return nil, errFormatting
	}
	defer a.formatting.Unlock()
	ctx, cancel := context.WithTimeout(ctx, formatTime)
	defer cancel()
	stop := context.AfterFunc(a.ctx, cancel)
	defer stop()

	c := newCreation(a.host, r.ID)
	params, err := c.layout(r)
	if err != nil {
		return nil, err
	}
	p, err := c.plan(ctx, params)
	if err != nil {
		return nil, err
	}
	answer := &client.VolumeAnswer{Size: p.size << 10, Disks: []client.VolumeDisk{p.own, p.peer}}
	if r.DryRun {
		return answer, nil
	}
	in, err := a.instance(r.ID)
	if err != nil {
		return nil, err
	}
	if !in.view().CanCommit {
		return nil, errors.New("the cluster has no quorum; nothing was changed")
	}
	if p.record, err = in.preview(p.change); err != nil {
		return nil, err
	}
	if _, err := c.describe(p.record, p.own.Path); err != nil {
		return nil, err
	}
	if err := c.format(ctx, p); err != nil {
		return nil, err
	}
	return answer, in.commit(ctx, p.change, by)
}

// chooseNumbers returns a minor number and a port that are free on both hosts. port is 0 unless it is configured.
func chooseNumbers(records []volume.Record, port int, own, other blankDisk) (int, int, error) {
	minors, ports := slices.Concat(own.Minors, other.Minors), slices.Concat(own.Ports, other.Ports)
	for _, record := range records {
		minors, ports = append(minors, record.Minor), append(ports, record.Port)
	}
	if slices.Contains(ports, port) {
		return 0, 0, fmt.Errorf("port %d is in use on one of the nodes, or belongs to another volume; set another one, or omit port", port)
	}
	if port == 0 {
		port = firstFree(firstPort, ports)
	}
	return firstFree(firstMinor, minors), port, nil
}

func firstFree(number int, used []int) int {
	for slices.Contains(used, number) {
		number++
	}
	return number
}
