package files

import (
	"cmp"
	"os"
	"path/filepath"
	"time"

	"linuxha/internal/daemon/files/tree"
	"linuxha/internal/host/atomicfile"
)

const editsDir = "edits"

// keepEdits saves files that are in no version and are about to be overwritten, under their own
// names. Only the administrator deletes them.
func (s store) keepEdits(edits []tree.Entry, from tree.Disk) error {
	when := time.Now().UTC().Format("20060102-150405.000")
	for _, e := range edits {
		if e.Kind != tree.File {
			continue
		}
		name := s.path(editsDir, when, e.Path)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return tree.Failure("keep", e.Path, err)
		}
		f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err == nil {
			err = tree.Fill(f, e, from.Read)
		}
		for ; name != filepath.Dir(s.dir); name = filepath.Dir(name) {
			err = cmp.Or(err, atomicfile.Sync(name))
		}
		if err != nil {
			return tree.Failure("keep", e.Path, err)
		}
	}
	return nil
}

// keepOverwritten saves the edits that a forced push replaces.
func (s *session) keepOverwritten() error {
	var edits []tree.Entry
	unedited := s.unedited()
	for _, c := range s.swap.Changes {
		if c.Old.Sum != unedited.Find(c.Path()).Sum {
			edits = append(edits, c.Old)
		}
	}
	return s.set.keepEdits(edits, s.files())
}

// keepRepairs saves the files that were edited between a swap and its undo.
func (s *set) keepRepairs(swap *tree.Swap, disk tree.Disk) error {
	now, err := s.scanner.Scan(disk)
	var edits []tree.Entry
	for _, c := range swap.Changes {
		if e := now.Find(c.Path()); e.Sum != c.Old.Sum && e.Sum != c.New.Sum {
			edits = append(edits, e)
		}
	}
	return cmp.Or(err, s.keepEdits(edits, disk))
}
