package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

const (
	stagingDirectory = "ha_staging"
	outsideFile      = "ha_outside.json" // beside the mark
)

// outside lists the directories of a copy that lie outside its data directory. While the copy is being
// replaced, no links lead there.
type outside struct {
	WAL         string   `json:"wal,omitempty"`
	Tablespaces []string `json:"tablespaces,omitempty"`
}

// Wipe marks the directory and removes its database, which has the given major version. If pg_wal was
// a link, it returns the target. The locations are those of the next copy's tablespaces. It removes
// nothing if that copy would then be refused, because a directory that it needs holds other files.
func (d Dir) Wipe(version int, locations []string) (walDirectory string, err error) {
	if err := d.MakeDirectory(d.Path, 0o700); err != nil {
		return "", err
	}
	var own outside
	err = d.asOwner(func() error {
		own = d.outside()
		if err := d.retireLeftovers(version, locations, own.Tablespaces); err != nil {
			return err
		}
		doomed, err := own.files(version, locations)
		if err != nil {
			return err
		}
		own.Tablespaces = slices.Compact(slices.Sorted(slices.Values(append(own.Tablespaces, locations...))))
		note, _ := json.Marshal(own)
		if err := d.mark(); err != nil {
			return err
		}
		entries, err := os.ReadDir(d.Path)
		for _, entry := range entries {
			if entry.Name() != markFile && entry.Name() != outsideFile {
				doomed = append(doomed, d.file(entry.Name()))
			}
		}
		if own.WAL != "" || len(own.Tablespaces) > 0 { // a full disk has no room for it
			err = errors.Join(err, replace(d.file(outsideFile), note, true))
		}
		for _, path := range doomed {
			if err == nil {
				err = os.RemoveAll(path)
			}
		}
		return errors.Join(err, os.Chmod(d.Path, 0o700))
	})
	return own.WAL, err
}

func (d Dir) outside() (own outside) {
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

// files returns the copy's files in these directories. It fails if the WAL's directory holds others
// too, or a needed one holds another database of this version.
func (own outside) files(version int, needed []string) (files []string, err error) {
	for _, dir := range slices.Concat([]string{own.WAL}, own.Tablespaces, needed) {
		entries, _ := os.ReadDir(dir)
		for _, entry := range entries {
			switch name := entry.Name(); {
			case dir == own.WAL && isWALFile(name),
				slices.Contains(own.Tablespaces, dir) && (isVersionDirectory(name, version) || name == stagingDirectory):
				files = append(files, filepath.Join(dir, name))
			case dir == own.WAL || slices.Contains(needed, dir) && (isVersionDirectory(name, version) || name == stagingDirectory):
				return nil, fmt.Errorf("a new copy needs %s, but that contains %q, which is not this database's; move it away", dir, name)
			}
		}
	}
	return files, nil
}

// Staging is where a new database is written. PostgreSQL's programs need a directory without the mark.
func (d Dir) Staging() string { return d.file(stagingDirectory) }

// Unstage moves the new database into the data directory, which stays marked.
func (d Dir) Unstage() error {
	return d.asOwner(func() error {
		if err := unstageTablespaces(filepath.Join(d.Staging(), "pg_tblspc")); err != nil {
			return err
		}
		if err := moveUp(d.Staging()); err != nil {
			return err
		}
		return remove(d.file(outsideFile))
	})
}

// moveUp durably replaces a directory by its entries.
func moveUp(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		err = errors.Join(err, os.Rename(filepath.Join(dir, entry.Name()), filepath.Join(filepath.Dir(dir), entry.Name())))
	}
	if err != nil {
		return err
	}
	return remove(dir)
}
