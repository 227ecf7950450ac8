// Package datadir reads and writes a PostgreSQL data directory, and the directory beside it in which
// the agent keeps its own files. It needs no running server.
package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/atomicfile"
)

// Dir is a data directory and the system user that owns it.
type Dir struct {
	Path string `json:"path"`
	UID  int    `json:"uid"`
	GID  int    `json:"gid"`
}

// Aside is the agent's directory. Inside the data directory, pg_rewind would replace its files.
func (d Dir) Aside() string { return d.Path + ".ha" }

func (d Dir) file(names ...string) string { return filepath.Join(d.Path, filepath.Join(names...)) }

// asOwner runs f with the owner's access to files. The owner can put symbolic links into these
// directories, which root must not follow.
func (d Dir) asOwner(f func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	gid, _ := unix.SetfsgidRetGid(d.GID) // neither call reports failure
	uid, _ := unix.SetfsuidRetUid(d.UID)
	defer unix.Setfsgid(gid)
	defer unix.Setfsuid(uid)
	return f()
}

// MakeDirectory creates a directory for the owner, unless it exists.
func (d Dir) MakeDirectory(path string, mode fs.FileMode) error {
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	if err := d.asOwner(func() error { return os.MkdirAll(path, mode) }); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	for above := filepath.Dir(path); above != "/"; above = filepath.Dir(above) {
		var link unix.Stat_t
		if unix.Lstat(above, &link) == nil && link.Uid != 0 { // then root could be led anywhere
			return fmt.Errorf("cannot create %s as its owner, and %s is not root's; create it by hand", path, above)
		}
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(path, mode); err != nil {
		return err
	}
	return os.Lchown(path, d.UID, d.GID)
}

// Read returns the content of a file that the owner can read.
func (d Dir) Read(path string) (content []byte, err error) {
	err = d.asMember(func() error {
		content, err = readFile(path)
		return err
	})
	return content, err
}

// readFile neither blocks on a pipe nor reads a device without end.
func readFile(path string) ([]byte, error) {
	const longest = 4 << 20
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() || info.Size() > longest {
		return nil, fmt.Errorf("%s is not a small regular file", path)
	}
	return io.ReadAll(io.LimitReader(file, longest))
}

// Write replaces a text file, atomically unless the disk is full: a failover must be able to seal a
// replica even then. It does not sync, so it suits files that each start rewrites.
func (d Dir) Write(path string, content []byte) error {
	return d.asOwner(func() error {
		err := replace(path, content, false)
		if noRoom(err) && overwrite(path, content) == nil {
			return nil
		}
		return err
	})
}

// WriteSynced replaces a file atomically and durably.
func (d Dir) WriteSynced(path string, content []byte) error {
	return d.asOwner(func() error { return replace(path, content, true) })
}

func replace(path string, content []byte, durable bool) error {
	if durable {
		return atomicfile.Write(path, content, 0o600)
	}
	return atomicfile.WriteUnsynced(path, content, 0o600)
}

// remove durably removes a file, if it exists.
func remove(path string) error {
	if err := os.Remove(path); err != nil {
		return unlessMissing(err)
	}
	return atomicfile.SyncDir(filepath.Dir(path))
}

func copyFile(from, to string) error {
	source, err := os.OpenFile(from, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Sync(), target.Close())
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil
	}
	return err
}
