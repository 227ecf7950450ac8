package tree

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
)

// ErrChanged reports contents that do not match their entry.
var ErrChanged = errors.New("its contents have changed meanwhile; try again")

// Disk gives access to the files in a scope.
type Disk struct {
	Root  string // precedes every path; "" for the host's own files
	Scope cluster.FileScope
	Step  func() // if set, it is called wherever a crash would leave another state behind
}

func (d Disk) step() {
	if d.Step != nil {
		d.Step()
	}
}

// Failure words an error about a file, without the raw name that package os puts in it.
func Failure(verb, name string, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		err = e.Err
	}
	return fmt.Errorf("cannot %s %s: %w", verb, Quote(name), err)
}

func absent(err error) bool { return errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ENOTDIR) }

func openAt(dir int, name string, flags int) (*os.File, error) {
	fd, err := unix.Openat(dir, name, flags|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}

// in calls use with an open directory. Links are followed only above the scope's paths: an account
// that may write below them must not be able to redirect root's access.
func (d Disk) in(dir string, use func(fd int) error) error {
	if !(cluster.FileScope{Paths: d.Scope.Paths}).Covers(dir) && !strings.HasPrefix(path.Base(dir), workPrefix) || dir == "/" {
		return d.resolve(unix.AT_FDCWD, dir, 0, use)
	}
	return d.in(path.Dir(dir), func(parent int) error { return withDirectory(parent, path.Base(dir), unix.O_NOFOLLOW, use) })
}

const maxLinks = 8

// resolve opens a directory, and follows only the links that no other user could have made.
func (d Disk) resolve(from int, name string, links int, use func(fd int) error) error {
	first, rest, _ := strings.Cut(name, "/")
	next := func(fd int) error { return d.resolve(fd, strings.TrimLeft(rest, "/"), links, use) }
	if name == "" {
		return use(from)
	} else if first == "" {
		return withDirectory(unix.AT_FDCWD, d.Root+"/", 0, next)
	}
	var target [unix.PathMax]byte
	n, err := unix.Readlinkat(from, first, target[:])
	if err != nil {
		return withDirectory(from, first, unix.O_NOFOLLOW, next)
	}
	var st unix.Stat_t
	switch err := unix.Fstat(from, &st); {
	case err != nil:
		return err
	case links == maxLinks:
		return unix.ELOOP
	case st.Uid != 0 && int(st.Uid) != os.Geteuid(), st.Mode&0o022 != 0:
		return fmt.Errorf("a path leads through the link %s, which other users can replace; put the real directory in paths", Quote(first))
	}
	return d.resolve(from, string(target[:n])+"/"+rest, links+1, use)
}

func withDirectory(parent int, name string, flags int, use func(fd int) error) error {
	fd, err := unix.Openat(parent, name, flags|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return use(fd)
}

func withFile(dir int, name string, use func(*os.File) error) error {
	f, err := openAt(dir, name, unix.O_NONBLOCK) // it may have become a FIFO
	if err != nil {
		return err
	}
	defer f.Close()
	return use(f)
}

func list(dir int) ([]string, error) {
	f, err := openAt(dir, ".", unix.O_DIRECTORY)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Readdirnames(0)
}

// Read copies a file that still matches its entry.
func (d Disk) Read(w io.Writer, e Entry) error {
	return d.in(path.Dir(e.Path), func(dir int) error {
		return withFile(dir, path.Base(e.Path), func(f *os.File) error { return Copy(w, f, e) })
	})
}

// Source writes the contents of an entry.
type Source func(io.Writer, Entry) error

// Fill writes and closes a new file. It starts the writeback, which makes it cheap to sync many
// files afterwards.
func Fill(f *os.File, e Entry, from Source) error {
	err := from(&paced{file: f}, e)
	_ = unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE) // only a hint
	return cmp.Or(err, f.Close())
}

// paced bounds a file's unwritten data, behind which the cluster's own writes would have to wait.
type paced struct {
	file  *os.File
	dirty int
}

func (p *paced) Write(data []byte) (int, error) {
	n, err := p.file.Write(data)
	if p.dirty += n; err == nil && p.dirty >= 4<<20 {
		p.dirty, err = 0, p.file.Sync()
	}
	return n, err
}
