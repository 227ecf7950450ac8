package datadir

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
)

// A new copy is written into a subdirectory of each of its directories, beside the old one, because
// PostgreSQL's programs need empty directories.

const (
	stagingDirectory = "ha_staging"
	manifestFile     = "backup_manifest"
	// copiedFile names the origin of a complete copy that is not consistent yet.
	copiedFile = "ha_copied"
)

// Staging is where a new database is written.
func (d Dir) Staging() string { return d.file(stagingDirectory) }

// WALStaging is where its WAL is written. The name keeps two databases from taking the same directory.
func (d Dir) WALStaging(wal string) string {
	return filepath.Join(wal, fmt.Sprintf("%s_%08x", stagingDirectory, crc32.ChecksumIEEE([]byte(d.Path))))
}

// PrepareStaging makes the directories ready for a new copy, and leaves the present one as it is.
func (d Dir) PrepareStaging(version int, next Outside) error {
	err := d.asOwner(func() error {
		_, err := d.replaced(version, next)
		return err
	})
	if err != nil {
		return err
	}
	return d.DropStaging(next)
}

// DropStaging removes an unfinished new copy.
func (d Dir) DropStaging(next Outside) error {
	return d.asOwner(func() (err error) {
		own := d.outside()
		for _, dir := range slices.Concat([]string{d.Path}, own.Tablespaces, next.Tablespaces) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, stagingDirectory)))
		}
		for _, dir := range []string{own.WAL, next.WAL} {
			if dir != "" {
				err = errors.Join(err, os.RemoveAll(d.WALStaging(dir)))
			}
		}
		return err
	})
}

// Staged reports whether pg_basebackup has taken its last step.
func (d Dir) Staged() bool {
	return d.asOwner(func() error { _, err := os.Stat(filepath.Join(d.Staging(), manifestFile)); return err }) == nil
}

// Unstage moves the new database into the wiped data directory, which stays marked.
func (d Dir) Unstage() error {
	return d.asOwner(func() error {
		staged := func(name string) string { return filepath.Join(d.Staging(), name) }
		// The source may have had an unfinished copy of its own.
		if err := errors.Join(os.RemoveAll(staged(stagingDirectory)), remove(staged(manifestFile)),
			unstageLink(staged("pg_wal")), unstageTablespaces(staged("pg_tblspc"))); err != nil {
			return err
		}
		if err := moveUp(d.Staging()); err != nil {
			return err
		}
		return remove(d.file(outsideFile))
	})
}

// unstageLink moves the files behind a link to a staging directory into place, and corrects the link.
func unstageLink(link string) error {
	staged, _ := os.Readlink(link)
	if ours, _ := filepath.Match(stagingDirectory+"*", filepath.Base(staged)); !ours {
		return nil
	}
	return errors.Join(moveUp(staged), os.Remove(link), os.Symlink(filepath.Dir(staged), link))
}

// NoteCopied records the origin of a complete base backup, or with "" that it is not to be used again.
func (d Dir) NoteCopied(origin string) error {
	if origin == "" {
		return d.asOwner(func() error { return remove(d.file(copiedFile)) })
	}
	return d.WriteSynced(d.file(copiedFile), []byte(origin))
}

// Copied returns what NoteCopied has recorded, and whether no server has begun to recover that copy.
func (d Dir) Copied() (origin string, untouched bool) {
	text, _ := d.Read(d.file(copiedFile))
	_, err := d.Read(d.file("backup_label"))
	return string(text), err == nil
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
