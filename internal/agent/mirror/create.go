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
	"linuxha/internal/cluster/volume"
	"linuxha/internal/config"
	"linuxha/internal/driver/sockets"
)

// The first numbers that a volume may get. They are above those that DRBD's manuals use.
const (
	firstMinor = 100
	firstPort  = 7800
)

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

// checkBlank fails unless disk is this node's disk of a volume that was not created, and is free to be formatted.
func (c creation) checkBlank(ctx context.Context, disk string) (b blankDisk, err error) {
	configured, err := c.disk()
	switch {
	case err != nil:
		return b, err
	case configured != disk:
		return b, errors.New("the configuration has just changed; try again")
	case volume.Exists(cluster.VolumeRecord(c.host.State(), c.id)):
		return b, fmt.Errorf("volume %s was created already; to replace a disk, run 'ha volume rebuild'; "+
			"to give up its data, remove its block, and run 'ha volume forget %[1]s'", c.id)
	}
	if err := checkEmpty(c.directories()); err != nil {
		return b, err
	}
	if err := loadModule(ctx); err != nil {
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
	return c.change(ctx, "mkfs.ext4", "-q", "-b", "4096", "-E", "nodiscard", "-d", skeleton, devicePath(record.Minor))
}

// release takes the resource down even if the request was cancelled.
func (c creation) release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commandTime)
	defer cancel()
	err := retryWhileOpen(ctx, func() error { return c.change(ctx, "drbdsetup", "down", c.name) })
	return errors.Join(err, removeIfExists(c.file(resourceSuffix)))
}

// create checks both disks, formats them, and commits the record last. Until then nothing uses the disks.
func (in *instance) create(ctx context.Context, by string, dryRun bool) (*client.VolumeAnswer, error) {
	params, err := in.params()
	if err != nil {
		return nil, err
	}
	disk, err := in.disk()
	if err != nil {
		return nil, err
	}
	peer := params.Disks[0]
	if peer.Node == in.host.Node {
		peer = params.Disks[1]
	}
	c := newCreation(in.host, in.id)
	own, err := c.checkBlank(ctx, disk)
	if err != nil {
		return nil, err
	}
	other, err := ask(ctx, in.host, peer.Node, question{Volume: in.id, About: aboutBlank, Disk: peer.Path})
	if err != nil {
		return nil, err
	}
	change := volume.Change{Kind: volume.Create, Node: in.host.Node, ID: newCopyID(in.id), Peer: peer.Node, PeerID: newCopyID(in.id)}
	if change.Minor, change.Port, err = chooseNumbers(in.host.State().Volumes, params.Port, own, other.Blank); err != nil {
		return nil, err
	}
	record, err := in.preview(change)
	if err != nil {
		return nil, err
	}
	if _, err := c.describe(record, disk); err != nil {
		return nil, err
	}
	size := usableSize(min(own.Size, other.Blank.Size))
	answer := &client.VolumeAnswer{Size: size << 10, Disks: []client.VolumeDisk{
		{Node: in.host.Node, Path: disk, Size: own.Size},
		{Node: peer.Node, Path: peer.Path, Size: other.Blank.Size},
	}}
	if dryRun {
		return answer, nil
	}

	request := question{Volume: in.id, About: aboutMetadata, Disk: peer.Path, Minor: change.Minor, CopyID: change.PeerID}
	if _, err := ask(ctx, in.host, peer.Node, request); err != nil {
		return nil, err
	}
	if own, err = c.checkBlank(ctx, disk); err != nil {
		return nil, err
	}
	if own.CopyID == change.PeerID {
		return nil, fmt.Errorf("%s is the same disk as %s on %s; a volume needs two disks, and a shared one needs no mirror", disk, peer.Path, peer.Node)
	}
	if err := c.claimDisk(ctx, change.Minor, disk, change.ID); err != nil {
		return nil, err
	}
	if err := c.makeFileSystem(ctx, record, disk, size); err != nil {
		return nil, err
	}
	return answer, in.commit(ctx, change, by)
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
