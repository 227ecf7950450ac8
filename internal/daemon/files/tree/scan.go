package tree

import (
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
)

// databaseMarks are files in the data directories of PostgreSQL, MySQL and MariaDB.
var databaseMarks = []string{"PG_VERSION", "ibdata1", "aria_log_control"}

var errDatabase = errors.New("it is part of a database; remove it from the files block")

// Scanner reads trees. It reads the contents only of files that have changed since its last scan.
type Scanner struct {
	mu   sync.Mutex
	sums map[stamp]Sum
}

// stamp changes with a file's contents. Unlike the modification time, no program can set it back.
type stamp struct {
	device, inode uint64
	size, changed int64
}

// stampResolution is how long a file can change again without getting a new stamp.
const stampResolution = time.Second

type scan struct {
	Tree
	known, sums map[stamp]Sum
	settled     int64
	accounts    accounts
	size        tally
}

// Scan returns what is on the disk now. A path that does not exist has no entries.
func (s *Scanner) Scan(d Disk) (Tree, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x := scan{
		Tree: Tree{d.Scope, make([]Entry, 0, len(s.sums)*9/8)}, known: s.sums, sums: make(map[stamp]Sum, len(s.sums)),
		settled: time.Now().Add(-stampResolution).UnixNano(), accounts: newAccounts(),
	}
	defer func() { s.sums = x.sums }()
	for _, root := range d.Scope.Paths {
		err := Failure("copy", root, d.checkRoot(root))
		if err == nil {
			err = d.in(path.Dir(root), func(dir int) error { return x.visit(dir, root) })
		}
		if err != nil && !absent(err) {
			return Tree{}, err
		}
	}
	slices.SortFunc(x.Entries, byPath)
	return x.Tree, nil
}

// checkRoot applies the rules for paths to the place where one really is.
func (d Disk) checkRoot(root string) error {
	if err := cluster.CheckFilesPath(root); err != nil {
		return err
	}
	if _, err := os.Readlink(d.Root + root); err == nil {
		return errors.New("it is a link, and links are not followed; put its target or its directory in paths")
	}
	parent, err := filepath.EvalSymlinks(d.Root + path.Dir(root))
	if err != nil {
		return err
	}
	for dir := parent; dir != path.Dir(dir); dir = path.Dir(dir) {
		for _, mark := range databaseMarks {
			if _, err := os.Lstat(path.Join(dir, mark)); err == nil {
				return errDatabase
			}
		}
	}
	return cluster.CheckFilesPath(path.Join("/", strings.TrimPrefix(parent, d.Root), path.Base(root)))
}

func (x *scan) visit(dir int, name string) error {
	base := path.Base(name)
	if strings.HasPrefix(base, workPrefix) || slices.Contains(x.Scope.Exclude, name) {
		return nil
	}
	e, err := x.describe(dir, base)
	if err != nil {
		return Failure("copy", name, err)
	}
	e.Path = name
	x.Entries = append(x.Entries, e)
	if err := x.size.add(e); err != nil || e.Kind != Directory {
		return err
	}
	return withDirectory(dir, base, unix.O_NOFOLLOW, func(dir int) error {
		children, err := list(dir)
		slices.Sort(children)
		for _, child := range children {
			if err := x.visit(dir, name+"/"+child); err != nil && !absent(err) { // it was deleted meanwhile
				return err
			}
		}
		return Failure("list", name, err)
	})
}

func (x *scan) describe(dir int, base string) (e Entry, err error) {
	var st unix.Stat_t
	if err := unix.Fstatat(dir, base, &st, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return e, err
	}
	owner := x.accounts.namesOf(ownerIDs{int(st.Uid), int(st.Gid)})
	e = Entry{Mode: st.Mode & 0o7777, User: owner.user, Group: owner.group}
	switch kind := st.Mode & unix.S_IFMT; {
	case slices.Contains(databaseMarks, base):
		return e, errDatabase
	case kind == unix.S_IFDIR:
		e.Kind = Directory
	case kind == unix.S_IFLNK:
		target := make([]byte, unix.PathMax)
		n, err := unix.Readlinkat(dir, base, target)
		if err != nil {
			return e, err
		}
		e.Kind, e.Target = Link, string(target[:n])
	case kind == unix.S_IFREG:
		if e.Kind, e.Size = File, st.Size; x.size.bytes+e.Size <= MaxBytes { // otherwise the tally refuses it
			e.Sum, err = x.sum(dir, base, stamp{uint64(st.Dev), st.Ino, st.Size, st.Ctim.Nano()})
		}
	default:
		return e, errors.New("it is a socket, pipe or device; add it to exclude")
	}
	return e, err
}

func (x *scan) sum(dir int, base string, s stamp) (Sum, error) {
	sum, known := x.known[s]
	if !known {
		f, err := openAt(dir, base, unix.O_NONBLOCK)
		if err != nil {
			return "", err
		}
		defer f.Close()
		var st unix.Stat_t
		if err := unix.Fstat(int(f.Fd()), &st); err != nil || st.Ino != s.inode { // the owner and mode are another file's
			return "", ErrChanged
		}
		if sum, err = copyAndSum(io.Discard, f, s.size); err != nil {
			return "", err
		}
	}
	if s.changed < x.settled {
		x.sums[s] = sum
	}
	return sum, nil
}
