// Package dircopy copies a directory to another file system with all its attributes, and proves that the
// copy is equal. It holds the names of one directory at a time, so its memory grows only with the files
// that have several names.
package dircopy

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Room is an amount of space in a file system.
type Room struct {
	Bytes, Files int64
}

// Usage is what some directories contain.
type Usage struct {
	Room
	UIDs, GIDs map[string]bool // of the owners
	// Stamp differs between two measurements if any file was changed, added or removed between them.
	Stamp uint64
}

// Add measures a directory. A file with several names in it counts once, as in its copy.
func (u *Usage) Add(ctx context.Context, directory string) error {
	if u.UIDs == nil {
		u.UIDs, u.GIDs = map[string]bool{}, map[string]bool{}
	}
	counted := map[inode]bool{}
	return filepath.WalkDir(directory, func(path string, entry fs.DirEntry, err error) error {
		var stat unix.Stat_t
		if err == nil {
			err = unix.Lstat(path, &stat)
		}
		if path != directory && errors.Is(err, fs.ErrNotExist) { // The service is still running.
			return nil
		}
		if err != nil {
			return fmt.Errorf("%q: %w", path, err)
		}
		id := inode{stat.Dev, stat.Ino}
		if !counted[id] {
			u.Bytes += stat.Blocks * 512
		}
		if stat.Nlink > 1 && !entry.IsDir() {
			counted[id] = true
		}
		u.Files++
		u.Stamp += uint64(stat.Ctim.Nano())
		u.UIDs[fmt.Sprint(stat.Uid)], u.GIDs[fmt.Sprint(stat.Gid)] = true, true
		return ctx.Err()
	})
}

// Free returns what a user other than root may still use of the file system that holds a path.
func Free(path string) (Room, error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(path, &stat); err != nil {
		return Room{}, fmt.Errorf("%s: %w", path, err)
	}
	free := Room{Bytes: int64(stat.Bavail) * stat.Bsize, Files: int64(stat.Ffree)}
	if stat.Files == 0 { // Btrfs has no limit.
		free.Files = math.MaxInt64
	}
	return free, nil
}
