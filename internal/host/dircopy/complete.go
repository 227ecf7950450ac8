package dircopy

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// This file adds what cp leaves out: the flags of chattr, and the hard links between two copies.

// keptFlags are those that protect a file. statx and FS_IOC_SETFLAGS have the same bits for them.
const keptFlags = unix.STATX_ATTR_APPEND | unix.STATX_ATTR_IMMUTABLE | unix.STATX_ATTR_NODUMP

// Complete must follow the Write of all copies, and precede their comparison.
func Complete(ctx context.Context, copies ...Copy) error {
	if len(copies) > 1 { // An immutable file could not be linked any more.
		if err := restoreLinks(ctx, copies); err != nil {
			return err
		}
	}
	for _, c := range copies {
		err := c.eachFile(ctx, func(copy string, original unix.Statx_t) error {
			if copy == c.staging() { // Finish still has to rename it.
				return nil
			}
			return copyFlags(copy, original)
		})
		if err == nil {
			err = c.sync()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func lstatx(path string) (stat unix.Statx_t, err error) {
	if err := unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS, &stat); err != nil {
		return stat, fmt.Errorf("%q: %w", path, err)
	}
	return stat, nil
}

// eachFile visits the copy of each file and directory of Source.
func (c Copy) eachFile(ctx context.Context, visit func(copy string, original unix.Statx_t) error) error {
	return filepath.WalkDir(c.Source, func(path string, _ fs.DirEntry, err error) error {
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		original, err := lstatx(path)
		if err != nil {
			return err
		}
		return visit(c.staging()+strings.TrimPrefix(path, c.Source), original)
	})
}

// inode identifies a file that may have several names.
type inode struct{ device, number uint64 }

func restoreLinks(ctx context.Context, copies []Copy) error {
	firstCopy := map[inode]string{}
	restore := func(copy string, original unix.Statx_t) error {
		if original.Nlink < 2 || original.Mode&unix.S_IFMT == unix.S_IFDIR {
			return nil
		}
		id := inode{unix.Mkdev(original.Dev_major, original.Dev_minor), original.Ino}
		if first, found := firstCopy[id]; found {
			return relink(first, copy)
		}
		firstCopy[id] = copy
		return nil
	}
	for _, c := range copies {
		if err := c.eachFile(ctx, restore); err != nil {
			return err
		}
	}
	return nil
}

// relink makes name a hard link to first, and keeps the time of its directory.
func relink(first, name string) error {
	directory := filepath.Dir(name)
	before, err := os.Stat(directory)
	if err != nil {
		return err
	}
	if err := os.Remove(name); err != nil {
		return err
	}
	if err := os.Link(first, name); err != nil {
		return fmt.Errorf("two names of one file cannot stay hard links; replace one of them with a copy: %w", err)
	}
	return os.Chtimes(directory, before.ModTime(), before.ModTime())
}

// copyFlags also removes those that the copy has inherited from its parent.
func copyFlags(copy string, original unix.Statx_t) error {
	copied, err := lstatx(copy)
	flags := original.Attributes & keptFlags
	if err != nil || copied.Attributes&keptFlags == flags || !hasFlags(uint32(original.Mode)) {
		return err
	}
	return setFlags(copy, uint32(flags))
}

// hasFlags is false for the other types of files, which may show the flags that they have inherited, but cannot be given any.
func hasFlags(mode uint32) bool {
	return mode&unix.S_IFMT == unix.S_IFREG || mode&unix.S_IFMT == unix.S_IFDIR
}

// setFlags replaces the kept flags of a file, and leaves its others.
func setFlags(path string, flags uint32) error {
	file, err := openQuietly(path)
	if err != nil {
		return err
	}
	defer file.Close()
	former, err := unix.IoctlGetUint32(int(file.Fd()), unix.FS_IOC_GETFLAGS)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(file.Fd()), unix.FS_IOC_SETFLAGS, int(former&^keptFlags|flags))
	}
	if err != nil {
		return fmt.Errorf("set the flags of %q, as chattr does: %w", path, err)
	}
	return nil
}

// clearFlags lets a directory be deleted.
func clearFlags(directory string) error {
	return filepath.WalkDir(directory, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		stat, err := lstatx(path)
		if err != nil || stat.Attributes&keptFlags == 0 || !hasFlags(uint32(stat.Mode)) {
			return err
		}
		return setFlags(path, 0)
	})
}
