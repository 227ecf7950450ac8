package mirror

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// A probe writes to the backing disk behind DRBD's back. So it writes only what is there already, in a
// place that ext4 does not write meanwhile.

// sectorSize is the size of the smallest sectors.
const sectorSize = 512

// These are the offsets of fields of ext4's superblock in the first block. See ext4's disk layout in the
// kernel's documentation.
const (
	superblock            = 1024
	blockCountField       = superblock + 0x4
	blockSizeField        = superblock + 0x18
	groupSizeField        = superblock + 0x20
	magicField            = superblock + 0x38
	compatibleFeatures    = superblock + 0x5c
	incompatibleFeatures  = superblock + 0x60
	descriptorReserveSize = superblock + 0xce
	descriptorSizeField   = superblock + 0xfe
)

// writeHarmlessly changes no byte of a disk, whose first block is given.
func writeHarmlessly(path string, first []byte) error {
	// The page cache would turn the write of a sector into that of a block, with an old superblock.
	disk, err := os.OpenFile(path, os.O_RDWR|unix.O_DIRECT, 0)
	if err != nil {
		return err
	}
	defer disk.Close()
	buffer, err := alignedBlock()
	if err != nil {
		return err
	}
	defer unix.Munmap(buffer)
	if hasUnusedSector(first) {
		// A disk with larger sectors refuses this.
		if _, err := disk.WriteAt(buffer[:sectorSize], 0); !errors.Is(err, unix.EINVAL) {
			return err
		}
	}
	number, exists := unusedBlock(first)
	if !exists {
		return errors.New("the disk has no unused block")
	}
	if _, err := disk.ReadAt(buffer, number*blockSize); err != nil {
		return err
	}
	_, err = disk.WriteAt(buffer, number*blockSize)
	return err
}

func isExt4(first []byte) bool { return binary.LittleEndian.Uint16(first[magicField:]) == 0xef53 }

// hasUnusedSector reports whether a disk's first block is that of ext4, with zeros in the sector that
// ext4 leaves to a boot loader.
func hasUnusedSector(first []byte) bool {
	return isExt4(first) && bytes.Equal(first[:sectorSize], make([]byte, sectorSize))
}

// unusedBlock returns the last block that ext4's second group reserves for the backup of future group
// descriptors. It stays unused until the file system has grown about a thousandfold, or by 8 TiB.
func unusedBlock(first []byte) (number int64, exists bool) {
	const (
		sizeOf4KiB   = 2
		resizeInode  = 0x10  // the compatible feature that keeps the reserve
		fewerBackups = 0x200 // the compatible feature sparse_super2
		metaGroups   = 0x10  // the incompatible feature meta_bg
	)
	short := func(field int) int64 { return int64(binary.LittleEndian.Uint16(first[field:])) }
	long := func(field int) int64 { return int64(binary.LittleEndian.Uint32(first[field:])) }
	if !isExt4(first) || long(blockSizeField) != sizeOf4KiB {
		return 0, false
	}
	if long(compatibleFeatures)&(resizeInode|fewerBackups) != resizeInode || long(incompatibleFeatures)&metaGroups != 0 {
		return 0, false
	}
	blocks, groupSize, reserve := long(blockCountField), long(groupSizeField), short(descriptorReserveSize)
	if groupSize == 0 || reserve < 2 { // The next growth may use the only reserved block.
		return 0, false
	}
	groups := (blocks + groupSize - 1) / groupSize
	descriptors := (groups*max(short(descriptorSizeField), 32) + blockSize - 1) / blockSize
	number = groupSize + descriptors + reserve // The group begins with a backup of the superblock.
	return number, number < blocks
}
