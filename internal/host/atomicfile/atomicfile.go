// Package atomicfile replaces files so that a reader sees either the old or the new content, and
// makes changes to directories durable.
package atomicfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
)

// TemporarySuffix ends the name of a file that an interrupted Write, Copy or WriteUnsynced has left.
const TemporarySuffix = ".new"

// private is the mode of a synced file until it is complete.
const private = 0o600

// Write replaces a file durably. It gets exactly this mode. Each path must have one writer at a time.
func Write(path string, data []byte, mode os.FileMode) error {
	return Copy(path, bytes.NewReader(data), mode)
}

// Copy is Write for content that is read.
func Copy(path string, content io.Reader, mode os.FileMode) error {
	f, err := createTemporary(path, private)
	if err != nil {
		return failure(path, err)
	}
	if err := install(f, path, fillAndSync(f, content, mode)); err != nil {
		return err
	}
	return failure(path, SyncDir(filepath.Dir(path)))
}

// WriteUnsynced is Write for a file that need not survive a power cut. The umask applies to its mode.
func WriteUnsynced(path string, data []byte, mode os.FileMode) error {
	f, err := createTemporary(path, mode)
	if err != nil {
		return failure(path, err)
	}
	_, err = f.Write(data)
	return install(f, path, err)
}

// WriteShared is Write for a path that a user has named, which others may write at the same time. Its
// directory may be unreadable and is not synced, so a power cut can bring back the old content.
func WriteShared(path string, data []byte, mode os.FileMode) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".ha-")
	if err != nil {
		return failure(path, errors.Unwrap(err)) // without the random name
	}
	return install(f, path, fillAndSync(f, bytes.NewReader(data), mode))
}

// createTemporary always uses the same name for a path, so that crashes leave at most one such file.
// It follows no link that has this name.
func createTemporary(path string, mode os.FileMode) (*os.File, error) {
	dir, base := filepath.Split(path)
	name := dir + "." + base + TemporarySuffix
	_ = syscall.Unlink(name) // if it remains, the open fails
	return os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
}

func fillAndSync(f *os.File, content io.Reader, mode os.FileMode) error {
	if _, err := io.Copy(f, content); err != nil {
		return err
	}
	if mode != private { // some file systems refuse any chmod
		if err := f.Chmod(mode); err != nil {
			return err
		}
	}
	return f.Sync()
}

// install closes a temporary file, and renames it to path. After an error it removes it instead.
func install(f *os.File, path string, writeErr error) error {
	err := errors.Join(writeErr, f.Close())
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		os.Remove(f.Name())
	}
	return failure(path, err)
}

func failure(path string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("write %s: %w", path, err)
}

// SyncDir makes the entries of a directory durable. It refuses anything else: a FIFO would block it.
func SyncDir(path string) error { return openAndSync(path, syscall.O_DIRECTORY) }

// Sync makes a file or a directory durable.
func Sync(path string) error { return openAndSync(path, 0) }

func openAndSync(path string, flags int) error {
	f, err := os.OpenFile(path, os.O_RDONLY|flags, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
