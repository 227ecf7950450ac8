package datadir

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const outsideFile = "ha_outside.json" // beside the mark

// Outside lists the directories of a copy that lie outside its data directory. While the copy is being
// replaced, no links lead there.
type Outside struct {
	WAL         string   `json:"wal,omitempty"`
	Tablespaces []string `json:"tablespaces,omitempty"`
}

// Wipe marks the directory and removes its database, which has the given major version. It spares the
// next copy, if that is staged. It removes nothing if a directory that this needs holds other files.
func (d Dir) Wipe(version int, next Outside) error {
	if err := d.MakeDirectory(d.Path, 0o700); err != nil {
		return err
	}
	return d.asOwner(func() error {
		doomed, err := d.replaced(version, next)
		if err != nil {
			return err
		}
		own := d.outside()
		own.Tablespaces = slices.Compact(slices.Sorted(slices.Values(append(own.Tablespaces, next.Tablespaces...))))
		if err := errors.Join(d.mark(), remove(d.file(copiedFile))); err != nil {
			return err
		}
		entries, err := os.ReadDir(d.Path)
		for _, entry := range entries {
			if name := entry.Name(); name != markFile && name != outsideFile && name != stagingDirectory {
				doomed = append(doomed, d.file(name))
			}
		}
		err = errors.Join(err, d.noteOutside(own))
		for _, path := range doomed {
			if err == nil {
				err = os.RemoveAll(path)
			}
		}
		if own.WAL = next.WAL; err == nil {
			err = d.noteOutside(own)
		}
		return errors.Join(err, os.Chmod(d.Path, 0o700))
	})
}

func (d Dir) noteOutside(own Outside) error {
	if own.WAL == "" && len(own.Tablespaces) == 0 { // a full disk has no room for it
		return nil
	}
	note, _ := json.Marshal(own)
	return replace(d.file(outsideFile), note, true)
}

// WALDirectory returns the directory for the next copy's WAL: the configured one, or else the present
// copy's. It is "" for the usual place.
func (d Dir) WALDirectory(configured string) (wal string) {
	d.asOwner(func() error {
		if wal = d.outside().WAL; configured != "" {
			resolved, _ := filepath.EvalSymlinks(configured)
			wal = cmp.Or(resolved, configured)
		}
		return nil
	})
	return wal
}

// CheckWALDirectory fails unless a result of WALDirectory is empty or the copy's own.
func (d Dir) CheckWALDirectory(wal string) error {
	data, _ := filepath.EvalSymlinks(d.Path)
	for _, other := range []string{d.Path, d.Aside(), cmp.Or(data, d.Path)} {
		if wal != "" && (strings.HasPrefix(wal+"/", other+"/") || strings.HasPrefix(other, wal+"/")) {
			return fmt.Errorf("the WAL directory %s overlaps %s; choose another one", wal, other)
		}
	}
	return d.asOwner(func() error {
		entries, err := os.ReadDir(wal)
		linked := wal == d.outside().WAL
		for _, entry := range entries {
			if name := entry.Name(); !(linked && isWALFile(name)) && filepath.Join(wal, name) != d.WALStaging(wal) {
				return occupied(wal, name)
			}
		}
		if err == nil {
			err = unix.Faccessat2(unix.AT_FDCWD, wal, unix.W_OK, unix.AT_EACCESS)
		}
		if err == nil || errors.Is(err, fs.ErrNotExist) || err == unix.ENOSYS {
			return nil
		}
		return fmt.Errorf("the WAL directory %s must be a directory that the server's user can write to: %w", wal, err)
	})
}

func occupied(dir, name string) error {
	return fmt.Errorf("a new copy needs %s, but that contains %q, which is not this database's; move it away", dir, name)
}

func (d Dir) outside() (own Outside) {
	if note, err := readFile(d.file(outsideFile)); err == nil && d.marked() {
		json.Unmarshal(note, &own) // without it, the files there count as somebody else's
	}
	if _, err := os.Readlink(d.file("pg_wal")); err == nil {
		own.WAL, _ = filepath.EvalSymlinks(d.file("pg_wal"))
	}
	own.Tablespaces = append(own.Tablespaces, d.tablespaces()...)
	return own
}

func isWALFile(name string) bool {
	return regexp.MustCompile(`^([0-9A-F]{8}|xlogtemp\.|RECOVERY|archive_status$|summaries$)`).MatchString(name)
}

// Foreign returns a file that is not the copy's, in one of its directories outside the data directory,
// or "".
func (d Dir) Foreign(version int) (path string) {
	d.asOwner(func() error {
		own := d.outside()
		for _, dir := range append(own.Tablespaces, own.WAL) {
			entries, _ := os.ReadDir(dir)
			for _, entry := range entries {
				if name := entry.Name(); !isVersionDirectory(name, version) && (dir != own.WAL || !isWALFile(name)) {
					path = filepath.Join(dir, name)
				}
			}
		}
		return nil
	})
	return path
}

// replaced returns the present copy's files outside the data directory. It fails if those of something
// else are in the next copy's way.
func (d Dir) replaced(version int, next Outside) (files []string, err error) {
	own := d.outside()
	if err := errors.Join(d.CheckWALDirectory(next.WAL), d.retireLeftovers(version, next.Tablespaces, own.Tablespaces)); err != nil {
		return nil, err
	}
	for _, dir := range slices.Concat([]string{own.WAL}, own.Tablespaces, next.Tablespaces) {
		entries, _ := os.ReadDir(dir)
		for _, entry := range entries {
			switch name := entry.Name(); {
			case dir == own.WAL && isWALFile(name), slices.Contains(own.Tablespaces, dir) && isVersionDirectory(name, version):
				files = append(files, filepath.Join(dir, name))
			case slices.Contains(next.Tablespaces, dir) && isVersionDirectory(name, version):
				return nil, occupied(dir, name)
			}
		}
	}
	return files, nil
}
