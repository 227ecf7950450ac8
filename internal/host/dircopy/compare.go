package dircopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

const chunkSize = 1 << 20

// Compare fails unless what Write has written equals Source. It calls progress with the number of bytes
// of each part that it has read.
func (c Copy) Compare(ctx context.Context, progress func(int64)) error {
	cmp := comparison{top: c.staging(), progress: progress, ours: make([]byte, chunkSize), theirs: make([]byte, chunkSize)}
	return cmp.entry(ctx, c.Source, c.staging())
}

type comparison struct {
	top          string // of the copy
	progress     func(int64)
	ours, theirs []byte
}

// attributes are what a copy must keep of a file, besides its content. Their keys name them in messages.
type attributes map[string]string

const flagsAttribute = "the flags of chattr"

// difference returns the first attribute that differs, or "".
func (a attributes) difference(b attributes) string {
	if maps.Equal(a, b) {
		return ""
	}
	names := slices.Concat(slices.Collect(maps.Keys(a)), slices.Collect(maps.Keys(b)))
	return slices.Min(slices.DeleteFunc(names, func(name string) bool { return a[name] == b[name] }))
}

func (c comparison) entry(ctx context.Context, original, copy string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	want, mode, err := attributesOf(original)
	if err != nil {
		return err
	}
	got, _, err := attributesOf(copy)
	if err != nil {
		return err
	}
	if copy == c.top { // Finish sets its flags.
		got[flagsAttribute] = want[flagsAttribute]
	}
	if name := want.difference(got); name != "" {
		return differs(original, "attributes ("+name+")")
	}
	switch mode & unix.S_IFMT {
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

func attributesOf(path string) (a attributes, mode uint32, err error) {
	stat, err := lstatx(path)
	if err != nil {
		return nil, 0, err
	}
	mode = uint32(stat.Mode)
	a = attributes{
		"the type and permissions": fmt.Sprint(mode),
		"the owner":                fmt.Sprint(stat.Uid, stat.Gid),
		"the time of modification": fmt.Sprint(stat.Mtime.Sec), // File systems differ in precision.
		"the device number":        fmt.Sprint(stat.Rdev_major, stat.Rdev_minor),
	}
	if hasFlags(mode) {
		a[flagsAttribute] = fmt.Sprint(stat.Attributes & keptFlags)
	}
	switch mode & unix.S_IFMT {
	case unix.S_IFREG:
		a["the size"] = fmt.Sprint(stat.Size)
	case unix.S_IFLNK:
		if a["the target"], err = os.Readlink(path); err != nil {
			return nil, 0, err
		}
	}
	if err := a.addExtended(path); err != nil {
		return nil, 0, fmt.Errorf("%q: %w", path, err)
	}
	return a, mode, nil
}

// uncopiedPrefixes begin the extended attributes that cp skips, by the default /etc/xattr.conf. They belong to
// one file system or are derived by the kernel. XFS, for example, shows each ACL under a second name.
var uncopiedPrefixes = []string{"trusted.SGI_", "xfsroot.", "security.evm", "afs.", "user.Beagle."}

// addExtended adds the extended attributes, which include the ACLs.
func (a attributes) addExtended(path string) error {
	list, err := readSized(func(buffer []byte) (int, error) { return unix.Llistxattr(path, buffer) })
	if errors.Is(err, unix.ENOTSUP) {
		return nil
	}
	if err != nil {
		return err
	}
	for name := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == 0 }) {
		if slices.ContainsFunc(uncopiedPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			continue
		}
		value, err := readSized(func(buffer []byte) (int, error) { return unix.Lgetxattr(path, name, buffer) })
		if err != nil {
			return err
		}
		// The quotes tell an empty value from a missing one.
		a["the extended attribute "+strconv.Quote(name)] = strconv.Quote(value)
	}
	return nil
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
