package datadir

import (
	"bytes"
	"errors"
	"math"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// Room returns the free bytes of the fullest file system among those of the data, the WAL and the
// tablespaces. One without free inodes has none.
func (d Dir) Room() uint64 {
	room := uint64(math.MaxUint64)
	d.eachFileSystem(func(_ string, space unix.Statfs_t) {
		if room = min(room, uint64(space.Bavail)*uint64(space.Bsize)); space.Files > 0 && space.Ffree == 0 {
			room = 0
		}
	})
	return room
}

// DataRoom is Room without a separate file system for the WAL, which is often much smaller than the data.
func (d Dir) DataRoom() uint64 {
	room := uint64(math.MaxUint64)
	d.eachFileSystem(func(path string, space unix.Statfs_t) {
		if path != d.file("pg_wal") {
			room = min(room, uint64(space.Bavail)*uint64(space.Bsize))
		}
	})
	return room
}

// WALDisk returns the size and the free bytes of the WAL's file system, or zeros.
func (d Dir) WALDisk() (size, room uint64) {
	var space unix.Statfs_t
	d.asOwner(func() error { return unix.Statfs(d.file("pg_wal"), &space) })
	return space.Blocks * uint64(space.Bsize), space.Bavail * uint64(space.Bsize)
}

// Fullest returns the directory of the copy whose file system has the highest percentage of its blocks
// or inodes in use, as df counts them.
func (d Dir) Fullest() (fullest string, percent int) {
	share := func(used, free uint64) int { return int(math.Ceil(100 * float64(used) / float64(max(1, used+free)))) }
	d.eachFileSystem(func(path string, s unix.Statfs_t) {
		if used := max(share(s.Blocks-s.Bfree, s.Bavail), share(s.Files-min(s.Files, s.Ffree), s.Ffree)); used > percent {
			fullest, percent = path, used
		}
	})
	return fullest, percent
}

func (d Dir) eachFileSystem(f func(path string, space unix.Statfs_t)) {
	d.asOwner(func() error {
		for _, path := range append([]string{d.Path, d.file("pg_wal")}, d.tablespaces()...) {
			var space unix.Statfs_t
			if unix.Statfs(path, &space) == nil && space.Blocks != 0 {
				f(path, space)
			}
		}
		return nil
	})
}

func noRoom(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// overwrite changes a small text file within the blocks that it has. It pads with empty lines, so
// that a single write leaves nothing of the old text.
func overwrite(path string, content []byte) error {
	old, err := readFile(path)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(append(bytes.Clone(content), bytes.Repeat([]byte("\n"), max(0, len(old)-len(content)))...))
	return errors.Join(err, file.Close())
}
