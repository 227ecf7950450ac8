package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/moby/sys/mountinfo"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/blockstat"
)

// leastGrowth is the gain, in KiB, below which a resize is not worth its interruption of the mirror.
const leastGrowth = 1 << 10

// nodeRoom is how many KiB of data a node's disk could hold.
type nodeRoom struct {
	node string
	size int64
}

// checkGrowth reports whether a mirror of some size can grow. It refuses if only one disk was enlarged.
func checkGrowth(size int64, own, peer nodeRoom) (grows bool, err error) {
	smaller, larger := own, peer
	if peer.size < own.size {
		smaller, larger = peer, own
	}
	grows = smaller.size-size >= leastGrowth
	if !grows && larger.size-size >= leastGrowth {
		return false, fmt.Errorf("only the disk of %s is larger than the volume; enlarge that of %s too, and repeat this command", larger.node, smaller.node)
	}
	return grows, nil
}

// room returns how many KiB of data the attached disk could hold.
func (d *drbd) room() (int64, error) {
	_, disk := d.attached()
	size, err := sizeOf(disk)
	return usableSize(size), err
}

// canGrow compares the sizes first, because a resize interrupts the mirror even if it gains nothing.
func (in *instance) canGrow(ctx context.Context, peer string, size int64) (grows bool, refusal, err error) {
	own, err := in.room()
	if err != nil {
		return false, nil, err
	}
	other, err := ask(ctx, in.host, peer, question{Volume: in.id, About: aboutRoom})
	if err != nil {
		return false, nil, err
	}
	grows, refusal = checkGrowth(size, nodeRoom{in.host.Node, own}, nodeRoom{peer, other.Size})
	return grows, refusal, nil
}

// grow enlarges the mirror to the smaller of its disks, and then the mounted file system.
func (in *instance) grow(ctx context.Context, dryRun bool) (*client.VolumeAnswer, error) {
	if in.host.State().FormatInUse() < cluster.FormatVolumeCare {
		return nil, errors.New("a volume cannot grow during an upgrade; upgrade all nodes first")
	}
	record, err := in.servedMirror(ctx)
	if err != nil {
		return nil, err
	}
	if err := in.checkMounted(record.Minor); err != nil {
		return nil, err
	}
	former, err := in.servedSize(ctx)
	if err != nil {
		return nil, err
	}
	_, peer := volume.CopiesOf(record, in.host.Node)
	grows, refusal, err := in.canGrow(ctx, peer.Node, former)
	if err != nil || dryRun {
		return &client.VolumeAnswer{FormerSize: former << 10}, cmp.Or(err, refusal)
	}
	if grows {
		if err := in.growMirror(ctx, peer.Node); err != nil {
			return nil, err
		}
	}
	// The mirror may have grown earlier, at a start or by an interrupted command, so the refusal comes last.
	if err := cmp.Or(in.growFileSystem(ctx, record.Minor), refusal); err != nil {
		return nil, err
	}
	size, err := in.servedSize(ctx)
	return &client.VolumeAnswer{FormerSize: former << 10, Size: size << 10}, err
}

func (in *instance) growMirror(ctx context.Context, peer string) error {
	// DRBD refuses a resize during a comparison.
	release, err := in.excludeComparisons(ctx)
	if err != nil {
		return err
	}
	defer release()
	if _, err := in.awaitSlice(ctx, func(float64) {}); err != nil {
		return err
	}
	if _, err := ask(ctx, in.host, peer, question{Volume: in.id, About: aboutGrowth}); err != nil {
		return err
	}
	if err := in.enlargeLayer(ctx); err != nil {
		return err
	}
	return in.interrupt(ctx, func() error { return in.reach(ctx, volume.Grow) })
}

func (in *instance) growFileSystem(ctx context.Context, minor int) error {
	// The service may have been stopped during the resize.
	if err := in.checkMounted(minor); err != nil {
		return err
	}
	// resize2fs runs outside the loop and the lock, because the loop must be free to thaw its writes.
	_, err := run(ctx, nil, "resize2fs", devicePath(minor))
	return err
}

// checkMounted keeps resize2fs from an unmounted file system. It would change that without the
// journal, and a failover or a cancelled request would leave it damaged.
func (in *instance) checkMounted(minor int) error {
	mounts, err := mountinfo.GetMounts(func(m *mountinfo.Info) (skip, stop bool) {
		return m.Major != blockstat.DRBDMajor || m.Minor != minor, false
	})
	if err == nil && len(mounts) == 0 {
		return fmt.Errorf("%s is not mounted; start it with 'ha resource start %[1]s-mounts', and repeat this command", in.id)
	}
	return err
}
