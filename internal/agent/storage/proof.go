package storage

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"

	"linuxha/client"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

// The disks of cloned hosts have equal UUIDs. So a disk counts as shared only if the other node reads
// from its device the random bytes that this one has just synced to a file.

// proofSize fits into one block of any file system.
const proofSize = 512

var (
	offerJob  = newJob("offer", writeOffer)
	answerJob = newJob("answer", answerOffer)
)

// AskPeer puts a question to another node.
type AskPeer func(node string, q client.DiskQuestion) (*client.DiskAnswer, error)

// Prove fills in SharedWith and Obstacles of a disk that this node has mounted.
func (i *Inspector) Prove(ctx context.Context, p *client.DataPath, peers []string, ask AskPeer) {
	object := func(node string, why any) { p.Obstacles = append(p.Obstacles, fmt.Sprintf("on %s, %v", node, why)) }
	var own pool // its worker keeps the file
	defer own.close()
	units, err := i.host.MountUnits(ctx)
	if err != nil {
		object(i.host.Node, err)
		return
	}
	o, err := offerJob.run(ctx, &own, "", withUnits[client.DataPath]{*p, units})
	if err != nil {
		object(i.host.Node, fmt.Errorf("cannot test whether %s is shared: %w", p.Source, err))
		return
	}
	for _, node := range peers {
		answer, err := ask(node, o.Question)
		if err != nil {
			object(node, err)
			continue
		}
		if answer.Shared {
			p.SharedWith = append(p.SharedWith, node)
		}
		for _, why := range answer.Obstacles {
			object(node, why)
		}
	}
	if o.AutomaticMount != "" && p.SharedWith != nil { // a local partition needs its mount
		object(i.host.Node, o.AutomaticMount)
	}
}

// Answer is the peer's side of Prove.
func (i *Inspector) Answer(ctx context.Context, q client.DiskQuestion) (*client.DiskAnswer, error) {
	units, err := i.host.MountUnits(ctx)
	if err != nil {
		return nil, err
	}
	return answerJob.run(ctx, &i.workers, q.Device, withUnits[client.DiskQuestion]{q, units})
}

// withUnits gives a worker the host's mount units, because only the daemon is connected to systemd.
type withUnits[T any] struct {
	Subject T
	Units   []systemd.MountUnit
}

type offer struct {
	Question       client.DiskQuestion
	AutomaticMount string // the obstacle, if there is one
}

// writeOffer leaves its file open. That has no name, so it disappears with the worker, also in a crash.
func writeOffer(in withUnits[client.DataPath]) (o offer, err error) {
	p := in.Subject
	switch {
	case deviceOf(p.Source).isDRBD():
		return o, errors.New("it is a DRBD device; configure DRBD and its file system as resources first")
	case p.FSType == "btrfs":
		return o, errors.New("the place of a file on Btrfs is unknown; configure its mount as a resource first")
	}
	fd, err := unix.Open(p.MountPoint, unix.O_WRONLY|unix.O_TMPFILE|unix.O_SYNC, 0o600)
	if err != nil {
		return o, fmt.Errorf("create a temporary file in %s: %w", p.MountPoint, err)
	}
	block := make([]byte, blockSize) // too large to be stored in the inode
	rand.Read(block)
	if _, err := unix.Write(fd, block); err != nil {
		return o, fmt.Errorf("write to %s: %w", p.MountPoint, err)
	}
	if cluster.HasMountOption(p.Options, "data") { // with data=journal, this moves the block from the journal to its place
		const fibmap = 1
		_, _ = unix.IoctlGetInt(fd, fibmap)
	}
	o.Question = client.DiskQuestion{Device: p.Source, MountPoint: p.MountPoint, Digest: digest(block[:proofSize])}
	if o.Question.Offset, err = physicalOffset(fd); err != nil {
		return o, err
	}
	if found, err := findsOffer(o.Question); !found { // or the peers would get the blame
		return o, errors.Join(errors.New("a synced file cannot be read back from the device"), err)
	}
	o.AutomaticMount = automaticMountOf(o.Question, in.Units)
	return o, nil
}

func digest(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// physicalOffset returns where a file begins on its device.
func physicalOffset(fd int) (int64, error) {
	const fiemap, flagSync = 0xc020660b, 1
	request := struct { // struct fiemap with one extent
		start, length           uint64
		flags, mapped, count, _ uint32
		logical, physical       uint64
		_                       [5]uint64
	}{length: proofSize, flags: flagSync, count: 1}
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), fiemap, uintptr(unsafe.Pointer(&request))); errno != 0 {
		return 0, os.NewSyscallError("FIEMAP", errno)
	}
	return int64(request.physical), nil
}

func findsOffer(q client.DiskQuestion) (bool, error) {
	block, err := readDirect(devicePath(q.Device), q.Offset, proofSize)
	return err == nil && digest(block) == q.Digest, err
}

func automaticMountOf(q client.DiskQuestion, units []systemd.MountUnit) string {
	identity, _ := readIdentity(devicePath(q.Device)) // the other ways to name it still match
	var found cluster.StorageReport
	findAutomaticMount(&found, Mount{Device: q.Device, Directory: q.MountPoint}, identity, units)
	return automaticObstacle(found)
}

func answerOffer(in withUnits[client.DiskQuestion]) (*client.DiskAnswer, error) {
	q, a := in.Subject, &client.DiskAnswer{}
	object := func(format string, args ...any) (*client.DiskAnswer, error) {
		a.Obstacles = append(a.Obstacles, fmt.Sprintf(format, args...))
		return a, nil
	}
	disk := deviceOf(q.Device)
	if q.Offset < 0 {
		return nil, errors.New("the offset is negative")
	}
	if disk == 0 {
		return object("%s", missingDevice(q.Device))
	}
	table, err := readMounts()
	if err != nil {
		return nil, err
	}
	if a.Shared, err = findsOffer(q); err != nil {
		return object("%s cannot be read: %v", q.Device, err)
	}
	if !a.Shared {
		return object("%s is another disk, because it lacks a block that was just written; attach the same disk, without caching", q.Device)
	}
	if why := automaticMountOf(q, in.Units); why != "" {
		object("%s", why)
	}
	if where := whereMounted(disk, table); where != "" {
		return object("%s is mounted too, at %s; unmount it on all nodes, and check it with fsck", q.Device, where)
	}
	if table.at(q.MountPoint) != nil {
		return object("another file system is mounted at %s; unmount it", q.MountPoint)
	}
	return a, nil
}
