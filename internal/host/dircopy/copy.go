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

	"linuxha/internal/host/atomicfile"
	"linuxha/internal/host/spawn"
)

const (
	// FormerSuffix ends the name of a directory that a copy or a mount has replaced.
	FormerSuffix = ".before-ha"
	// stagingSuffix ends the name of a copy that is not yet complete. Only such directories are ever deleted.
	stagingSuffix = ".ha-incomplete"
)

// Copy is the copy of Source that is to become Target.
type Copy struct {
	Source, Target string
}

func (c Copy) staging() string { return c.Target + stagingSuffix }

// Discard deletes what an unfinished copy has written.
func (c Copy) Discard() error {
	if err := os.RemoveAll(c.staging()); !errors.Is(err, unix.EPERM) {
		return err
	}
	if err := clearFlags(c.staging()); err != nil {
		return err
	}
	return os.RemoveAll(c.staging())
}

// Write copies the files to a directory beside Target, and syncs them.
func (c Copy) Write(ctx context.Context) error {
	if err := c.Discard(); err != nil {
		return err
	}
	// Only root may enter new parents, because those of Source may be what protects the data.
	if err := os.MkdirAll(filepath.Dir(c.Target), 0o700); err != nil {
		return err
	}
	// Without the second option, cp ignores extended attributes that it cannot set.
	args := []string{"cp", "--archive", "--preserve=xattr", "--no-target-directory", "--", c.Source, c.staging()}
	output := &spawn.Head{Limit: 1024}
	if err := spawn.Run(ctx, spawn.Job{Args: args, Dir: "/", Stderr: output, Tethered: true}); err != nil {
		firstLine, _, _ := strings.Cut(output.String(), "\n")
		return fmt.Errorf("copy %s: %w: %s", c.Source, err, firstLine)
	}
	return c.sync()
}

func (c Copy) sync() error {
	directory, err := os.Open(c.staging())
	if err != nil {
		return err
	}
	defer directory.Close()
	if err := unix.Syncfs(int(directory.Fd())); err != nil {
		return fmt.Errorf("sync %s: %w", c.staging(), err)
	}
	return nil
}

// Finish gives the copy its name. A directory that is in the way is set aside, unless it is empty.
func (c Copy) Finish() error {
	if err := os.Remove(c.Target); err != nil && !errors.Is(err, fs.ErrNotExist) {
		if err := os.Rename(c.Target, FormerName(c.Target)); err != nil {
			return err
		}
	}
	if err := os.Rename(c.staging(), c.Target); err != nil {
		return err
	}
	original, err := lstatx(c.Source)
	if err != nil {
		return err
	}
	return errors.Join(copyFlags(c.Target, original), atomicfile.SyncDir(c.Target), atomicfile.SyncDir(filepath.Dir(c.Target)))
}

// FormerName returns an unused name under which a directory can be set aside.
func FormerName(directory string) string { return UnusedName(directory + FormerSuffix) }

// UnusedName returns a path as it is, or with a number if a file has that name.
func UnusedName(path string) string {
	name := path
	for n := 2; ; n++ {
		if _, err := os.Lstat(name); err != nil {
			return name
		}
		name = fmt.Sprintf("%s.%d", path, n)
	}
}
