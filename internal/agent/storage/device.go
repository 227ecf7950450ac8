package storage

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"linuxha/internal/host/blockstat"
)

const blockSize = 4096

// deviceTags are the ways in which fstab and the agents name a link in /dev/disk.
var deviceTags = map[string]string{
	"UUID=": "uuid", "-U": "uuid", "--uuid": "uuid", "LABEL=": "label", "-L": "label", "--label": "label",
	"PARTUUID=": "partuuid", "PARTLABEL=": "partlabel", "ID=": "id",
}

// devicePath returns the file that the source of a mount names, or "" if that is no device.
func devicePath(source string) string {
	for tag, kind := range deviceTags {
		if value, is := strings.CutPrefix(source, tag); is {
			return "/dev/disk/by-" + kind + "/" + strings.ReplaceAll(strings.Trim(value, ` ="`), " ", `\x20`)
		}
	}
	if strings.HasPrefix(source, "/dev/") {
		return source
	}
	return ""
}

// device is the number of a block device. 0 is none.
type device uint64

// deviceOf looks a source up without opening it.
func deviceOf(source string) device {
	var stat unix.Stat_t
	if unix.Stat(devicePath(source), &stat) != nil || stat.Mode&unix.S_IFMT != unix.S_IFBLK {
		return 0
	}
	return device(stat.Rdev)
}

func missingDevice(source string) string {
	return "there is no block device " + source + "; attach the disk, or run 'udevadm trigger' if it was formatted since"
}

// isClaimed reports whether the device cannot be opened exclusively, as until a file system on it has
// shut down. source may have ceased to be its name.
func (d device) isClaimed(source string) bool {
	for _, name := range []string{source, "/dev/block/" + d.String()} {
		if deviceOf(name) != d {
			continue
		}
		file, err := os.OpenFile(devicePath(name), os.O_RDONLY|os.O_EXCL, 0)
		if err == nil {
			file.Close()
			return false
		}
		if errors.Is(err, unix.EBUSY) {
			return true
		}
	}
	return d.hasLiveFileSystem()
}

func (d device) String() string {
	return fmt.Sprintf("%d:%d", unix.Major(uint64(d)), unix.Minor(uint64(d)))
}

// is reports whether a file is the device itself, under any name.
func (d device) is(file unix.Statx_t) bool {
	return file.Mode&unix.S_IFMT == unix.S_IFBLK && device(unix.Mkdev(file.Rdev_major, file.Rdev_minor)) == d
}

// hasLiveFileSystem reports whether ext4, XFS or Btrfs still runs on the device, even if no mount shows it.
func (d device) hasLiveFileSystem() bool {
	link, err := os.Readlink("/sys/dev/block/" + d.String())
	return err == nil && slices.ContainsFunc([]string{"ext4", "xfs", "btrfs/*/devices"}, func(directory string) bool {
		found, _ := filepath.Glob(filepath.Join("/sys/fs", directory, filepath.Base(link)))
		return found != nil
	})
}

// isVirtual reports whether the kernel builds the device from others, as for DRBD, LVM and md. Unlike a
// real disk, such a device cannot be taken away while it is open.
func (d device) isVirtual() bool {
	link, _ := os.Readlink("/sys/dev/block/" + d.String()) // a device that is gone blocks nothing
	return strings.Contains(link, "/virtual/block/")
}

// backs reports whether m is a mount of the device, or of a part of it.
func (d device) backs(m *mountinfo.Info) bool {
	return d != 0 && deviceBehind(m) == d
}

// deviceBehind returns 0 if there is no mount, or if that has no block device.
func deviceBehind(m *mountinfo.Info) device {
	switch {
	case m == nil:
		return 0
	case m.FSType == "btrfs": // its mounts have numbers of their own
		return deviceOf(m.Source)
	case m.Major == 0:
		return 0
	}
	return device(unix.Mkdev(uint32(m.Major), uint32(m.Minor)))
}

// isDRBD reports whether opening the device could fail, or get in the way of a promotion.
func (d device) isDRBD() bool { return unix.Major(uint64(d)) == blockstat.DRBDMajor }

// stableName returns a name of a device that neither a reboot nor another host changes, if it has one.
func stableName(source string) string {
	d := deviceOf(source)
	for _, pattern := range []string{"mapper/*", "disk/by-id/wwn-*", "disk/by-id/nvme-eui.*", "disk/by-uuid/*"} {
		names, _ := filepath.Glob("/dev/" + pattern)
		for _, name := range names {
			if deviceOf(name) == d {
				return name
			}
		}
	}
	return source
}

// readDirect reads past the page cache, which does not notice the writes of another host.
func readDirect(path string, offset int64, size int) ([]byte, error) {
	file, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECT, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	skip := int(offset % blockSize)
	blocks := (skip + size + blockSize - 1) / blockSize
	aligned, err := unix.Mmap(-1, 0, blocks*blockSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil, err
	}
	defer unix.Munmap(aligned)
	if _, err := file.ReadAt(aligned, offset-int64(skip)); err != nil {
		return nil, err
	}
	return bytes.Clone(aligned[skip : skip+size]), nil
}

// superblocks locate the UUID of XFS, ext2 to ext4, and Btrfs. blkid would read it from the page cache.
var superblocks = []struct {
	offset          int64
	magic           string
	magicAt, uuidAt int
}{
	{0, "XFSB", 0, 32},
	{1024, "\x53\xef", 56, 104},
	{65536, "_BHRfS_M", 64, 32},
}

// readIdentity returns "UUID=..." for the file system on a device, or "" if it has none of a known type.
func readIdentity(path string) (string, error) {
	for _, s := range superblocks {
		block, err := readDirect(path, s.offset, 128)
		if err != nil {
			return "", err
		}
		if id := block[s.uuidAt:]; bytes.HasPrefix(block[s.magicAt:], []byte(s.magic)) {
			return fmt.Sprintf("UUID=%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:16]), nil
		}
	}
	return "", nil
}
