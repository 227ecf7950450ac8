package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// MissingTablespaces returns the locations that lack this version's directory.
func (d Dir) MissingTablespaces() (missing []string) {
	d.asOwner(func() error {
		missing = slices.DeleteFunc(d.tablespaces(), func(location string) bool {
			return len(versionDirectories(d.version(), []string{location})) > 0
		})
		return nil
	})
	return missing
}

// Exists reports whether the owner finds a file. The path may be relative to the data directory.
func (d Dir) Exists(path string) bool {
	if !filepath.IsAbs(path) {
		path = d.file(path)
	}
	return d.asOwner(func() error {
		_, err := os.Stat(path)
		return err
	}) == nil
}

// Displaced reports whether a postmaster works in another directory than the one that Path leads to
// now, as it does after a mount or an unmount.
func (d Dir) Displaced(postmaster int) bool {
	cwd := fmt.Sprintf("/proc/%d/cwd", postmaster)
	working, err := os.Stat(cwd)
	if err != nil {
		return false
	}
	if data, err := os.Stat(d.Path); err == nil && os.SameFile(working, data) || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	// One that is starting has yet to enter the directory.
	_, err = os.Lstat(cwd + "/postmaster.pid")
	again, _ := os.Stat(cwd)
	return (err == nil || working.Sys().(*syscall.Stat_t).Nlink == 0) && os.SameFile(working, again)
}
