package files

import (
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files/tree"
	"linuxha/internal/host/atomicfile"
)

// The files in a store. Each step of a push that must not fail on a full disk is one rename.
const (
	recordFile     = "record"
	nextFile       = "next"       // the record of the push under way; renaming it commits the push
	stagedFile     = "staged"     // a tree.Swap that only needs cleaning up
	installingFile = "installing" // the same file, while it has to be undone if nextFile exists
	missedFile     = "missed"     // the newest version that another node is known to have had
	contentsDir    = "contents"   // files, named by their sums
	staleDir       = "stale"      // an entry for each primitive that runs with the files from before a push
	partial        = ".partial"
)

// reserve is the space that a push leaves for the cluster's state, which is on the same disk.
const reserve = 32 << 20

// record is what a node knows of the versions of a set. Release 0.6 may have written it.
type record struct {
	Version cluster.FilesVersion // of the last push
	// Current has each path as the nodes last agreed on it. If they never did, it has the path as this
	// node first found it.
	Current tree.Tree
	Unseen  unseen

	// The last push has turned Previous into Installed. The contents of Installed are not stored.
	Installed, Previous tree.Tree
	PreviousNumber      uint64
	TookPart            bool // Previous is from just before that push, and not from before a catch-up
}

// compact leaves out what committed can restore, because gob encodes a whole record in memory.
func (r record) compact() record {
	if r.Version.Number > 0 && r.Installed.Equal(r.Current) {
		r.Installed = tree.Tree{}
	}
	return r
}

// store is the directory with the versions of one set.
type store struct {
	dir  string
	step func() // as in tree.Disk
}

func (s store) path(names ...string) string { return filepath.Join(s.dir, filepath.Join(names...)) }

func (s store) has(name string) bool {
	_, err := os.Lstat(s.path(name))
	return !errors.Is(err, fs.ErrNotExist)
}

func (s store) create() error {
	if s.has(contentsDir) {
		return nil
	}
	return cmp.Or(os.MkdirAll(s.path(contentsDir), 0o700), atomicfile.Sync(s.path("..")), atomicfile.Sync(s.path("../..")))
}

// load leaves v as it is if the file does not exist.
func (s store) load(name string, v any) error {
	f, err := os.Open(s.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	if err := gob.NewDecoder(f).Decode(v); err != nil {
		return fmt.Errorf("%s is damaged (%w); move it away, and the node fetches the last version again", f.Name(), err)
	}
	return nil
}

func createPartial(name string) (*os.File, error) {
	return os.OpenFile(name+partial, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
}

func (s store) save(name string, v any) error {
	if err := s.create(); err != nil {
		return err
	}
	f, err := createPartial(s.path(name))
	if err != nil {
		return err
	}
	if err := cmp.Or(gob.NewEncoder(f).Encode(v), f.Sync(), f.Close()); err != nil {
		return cmp.Or(err, os.Remove(f.Name()))
	}
	return s.rename(name+partial, name)
}

func (s store) rename(from, to string) error {
	s.step()
	defer s.step()
	return cmp.Or(os.Rename(s.path(from), s.path(to)), atomicfile.Sync(s.dir))
}

func (s store) contents() (map[tree.Sum]bool, error) {
	f, err := os.Open(s.path(contentsDir))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	names, err := f.Readdirnames(0)
	sums := make(map[tree.Sum]bool, len(names))
	for _, name := range names {
		sums[tree.Sum(name)] = true
	}
	return sums, err
}

// lacking returns one entry for each content of the trees that is not stored, if there is room for all.
func (s store) lacking(trees ...tree.Tree) (entries []tree.Entry, err error) {
	if err := s.create(); err != nil {
		return nil, err
	}
	stored, err := s.contents()
	if err != nil {
		return nil, err
	}
	for _, t := range trees {
		for _, e := range t.Entries {
			if e.Kind == tree.File && !stored[e.Sum] {
				entries, stored[e.Sum] = append(entries, e), true
			}
		}
	}
	return entries, s.checkRoom(entries)
}

func (s store) checkRoom(entries []tree.Entry) error {
	var disk unix.Statfs_t
	if err := unix.Statfs(s.dir, &disk); err != nil {
		return err
	}
	need := int64(reserve)
	for _, e := range entries {
		need += e.Size + 4096
	}
	if free := int64(disk.Bavail) * int64(disk.Bsize); free < need {
		return fmt.Errorf("%s needs %d MiB of free space", s.dir, need>>20+1)
	}
	return nil
}

// add stores contents. A file gets its name only when it is durable.
func (s store) add(ctx context.Context, entries []tree.Entry, from tree.Source) error {
	write := func(name string, e tree.Entry) error {
		f, err := createPartial(name)
		if err != nil {
			return err
		}
		return tree.Fill(f, e, from)
	}
	sync := func(name string, _ tree.Entry) error { return atomicfile.Sync(name + partial) }
	rename := func(name string, _ tree.Entry) error { return os.Rename(name+partial, name) }
	for _, pass := range []func(string, tree.Entry) error{write, sync, rename} {
		for _, e := range entries {
			if err := cmp.Or(ctx.Err(), pass(s.path(contentsDir, string(e.Sum)), e)); err != nil {
				return tree.Failure("store", e.Path, err)
			}
		}
		s.step()
	}
	return atomicfile.Sync(s.path(contentsDir))
}

// read is a tree.Source. It deletes damaged contents, so that the next push stores them again.
func (s store) read(w io.Writer, e tree.Entry) error {
	f, err := os.Open(s.path(contentsDir, filepath.Base(string(e.Sum))))
	if err != nil {
		return err
	}
	defer f.Close()
	if err = tree.Copy(w, f, e); errors.Is(err, tree.ErrChanged) {
		return cmp.Or(os.Remove(f.Name()), errors.New("its stored copy was damaged; push again"))
	}
	return err
}

// prune deletes the contents that a record does not need.
func (s store) prune(r *record) error {
	unused, err := s.contents()
	for _, t := range []tree.Tree{r.Current, r.Previous} {
		for _, e := range t.Entries {
			delete(unused, e.Sum)
		}
	}
	for sum := range unused {
		err = cmp.Or(err, os.Remove(s.path(contentsDir, string(sum))))
	}
	return err
}

// ForgetVersions makes a host that founds or joins a cluster one that has no version. Otherwise
// the other nodes might catch up to a version from its former cluster.
func ForgetVersions(dir string) error {
	sets, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, set := range sets {
		s := store{dir: filepath.Join(dir, set.Name())}
		err = cmp.Or(err, os.RemoveAll(s.path(recordFile)), os.RemoveAll(s.path(missedFile)), atomicfile.Sync(s.dir))
	}
	return err
}
