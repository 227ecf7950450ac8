package files

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"linuxha/internal/daemon/files/tree"
	"linuxha/internal/host/atomicfile"
)

const editsDir = "edits"

// saveEdits copies files and links that are about to be overwritten, under their own names. It
// returns their new directory, or "" if there are none.
func (s store) saveEdits(edits []tree.Entry, from tree.Source) (dir string, err error) {
	if len(edits) == 0 {
		return "", nil
	}
	if err := cmp.Or(s.checkRoom(edits), os.MkdirAll(s.path(editsDir), 0o700)); err != nil {
		return "", err
	}
	dir, err = os.MkdirTemp(s.path(editsDir), time.Now().UTC().Format("20060102-150405.000-"))
	if err != nil {
		return "", err
	}
	for _, e := range edits {
		if err := saveEntry(filepath.Join(dir, e.Path), e, from); err != nil {
			return "", cmp.Or(tree.Failure("save", e.Path, err), os.RemoveAll(dir))
		}
	}
	return dir, cmp.Or(syncAll(dir), atomicfile.Sync(s.path(editsDir)), atomicfile.Sync(s.dir))
}

func saveEntry(name string, e tree.Entry, from tree.Source) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	if e.Kind == tree.Link {
		return os.Symlink(e.Target, name)
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return tree.Fill(f, e, from)
}

func syncAll(dir string) error {
	return filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.Type() == fs.ModeSymlink {
			return err
		}
		return atomicfile.Sync(name)
	})
}

// overwritten returns what the swap destroys, apart from pushed files that a newer push supersedes.
func (s *session) overwritten() (entries []tree.Entry) {
	for _, c := range s.swap.Changes {
		wasPushed := c.Old.Same(s.base.Installed.Find(c.Path())) && c.Old.Same(s.agreed.Find(c.Path()))
		if losesContents(c) && (!wasPushed || s.goesBack) {
			entries = append(entries, c.Old)
		}
	}
	return entries
}

func losesContents(c tree.Change) bool {
	return c.Old.Sum != "" && c.Old.Sum != c.New.Sum || c.Old.Target != "" && c.Old.Target != c.New.Target
}

// saveSuperseded keeps what a lone node is about to drop from the agreed version, since the change may
// be a mistake. It saves each path once, so that a file that keeps changing cannot fill the disk.
func (s *session) saveSuperseded(next tree.Tree) {
	shared := s.base.Unseen.knownTo("", s.agreed)
	var entries []tree.Entry
	for _, c := range tree.Compare(s.agreed, next) {
		if losesContents(c) && c.Old.Same(shared.Find(c.Path())) {
			entries = append(entries, c.Old)
		}
	}
	switch dir, err := s.set.saveEdits(entries, s.set.read); {
	case err != nil:
		s.Log.Error("cannot save the former contents of changed files", "error", err)
	case dir != "":
		s.Log.Info("the former contents of changed files are saved", "directory", dir)
	}
}

// savedNote tells where the overwritten files are, or returns "".
func (s *session) savedNote() string {
	if s.saved == "" {
		return ""
	}
	return "the replaced files are saved in " + s.saved
}

// dropNeedlessCopies removes what an undone push has saved, or each retry would add to it.
func (s *session) dropNeedlessCopies() error {
	if committed := s.base == s.next; committed || s.saved == "" {
		return nil
	}
	if now, err := s.scan(); err != nil || !now.Same(s.found) {
		return nil // an original may be gone
	}
	return os.RemoveAll(s.saved)
}

// saveRepairs saves what was edited between a swap and its undo. If it cannot, as on a full disk, it
// returns those files, which the undo then has to leave in place.
func (k *Keeper) saveRepairs(s *set, swap *tree.Swap) (unsaved []tree.Entry) {
	disk := k.disk(swap.Scope)
	edits := swap.Edits(disk)
	switch dir, err := s.saveEdits(edits, disk.Read); {
	case err != nil:
		k.Log.Error("files that were edited during a push cannot be saved, and are not restored", "error", err)
		return edits
	case dir != "":
		k.Log.Warn("files that were edited during a push are saved", "directory", dir)
	}
	return nil
}
