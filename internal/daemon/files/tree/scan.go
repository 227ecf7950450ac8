package tree

import (
	"cmp"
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
	mu       sync.Mutex
	readings map[stamp]reading
}

// reading is what a scan has to open a file or directory for.
type reading struct {
	sum  Sum
	acls *rawACLs // nil for most files, which keeps the cache small
}

type rawACLs struct{ access, defaults []byte }

// stamp changes with a file's contents and ACLs. Unlike the modification time, no program can set it back.
type stamp struct {
	device, inode uint64
	size, changed int64
}

// stampResolution is how long a file can change again without getting a new stamp.
const stampResolution = time.Second

type scan struct {
	Tree
	known, readings map[stamp]reading
	settled         int64
	accounts        accounts
	size            tally
}

// Scan returns what is on the disk now. A path that does not exist has no entries.
func (s *Scanner) Scan(d Disk) (Tree, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x := scan{
		Tree: Tree{d.Scope, make([]Entry, 0, len(s.readings)*9/8)}, known: s.readings, readings: make(map[stamp]reading, len(s.readings)),
		settled: time.Now().Add(-stampResolution).UnixNano(), accounts: newAccounts(),
	}
	defer func() { s.readings = x.readings }()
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
	e = Entry{Mode: st.Mode & 0o7777, User: x.accounts.users.name(int(st.Uid)), Group: x.accounts.groups.name(int(st.Gid))}
	e.Local.Known = true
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
		e.Kind, e.Size, e.Local.HardLinked = File, st.Size, st.Nlink > 1
	default:
		return e, errors.New("it is a socket, pipe or device; add it to exclude")
	}
	if e.Kind == Link || x.size.bytes+e.Size > MaxBytes { // the tally refuses the latter
		return e, nil
	}
	r, err := x.read(dir, base, stamp{uint64(st.Dev), st.Ino, st.Size, st.Ctim.Nano()})
	e.Sum = r.sum
	if r.acls != nil {
		e.Local.ACL, e.Local.DefaultACL = x.accounts.decodeACL(r.acls.access), x.accounts.decodeACL(r.acls.defaults)
	}
	e.Mode = e.Local.ACL.unmask(e.Mode)
	return e, err
}

func (x *scan) read(dir int, base string, s stamp) (r reading, err error) {
	r, known := x.known[s]
	if !known {
		err = withFile(dir, base, func(f *os.File) error { return r.fill(f, s) })
	}
	if err == nil && s.changed < x.settled {
		x.readings[s] = r
	}
	return r, err
}

func (r *reading) fill(f *os.File, s stamp) error {
	var st unix.Stat_t
	fd := int(f.Fd())
	if err := unix.Fstat(fd, &st); err != nil || st.Ino != s.inode { // the owner and mode are another file's
		return ErrChanged
	}
	var defaults []byte
	var err error
	access, aclErr := readAttribute(fd, accessAttribute)
	if st.Mode&unix.S_IFMT == unix.S_IFDIR {
		defaults, err = readAttribute(fd, defaultAttribute)
	} else {
		r.sum, err = copyAndSum(io.Discard, f, s.size)
	}
	if len(access)+len(defaults) > 0 {
		r.acls = &rawACLs{access, defaults}
	}
	return cmp.Or(aclErr, err)
}
