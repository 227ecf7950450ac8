package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	stagingDirectory = "ha_initdb"     // in the data directory
	walLink          = "wal-directory" // aside; it contains the target of pg_wal, if that is a link
	rewoundDirectory = "rewound"       // aside
	rewindsKept      = 5
)

// Wipe marks and empties the directory. If pg_wal was a link to another directory, it empties and
// returns that one too.
func (d Dir) Wipe(system string) (walDirectory string, err error) {
	if err := d.MakeDirectory(d.Path, 0o700); err != nil {
		return "", err
	}
	err = d.asOwner(func() error {
		// An incomplete database is marked with its own identifier, which a new one would not match.
		if c, _ := d.control(); system == "" {
			system = c.system
		}
		if err := replace(filepath.Join(d.Aside(), markFile), []byte(system), true); err != nil {
			return err
		}
		if walDirectory, err = d.wipeWAL(); err != nil {
			return err
		}
		return errors.Join(d.wipeTablespaces(), empty(d.Path), os.Chmod(d.Path, 0o700))
	})
	return walDirectory, err
}

func (d Dir) wipeWAL() (string, error) {
	note := filepath.Join(d.Aside(), walLink)
	if info, err := os.Lstat(d.file("pg_wal")); err == nil && info.IsDir() {
		return "", remove(note)
	}
	if target, err := filepath.EvalSymlinks(d.file("pg_wal")); err == nil {
		if err := replace(note, []byte(target), true); err != nil {
			return "", err
		}
		return target, empty(target)
	}
	// Without the link, nothing shows that the files there are this database's.
	target, err := os.ReadFile(note)
	return string(target), unlessMissing(err)
}

// wipeTablespaces leaves the subdirectories of other major versions, as after pg_upgrade.
func (d Dir) wipeTablespaces() error {
	links, err := os.ReadDir(d.file("pg_tblspc"))
	err = unlessMissing(err)
	for _, link := range links {
		entries, _ := os.ReadDir(d.file("pg_tblspc", link.Name()))
		for _, entry := range entries {
			if version := d.version(); strings.HasPrefix(entry.Name(), "PG_") && (version == 0 || strings.HasPrefix(entry.Name(), fmt.Sprintf("PG_%d_", version))) {
				err = errors.Join(err, os.RemoveAll(d.file("pg_tblspc", link.Name(), entry.Name())))
			}
		}
	}
	return err
}

func empty(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, entry.Name())))
	}
	return errors.Join(err, sync(dir))
}

// Staging is where initdb creates a database. Until it is done, the mark cannot name that database.
func (d Dir) Staging() Dir { return Dir{Path: d.file(stagingDirectory), UID: d.UID, GID: d.GID} }

// Unstage moves the new database into the data directory, which stays marked.
func (d Dir) Unstage() error {
	staged := d.Staging().Examine()
	if staged.System == "" {
		return fmt.Errorf("initdb has left no database in %s", d.Staging().Path)
	}
	if err := d.Mark(staged.System); err != nil {
		return err
	}
	return d.asOwner(func() error {
		entries, err := os.ReadDir(d.Staging().Path)
		for _, entry := range entries {
			err = errors.Join(err, os.Rename(d.Staging().file(entry.Name()), d.file(entry.Name())))
		}
		return errors.Join(err, remove(d.Staging().Path))
	})
}

// SaveWAL copies the segments that contain the offsets from and to, and those between them, into a
// new directory aside. Only the newest such directories are kept.
func (d Dir) SaveWAL(from, to, segmentSize uint64) (saved string, err error) {
	parent := filepath.Join(d.Aside(), rewoundDirectory)
	saved = filepath.Join(parent, time.Now().UTC().Format("20060102T150405.000Z"))
	return saved, d.asOwner(func() error {
		if err := os.MkdirAll(saved, 0o700); err != nil {
			return err
		}
		older, _ := os.ReadDir(parent)
		older = slices.DeleteFunc(older, func(e os.DirEntry) bool { return e.Name() == filepath.Base(saved) })
		for _, entry := range older[:max(0, len(older)-rewindsKept+1)] {
			os.RemoveAll(filepath.Join(parent, entry.Name()))
		}
		entries, err := os.ReadDir(d.file("pg_wal"))
		for _, entry := range entries {
			start, ok := segmentStart(entry.Name(), segmentSize)
			if err == nil && (ok && start <= to && start+segmentSize > from || strings.HasSuffix(entry.Name(), ".history")) {
				err = copyFile(d.file("pg_wal", entry.Name()), filepath.Join(saved, entry.Name()))
			}
		}
		return errors.Join(err, sync(saved), sync(parent))
	})
}

// segmentStart returns the first offset in the WAL segment of that name.
func segmentStart(name string, size uint64) (uint64, bool) {
	if len(name) != 24 {
		return 0, false
	}
	number, err := strconv.ParseUint(name[8:], 16, 64)
	return number&^0xFFFFFFFF + uint64(uint32(number))*size, err == nil
}

// Import puts a configuration that was kept in another directory, as Debian does, into the data
// directory, from where it reaches every copy. It does nothing if the data has one.
func (d Dir) Import(from string, convert func(string) string) error {
	return d.asOwner(func() error {
		if _, err := os.Stat(d.file("postgresql.conf")); err == nil {
			return nil
		}
		included, _ := filepath.Glob(filepath.Join(from, "conf.d", "*.conf"))
		beside, _ := filepath.Glob(filepath.Join(from, "*.conf"))
		main := filepath.Join(from, "postgresql.conf")
		beside = slices.DeleteFunc(beside, func(path string) bool {
			return slices.Contains([]string{"postgresql.conf", "postgresql.auto.conf", "start.conf", "pg_ctl.conf"}, filepath.Base(path))
		})
		err := os.MkdirAll(d.file("conf.d"), 0o700)
		for _, path := range slices.Concat(included, beside, []string{main}) {
			var text []byte
			if err == nil {
				text, err = os.ReadFile(path)
			}
			if err == nil {
				err = replace(d.file(strings.TrimPrefix(path, from)), []byte(convert(string(text))), true)
			}
		}
		return err
	})
}
