package dircopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const chunkSize = 1 << 20

// Compare fails unless what Write has written equals Source. It calls progress with the number of bytes
// of each part that it has read.
func (c Copy) Compare(ctx context.Context, progress func(int64)) error {
	cmp := comparison{progress: progress, ours: make([]byte, chunkSize), theirs: make([]byte, chunkSize)}
	return cmp.entry(ctx, c.Source, c.staging())
}

type comparison struct {
	progress     func(int64)
	ours, theirs []byte
}

// attributes are what a copy must keep of a file, besides its content.
type attributes struct {
	mode, uid, gid uint32
	size           int64
	modified       int64 // in seconds, because file systems differ in precision
	device         uint64
	link           string
	extended       string
}

func (c comparison) entry(ctx context.Context, original, copy string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	want, err := attributesOf(original)
	if err != nil {
		return fmt.Errorf("%q: %w", original, err)
	}
	got, err := attributesOf(copy)
	if err != nil {
		return fmt.Errorf("%q: %w", copy, err)
	}
	if got != want {
		return differs(original, "attributes")
	}
	switch want.mode & unix.S_IFMT {
	case unix.S_IFDIR:
		return c.directory(ctx, original, copy)
	case unix.S_IFREG:
		return c.content(ctx, original, copy)
	}
	return nil
}

func differs(path, what string) error {
	return fmt.Errorf("the copy of %q has other %s; did something write to it meanwhile?", path, what)
}

func (c comparison) directory(ctx context.Context, original, copy string) error {
	want, err := os.ReadDir(original)
	if err != nil {
		return err
	}
	got, err := os.ReadDir(copy)
	if err != nil {
		return err
	}
	if !slices.EqualFunc(want, got, func(a, b os.DirEntry) bool { return a.Name() == b.Name() }) {
		return differs(original, "files")
	}
	for _, entry := range want {
		if err := c.entry(ctx, filepath.Join(original, entry.Name()), filepath.Join(copy, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}

func (c comparison) content(ctx context.Context, original, copy string) error {
	want, err := openQuietly(original)
	if err != nil {
		return err
	}
	defer want.Close()
	got, err := openQuietly(copy)
	if err != nil {
		return err
	}
	defer got.Close()
	// The page cache would hide what the disk has stored.
	if err := unix.Fadvise(int(got.Fd()), 0, 0, unix.FADV_DONTNEED); err != nil {
		return fmt.Errorf("drop the cache of %q: %w", copy, err)
	}
	for ctx.Err() == nil {
		ours, err := readChunk(want, c.ours)
		if err != nil {
			return err
		}
		theirs, err := readChunk(got, c.theirs)
		if err != nil {
			return err
		}
		if !bytes.Equal(ours, theirs) {
			return differs(original, "content")
		}
		c.progress(int64(len(ours)))
		if len(ours) < chunkSize {
			return nil
		}
	}
	return ctx.Err()
}

// openQuietly leaves the time of the last access as it is.
func openQuietly(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDONLY|unix.O_NOATIME|unix.O_NOFOLLOW, 0)
}

func readChunk(file *os.File, buffer []byte) ([]byte, error) {
	n, err := io.ReadFull(file, buffer)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return buffer[:n], err
}

func attributesOf(path string) (a attributes, err error) {
	var stat unix.Stat_t
	if err := unix.Lstat(path, &stat); err != nil {
		return a, err
	}
	a = attributes{mode: stat.Mode, uid: stat.Uid, gid: stat.Gid, modified: stat.Mtim.Sec, device: stat.Rdev}
	switch stat.Mode & unix.S_IFMT {
	case unix.S_IFREG:
		a.size = stat.Size
	case unix.S_IFLNK:
		if a.link, err = os.Readlink(path); err != nil {
			return a, err
		}
	}
	a.extended, err = extendedAttributes(path)
	return a, err
}

// extendedAttributes returns all of them as one text. They include the ACLs.
func extendedAttributes(path string) (string, error) {
	list, err := readSized(func(buffer []byte) (int, error) { return unix.Llistxattr(path, buffer) })
	if errors.Is(err, unix.ENOTSUP) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	names := strings.FieldsFunc(list, func(r rune) bool { return r == 0 })
	slices.Sort(names)
	var all strings.Builder
	for _, name := range names {
		value, err := readSized(func(buffer []byte) (int, error) { return unix.Lgetxattr(path, name, buffer) })
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&all, "%q=%q ", name, value)
	}
	return all.String(), nil
}

// readSized calls a function of the kernel that returns the size of its result if it gets no buffer.
func readSized(read func([]byte) (int, error)) (string, error) {
	size, err := read(nil)
	if err != nil || size == 0 {
		return "", err
	}
	buffer := make([]byte, size)
	if size, err = read(buffer); err != nil {
		return "", err
	}
	return string(buffer[:size]), nil
}
