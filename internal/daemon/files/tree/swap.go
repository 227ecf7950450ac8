package tree

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
)

// workPrefix begins the names of the directories that hold staged files. Scans skip them.
const workPrefix = ".ha-files-"

// Swap replaces files. Stage puts each new file, and a hard link to each old one, in a work
// directory near its place, so Install and Undo only rename them. The caller stores the Swap before
// Stage: Undo and Clean then work after a crash at any point, also in themselves.
type Swap struct {
	Scope   cluster.FileScope
	Changes []Change
	Work    []string // the work directory of each change
}

// side is the old or the new state, and begins the names of its staged files.
type side string

const oldSide, newSide side = "old", "new"

func (s side) of(c Change) Entry {
	if s == oldSide {
		return c.Old
	}
	return c.New
}

func (s side) file(change int) string { return string(s) + strconv.Itoa(change) }

// NewSwap plans the way from one tree to another of the same scope. Concurrent swaps need different names.
func NewSwap(name string, from, to Tree) *Swap {
	s := &Swap{Scope: from.Scope, Changes: Compare(from, to)}
	for i, c := range s.Changes {
		if c.Old.Kind == c.New.Kind {
			s.Changes[i].New.Local = c.Old.Local // it keeps this host's ACLs
		}
		s.Changes[i].New.Local.Known = true
		dir := c.Path()
		for s.Scope.Covers(dir) && (from.Find(dir).Kind != Directory || to.Find(dir).Kind != Directory) {
			dir = path.Dir(dir)
		}
		s.Work = append(s.Work, path.Join(dir, workPrefix+name))
	}
	return s
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// inWork refuses a work directory that another account has put in the place of ours.
func (d Disk) inWork(work string, use func(fd int) error) error {
	return d.in(work, func(fd int) error {
		var st unix.Stat_t
		if err := unix.Fstat(fd, &st); err != nil || int(st.Uid) != os.Geteuid() || st.Mode&0o077 != 0 {
			return cmp.Or(err, fmt.Errorf("other users have access to %s; remove it", Quote(work)))
		}
		return use(fd)
	})
}

// Stage does everything that needs space, and changes no file.
func (s *Swap) Stage(d Disk, contents Source) error {
	for _, work := range distinct(s.Work) {
		d.step()
		if err := d.in(path.Dir(work), func(dir int) error { return unix.Mkdirat(dir, path.Base(work), 0o700) }); err != nil {
			return Failure("create", work, err)
		}
	}
	owners := newAccounts()
	for i, c := range s.Changes {
		d.step()
		err := d.inWork(s.Work[i], func(work int) error {
			if err := create(work, newSide.file(i), c.New, owners, contents); err != nil || c.Old.Kind == "" || c.Old.Kind == Directory {
				return err
			}
			return s.keepOld(d, work, i)
		})
		if err != nil {
			return Failure("write", c.Path(), err)
		}
	}
	for i, c := range s.Changes {
		if c.New.Kind == File {
			if err := d.inWork(s.Work[i], func(work int) error { return withFile(work, newSide.file(i), (*os.File).Sync) }); err != nil {
				return Failure("write", c.Path(), err)
			}
		}
	}
	return s.syncDirectories(d)
}

// keepOld links to the old file of a change, and passes its attributes on to the new one.
func (s *Swap) keepOld(d Disk, work, i int) error {
	c := s.Changes[i]
	err := d.in(path.Dir(c.Path()), func(dir int) error { return unix.Linkat(dir, path.Base(c.Path()), work, oldSide.file(i), 0) })
	if errors.Is(err, unix.EXDEV) {
		return errors.New("it is on a mount of its own; unmount or exclude it")
	}
	if err != nil || c.Old.Kind != File || c.New.Kind != File {
		return err
	}
	return withFile(work, oldSide.file(i), func(from *os.File) error {
		return withFile(work, newSide.file(i), func(to *os.File) error { return keepAttributes(int(from.Fd()), int(to.Fd())) })
	})
}

func create(work int, name string, e Entry, owners accounts, contents Source) error {
	if e.Kind == "" {
		return nil
	}
	owner, err := owners.idsOf(e)
	if err != nil || e.Kind == Directory {
		return err
	}
	if e.Kind == Link {
		return cmp.Or(unix.Symlinkat(e.Target, work, name), unix.Fchownat(work, name, owner.user, owner.group, unix.AT_SYMLINK_NOFOLLOW))
	}
	f, err := openAt(work, name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL)
	if err != nil {
		return err
	}
	if err := Fill(f, e, contents); err != nil {
		return err
	}
	return withFile(work, name, func(f *os.File) error { return owners.setAccess(int(f.Fd()), e) })
}

func (s *Swap) syncDirectories(d Disk) error {
	var dirs []string
	for i, c := range s.Changes {
		if dirs = append(dirs, s.Work[i], path.Dir(s.Work[i]), path.Dir(c.Path())); c.Old.Kind == Directory || c.New.Kind == Directory {
			dirs = append(dirs, c.Path())
		}
	}
	for _, dir := range distinct(dirs) {
		if err := d.in(dir, unix.Fsync); err != nil && !absent(err) {
			return Failure("sync", dir, err)
		}
	}
	return nil
}

// Clean removes the work directories.
func (s *Swap) Clean(d Disk) error {
	for _, work := range distinct(s.Work) {
		d.step()
		err := d.inWork(work, func(dir int) error {
			names, err := list(dir)
			for _, name := range names {
				err = cmp.Or(err, unix.Unlinkat(dir, name, 0))
			}
			return err
		})
		if err == nil {
			err = d.in(path.Dir(work), func(dir int) error { return unix.Unlinkat(dir, path.Base(work), unix.AT_REMOVEDIR) })
		}
		if err != nil && !absent(err) {
			return Failure("delete", work, err)
		}
	}
	return s.syncDirectories(d)
}
