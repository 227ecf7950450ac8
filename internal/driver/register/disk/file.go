package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
)

// file is the access to one disk. Tests replace it to delay and to drop requests.
type file interface {
	Open() error
	// Current tells whether the disk is open, and its path still names it.
	Current() bool
	io.ReaderAt
	io.WriterAt
	// Close may be followed by another Open.
	io.Closer
	// Release ends the access.
	Release()
}

// openDirect opens a disk past the page cache, which would hide the other node's writes.
// Like all errors about one disk, its errors read as a sentence after the disk's name.
func openDirect(path string, flags int) (*os.File, error) {
	// Opening other devices has effects: it arms a watchdog, for example.
	info, err := os.Stat(path)
	if err == nil && !info.Mode().IsRegular() && info.Mode().Type() != fs.ModeDevice {
		return nil, errors.New("is not a block device")
	}
	var f *os.File
	if err == nil {
		f, err = os.OpenFile(path, os.O_RDWR|syscall.O_DIRECT|syscall.O_DSYNC|flags, 0)
	}
	switch {
	case err == nil:
		return f, nil
	case errors.Is(err, fs.ErrNotExist):
		return nil, errors.New("does not exist on this node; check the name and the connection to the storage")
	case errors.Is(err, syscall.EBUSY):
		return nil, errors.New("is in use: it is mounted, or part of a multipath device, a RAID or a volume group; see 'lsblk'")
	case errors.Is(err, syscall.EINVAL):
		return nil, errors.New("does not support direct I/O; use a block device")
	}
	return nil, ioError("opened", err)
}

func ioError(verb string, err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		err = p.Err
	}
	switch {
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return fmt.Errorf("cannot be %s (%w); it must be writable, and this needs root", verb, err)
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ENOSPC):
		// A disk that is disconnected often has the size 0.
		err = errors.New("the device returns no data")
	}
	return fmt.Errorf("cannot be %s (%w); check the connection to the storage", verb, err)
}

// readImage reads the tie-breaker's area of a disk into the buffer, and parses it.
func readImage(f io.ReaderAt, area []byte) (im image, err error) {
	// A read that overlaps the other node's write can be torn on virtual disks.
	for range 3 {
		n, readErr := f.ReadAt(area, 0)
		switch {
		case n > 0 && n < len(area) && (readErr == io.EOF || errors.Is(readErr, syscall.EINVAL)):
			return image{}, errTooSmall
		case readErr != nil:
			return image{}, ioError("read", readErr)
		}
		if im, err = parse(area); !errors.Is(err, errDamaged) {
			break
		}
	}
	return im, err
}

// minSize is the smallest disk that Init accepts. It leaves room for later formats.
const minSize = 1 << 20

var errTooSmall = errors.New("is too small; a tie-breaker needs 1 MiB")
