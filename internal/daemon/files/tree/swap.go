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
	for _, c := range s.Changes {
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
			return d.in(path.Dir(c.Path()), func(dir int) error { return unix.Linkat(dir, path.Base(c.Path()), work, oldSide.file(i), 0) })
		})
		if err != nil {
			return Failure("write", c.Path(), err)
		}
	}
	for i, c := range s.Changes {
		if c.New.Kind == File {
			if err := d.inWork(s.Work[i], func(work int) error { return syncAt(work, newSide.file(i)) }); err != nil {
				return Failure("write", c.Path(), err)
			}
		}
	}
	return s.syncDirectories(d)
}

func create(work int, name string, e Entry, owners accounts, contents Source) error {
	if e.Kind == "" {
		return nil
	}
	owner, err := owners.idsOf(e)
	if err != nil || e.Kind == Directory {
		return err
	}
	chown := func() error { return unix.Fchownat(work, name, owner.user, owner.group, unix.AT_SYMLINK_NOFOLLOW) }
	if e.Kind == Link {
		return cmp.Or(unix.Symlinkat(e.Target, work, name), chown())
	}
	f, err := openAt(work, name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL)
	if err != nil {
		return err
	}
	return cmp.Or(Fill(f, e, contents), chown(), unix.Fchmodat(work, name, e.Mode, 0)) // chown clears setuid
}

func syncAt(dir int, name string) error {
	f, err := openAt(dir, name, 0)
	if err != nil {
		return err
	}
	return cmp.Or(f.Sync(), f.Close())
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

// Install puts the staged files in place, durably.
func (s *Swap) Install(d Disk) error { return s.turnTo(d, newSide) }

// Undo restores the old files after any part of Install.
func (s *Swap) Undo(d Disk) error { return s.turnTo(d, oldSide) }

func (s *Swap) turnTo(d Disk, to side) error {
	for _, c := range slices.Backward(s.Changes) {
		want := to.of(c).Kind
		err := d.in(path.Dir(c.Path()), func(dir int) error { return d.makeWay(dir, path.Base(c.Path()), want) })
		switch occupied := errors.Is(err, unix.ENOTEMPTY); {
		case err == nil, absent(err):
		case occupied && to == oldSide && want == "": // another program has used the new directory
		case occupied:
			return Failure("delete", c.Path(), errors.New("it contains excluded files; exclude the directory too, or remove them"))
		default:
			return Failure("delete", c.Path(), err)
		}
	}
	owners := newAccounts()
	for i, c := range s.Changes {
		e := to.of(c)
		if e.Kind == "" {
			continue
		}
		d.step()
		err := d.in(path.Dir(e.Path), func(dir int) error {
			if e.Kind == Directory {
				return makeDirectory(dir, e, owners)
			}
			return d.inWork(s.Work[i], func(work int) error { return unix.Renameat(work, to.file(i), dir, path.Base(e.Path)) })
		})
		if undoneBefore := to == oldSide && absent(err); err != nil && !undoneBefore {
			return Failure("replace", e.Path, err)
		}
	}
	return s.syncDirectories(d)
}

// makeWay deletes what is not wanted, or what a rename could not replace.
func (d Disk) makeWay(dir int, base string, want Kind) error {
	var st unix.Stat_t
	err := unix.Fstatat(dir, base, &st, unix.AT_SYMLINK_NOFOLLOW)
	isDirectory := st.Mode&unix.S_IFMT == unix.S_IFDIR
	if err != nil || want != "" && isDirectory == (want == Directory) {
		return err
	}
	if d.step(); isDirectory {
		return unix.Unlinkat(dir, base, unix.AT_REMOVEDIR)
	}
	return unix.Unlinkat(dir, base, 0)
}

func makeDirectory(parent int, e Entry, owners accounts) error {
	owner, err := owners.idsOf(e)
	if err != nil {
		return err
	}
	if err := unix.Mkdirat(parent, path.Base(e.Path), 0o700); err != nil && !errors.Is(err, unix.EEXIST) {
		return err
	}
	return withDirectory(parent, path.Base(e.Path), unix.O_NOFOLLOW, func(fd int) error {
		return cmp.Or(unix.Fchown(fd, owner.user, owner.group), unix.Fchmod(fd, e.Mode))
	})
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
