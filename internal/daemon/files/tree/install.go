package tree

import (
	"errors"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
)

// Install puts the staged files in place, durably.
func (s *Swap) Install(d Disk) error { return turn{s, d, newSide, nil, newAccounts()}.run() }

// Undo restores the old files after any part of Install. It leaves the paths of except as they are.
func (s *Swap) Undo(d Disk, except []Entry) error {
	t := turn{s, d, oldSide, map[string]bool{}, newAccounts()}
	for _, e := range except {
		t.skipped[e.Path] = true
	}
	err := t.run()
	if errors.Is(err, unix.ENOSPC) && t.clear("/") == nil { // the new files have the space that a directory needs
		return t.run()
	}
	return err
}

// Edits returns the files and links that Undo would destroy, and that are on neither side of the swap.
// That includes any that it cannot read.
func (s *Swap) Edits(d Disk) (edits []Entry) {
	x := scan{readings: map[stamp]reading{}, accounts: newAccounts()}
	for _, c := range s.Changes {
		var e Entry
		err := d.in(path.Dir(c.Path()), func(dir int) (err error) {
			e, err = x.describe(dir, path.Base(c.Path()))
			return err
		})
		e.Path = c.Path()
		matches := func(o Entry) bool { return e.Kind == o.Kind && e.Sum == o.Sum && e.Target == o.Target }
		if !absent(err) && (e.Kind == File || e.Kind == Link) && !matches(c.Old) && !matches(c.New) {
			edits = append(edits, e)
		}
	}
	return edits
}

// turn brings the disk to one side of a swap.
type turn struct {
	*Swap
	disk    Disk
	to      side
	skipped map[string]bool
	owners  accounts
}

// The phases of a turn, which deletions follow. In this order, a link such as "current" leads to a
// complete release at all times.
const (
	putFiles = iota
	addLinks
	switchLinks
	phases
)

func (t turn) phase(c Change) int {
	switch {
	case t.to.of(c).Kind != Link:
		return putFiles
	case c.Old.Kind == "" || c.New.Kind == "":
		return addLinks
	}
	return switchLinks
}

func (t turn) run() error {
	for phase := range phases {
		for i, c := range t.Changes {
			if t.to.of(c).Kind == "" || t.phase(c) != phase || t.skipped[c.Path()] {
				continue
			}
			if err := t.put(i); err != nil {
				return err
			}
		}
	}
	if err := t.clear("/"); err != nil {
		return err
	}
	return t.syncDirectories(t.disk)
}

func (t turn) put(i int) error {
	c := t.Changes[i]
	e := t.to.of(c)
	if replacesDirectory := e.Kind != Directory && (c.Old.Kind == Directory || c.New.Kind == Directory); replacesDirectory {
		if err := t.clear(e.Path); err != nil {
			return err
		}
	}
	if err := t.vacate(c); err != nil {
		return err
	}
	t.disk.step()
	err := t.disk.in(path.Dir(e.Path), func(dir int) error {
		if e.Kind == Directory {
			return makeDirectory(dir, e, t.owners)
		}
		return t.disk.inWork(t.Work[i], func(work int) error { return unix.Renameat(work, t.to.file(i), dir, path.Base(e.Path)) })
	})
	if undoneBefore := t.to == oldSide && absent(err); undoneBefore {
		return nil
	}
	return Failure("replace", e.Path, err)
}

// clear deletes the unwanted entries below a directory.
func (t turn) clear(dir string) error {
	for _, c := range slices.Backward(t.Changes) {
		if t.to.of(c).Kind != "" || t.skipped[c.Path()] || !cluster.PathWithin(c.Path(), dir) {
			continue
		}
		if err := t.vacate(c); err != nil {
			return err
		}
	}
	return nil
}

func (t turn) vacate(c Change) error {
	want := t.to.of(c).Kind
	err := t.disk.in(path.Dir(c.Path()), func(dir int) error { return t.disk.makeWay(dir, path.Base(c.Path()), want) })
	switch occupied := errors.Is(err, unix.ENOTEMPTY); {
	case absent(err):
		return nil
	case occupied && t.to == oldSide && want == "": // another program has used the new directory
		return nil
	case occupied:
		err = errors.New("it contains excluded files; exclude the directory too, or remove them")
	}
	return Failure("delete", c.Path(), err)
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
	if err := unix.Mkdirat(parent, path.Base(e.Path), 0o700); err != nil && !errors.Is(err, unix.EEXIST) {
		return err
	}
	return withDirectory(parent, path.Base(e.Path), unix.O_NOFOLLOW, func(fd int) error { return owners.setAccess(fd, e) })
}
