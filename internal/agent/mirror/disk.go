package mirror

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/storage"
)

// minDiskSize leaves room for DRBD's metadata and the journal of ext4.
const minDiskSize = 64 << 20

// newCopyID returns an ID as drbdmeta prints it. Its first half stands for the volume, so that a repeated
// creation recognises the disks of an interrupted one.
func newCopyID(volume string) string {
	var random [4]byte
	rand.Read(random[:])
	return fmt.Sprintf("%s%X", copyIDPrefix(volume), random)
}

func copyIDPrefix(volume string) string {
	sum := sha256.Sum256([]byte(volume))
	return fmt.Sprintf("%X", sum[:4])
}

// usableSize returns how many KiB of a disk remain beside DRBD's internal metadata. That has 36 KiB, and
// a block of the bitmap for each 128 MiB.
func usableSize(diskSize int64) int64 {
	const block, perBitmapBlock, fixed = 4 << 10, 128 << 20, 36 << 10
	aligned := diskSize / block * block
	bitmap := (diskSize + perBitmapBlock - 1) / perBitmapBlock * block
	return (aligned - bitmap - fixed) >> 10
}

// diskContent is what a disk holds.
type diskContent struct {
	size int64
	// copyID is the ID in DRBD's metadata, if the disk has that.
	copyID string
	// signatures are the types of all that wipefs recognises.
	signatures []string
	// neverMounted is true for an ext4 file system that is as mkfs has left it.
	neverMounted bool
	// startsWithData is true if the first block is not zero. wipefs does not know every format, for
	// example not those of a tie-breaker and of sbd.
	startsWithData bool
}

func (c diskContent) isBlank() bool { return len(c.signatures) == 0 && !c.startsWithData }

// isUnfinished reports whether the disk has only what a creation of this volume writes.
func (c diskContent) isUnfinished(volume string) bool {
	for _, signature := range c.signatures {
		isEmptyFileSystem := signature == "ext4" && c.neverMounted
		if signature != "drbd" && !isEmptyFileSystem {
			return false
		}
	}
	return strings.HasPrefix(c.copyID, copyIDPrefix(volume))
}

// refusal returns why a disk that is not blank cannot get a copy of a volume.
func (c diskContent) refusal(path, volume string) error {
	erase := fmt.Sprintf("wipefs --all %s && %s", path, strings.Join(zeroFirstBlock(path), " "))
	// The disk may be the only copy, if the cluster was restored from a backup.
	if strings.HasPrefix(c.copyID, copyIDPrefix(volume)) {
		return fmt.Errorf("%s has the data of an earlier volume %s, perhaps its only copy; save what you need from "+
			"'mount -t ext4 -o ro,noload %[1]s /mnt', unmount that, and erase the disk with '%[3]s'", path, volume, erase)
	}
	if slices.Contains(c.signatures, "drbd") {
		return fmt.Errorf("%s has the DRBD copy of another volume or cluster; name another disk, or see 'Operation' in the manual of mirrored volumes", path)
	}
	found := cmp.Or(strings.Join(c.signatures, ", "), "data in its first block")
	return fmt.Errorf("%s is not blank (it has %s); name another disk, or erase this one with '%s' if its data is not needed", path, found, erase)
}

func zeroFirstBlock(path string) []string {
	return []string{"dd", "if=/dev/zero", "of=" + path, "bs=4096", "count=1", "conv=fsync"}
}

func checkBlockDevice(path string) error {
	var stat unix.Stat_t
	if unix.Stat(path, &stat) != nil || stat.Mode&unix.S_IFMT != unix.S_IFBLK {
		return fmt.Errorf("there is no block device %s; 'lsblk --paths' lists the disks", path)
	}
	return nil
}

// checkUnused fails if anything has mounted, claimed or opened a disk.
func checkUnused(path string) error {
	if err := checkBlockDevice(path); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_RDONLY|os.O_EXCL, 0)
	if errors.Is(err, unix.EBUSY) {
		return fmt.Errorf("%s is in use; 'lsblk %[1]s' shows its mounts and the devices on it", path)
	}
	if err != nil {
		return err
	}
	file.Close()
	if openers := storage.Openers(path); len(openers) > 0 {
		return fmt.Errorf("%s is in use by %s", path, strings.Join(openers, ", "))
	}
	return nil
}

// readDisk changes nothing. It fails for a disk that cannot hold a copy.
func readDisk(ctx context.Context, path string) (c diskContent, err error) {
	if err := checkBlockDevice(path); err != nil {
		return c, err
	}
	file, err := os.Open(path)
	if err != nil {
		return c, err
	}
	defer file.Close()
	if readOnly, err := unix.IoctlGetInt(int(file.Fd()), unix.BLKROGET); err == nil && readOnly != 0 {
		return c, fmt.Errorf("%s is read-only", path)
	}
	if c.size, err = file.Seek(0, io.SeekEnd); err != nil {
		return c, err
	}
	if c.size < minDiskSize {
		return c, fmt.Errorf("%s has only %d MiB, and a volume needs %d MiB", path, c.size>>20, minDiskSize>>20)
	}
	// wipefs reads through the page cache, which DRBD's writes bypass.
	if err := unix.IoctlSetInt(int(file.Fd()), unix.BLKFLSBUF, 0); err != nil {
		return c, fmt.Errorf("drop the cache of %s: %w", path, err)
	}
	// dd reads in place of the daemon, which must not hang. wipefs would take an unreadable disk for a blank one.
	start, err := run(ctx, nil, "dd", "if="+path, "bs=4096", "count=1", "iflag=direct", "status=none")
	if err != nil {
		return c, fmt.Errorf("cannot read %s: %w", path, err)
	}
	listed, err := run(ctx, nil, "wipefs", "--no-act", "--noheadings", "--output", "TYPE,UUID", path)
	if err != nil {
		return c, err
	}
	c.signatures, c.copyID = parseSignatures(listed)
	c.startsWithData = strings.Trim(start, "\x00") != ""
	c.neverMounted = wasNeverMounted([]byte(start))
	return c, nil
}

func parseSignatures(listed string) (signatures []string, copyID string) {
	for line := range strings.Lines(listed) {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		signatures = append(signatures, words[0])
		if words[0] == "drbd" && len(words) == 2 {
			copyID = fmt.Sprintf("%016s", strings.ToUpper(words[1])) // wipefs omits leading zeros.
		}
	}
	return signatures, copyID
}

// wasNeverMounted reads the time and the count of mounts from the ext4 superblock in a disk's first block.
func wasNeverMounted(start []byte) bool {
	const superblock, mountTime, mountCount = 1024, 44, 52
	if len(start) < 2*superblock {
		return false
	}
	fields := start[superblock:]
	return binary.LittleEndian.Uint32(fields[mountTime:]) == 0 && binary.LittleEndian.Uint16(fields[mountCount:]) == 0
}

// writeMetadata makes a disk an empty copy. The caller has checked that the disk may be overwritten.
func (d *drbd) writeMetadata(ctx context.Context, minor int, disk, copyID string) error {
	// This file has the size of the disk that last had the minor number. drbdmeta would look for metadata there.
	if err := removeIfExists(fmt.Sprintf("/var/lib/drbd/drbd-minor-%d.lkbd", minor)); err != nil {
		return err
	}
	// A cancelled request must not leave metadata without an ID, which a repetition would refuse.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), formatTime)
	defer cancel()
	for _, command := range [][]string{
		zeroFirstBlock(disk), // It comes first, so that a repetition finds either the copy's ID or a blank disk.
		{"wipefs", "--all", disk},
		metaCommand(minor, disk, "create-md", "--force"), // Otherwise it asks about any byte that is not zero.
		metaCommand(minor, disk, "write-dev-uuid", copyID),
		metaCommand(minor, disk, "check-resize"), // It records the size and the ID for a later enlargement.
		{"sync", disk},
	} {
		if err := d.change(ctx, command...); err != nil {
			return err
		}
	}
	return nil
}
