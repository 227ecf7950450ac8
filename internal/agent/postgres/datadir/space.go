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
	d.asOwner(func() error {
		for _, path := range append(d.tablespaces(), d.Path, d.file("pg_wal")) {
			var space unix.Statfs_t
			if unix.Statfs(path, &space) != nil || space.Blocks == 0 {
				continue
			}
			if room = min(room, uint64(space.Bavail)*uint64(space.Bsize)); space.Files > 0 && space.Ffree == 0 {
				room = 0
			}
		}
		return nil
	})
	return room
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
