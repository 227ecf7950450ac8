package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// Mounter does a series of steps until one fails, and keeps that error.
type Mounter struct{ Err error }

// Do records the error of a step, unless an earlier one has failed.
func (m *Mounter) Do(what string, err error) {
	if m.Err == nil && err != nil {
		m.Err = fmt.Errorf("%s: %w", what, err)
	}
}

// Mount is mount(2).
func (m *Mounter) Mount(source, target, kind string, flags uintptr, data string) {
	if m.Err == nil {
		m.Do("mount "+kind+" on "+target, unix.Mount(source, target, kind, flags, data))
	}
}

// Bind makes a file or directory appear at another path.
func (m *Mounter) Bind(source, target string) {
	if m.Err == nil {
		m.Do("bind "+source+" to "+target, unix.Mount(source, target, "", unix.MS_BIND, ""))
	}
}

// MakeDirs creates directories with their parents.
func (m *Mounter) MakeDirs(paths ...string) {
	for _, path := range paths {
		if m.Err == nil {
			m.Do("make directory", os.MkdirAll(path, 0o755))
		}
	}
}

// Write creates or overwrites a file.
func (m *Mounter) Write(path, text string, mode fs.FileMode) {
	if m.Err == nil {
		m.Do("write a file", os.WriteFile(path, []byte(text), mode))
	}
}

// ReadOnly makes one mount read-only, keeping its other options: in a user
// namespace they are locked.
func (m *Mounter) ReadOnly(path string) {
	if m.Err != nil {
		return
	}
	var now unix.Statfs_t
	if err := unix.Statfs(path, &now); err != nil {
		m.Do("examine "+path, err)
		return
	}
	flags := uintptr(unix.MS_REMOUNT | unix.MS_BIND | unix.MS_RDONLY)
	for _, pair := range []struct{ st, ms uintptr }{
		{unix.ST_NOSUID, unix.MS_NOSUID}, {unix.ST_NODEV, unix.MS_NODEV}, {unix.ST_NOEXEC, unix.MS_NOEXEC},
		{unix.ST_NOATIME, unix.MS_NOATIME}, {unix.ST_NODIRATIME, unix.MS_NODIRATIME}, {unix.ST_RELATIME, unix.MS_RELATIME},
	} {
		if uintptr(now.Flags)&pair.st != 0 {
			flags |= pair.ms
		}
	}
	m.Do("make "+path+" read-only", unix.Mount("", path, "", flags, ""))
}

// Link replaces a file by a symbolic link.
func (m *Mounter) Link(path, target string) {
	if m.Err != nil { // The path may be the machine's own, if an earlier mount has failed.
		return
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.Do("replace "+path, err)
	}
	if m.Err == nil {
		m.Do("link "+path, os.Symlink(target, path))
	}
}

// RemoveMatching removes all that a pattern matches, except the files with some names.
func (m *Mounter) RemoveMatching(pattern string, except ...string) {
	found, err := filepath.Glob(pattern)
	m.Do("look for "+pattern, err)
	for _, path := range found {
		if m.Err == nil && !slices.Contains(except, filepath.Base(path)) {
			m.Do("remove "+path, os.RemoveAll(path))
		}
	}
}
