package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// temporaryName is that of the directories for temporary files. Each entry there begins with it too,
// followed by the ID of its process. The entry of a parallel query is a directory.
const temporaryName = "pgsql_tmp"

// TemporaryBytes returns how much of the WAL's file system the temporary files of each process use.
func (d Dir) TemporaryBytes() map[int]uint64 {
	used := map[int]uint64{}
	d.asOwner(func() error {
		for _, entry := range d.temporaryBesideWAL() {
			var pid int
			if _, err := fmt.Sscanf(filepath.Base(entry), temporaryName+"%d.", &pid); err == nil {
				used[pid] += allocated(entry)
			}
		}
		return nil
	})
	return used
}

// DropTemporary removes the temporary files that a server has left on the WAL's file system, as its
// next start would. No server may be running.
func (d Dir) DropTemporary() error {
	return d.asOwner(func() (err error) {
		for _, entry := range d.temporaryBesideWAL() {
			err = errors.Join(err, os.RemoveAll(entry))
		}
		return err
	})
}

// temporaryBesideWAL returns the temporary files and directories that are on the WAL's file system.
func (d Dir) temporaryBesideWAL() (entries []string) {
	var wal unix.Stat_t
	if unix.Stat(d.file("pg_wal"), &wal) != nil {
		return nil
	}
	parents := []string{d.file("base")}
	for _, path := range versionDirectories(d.version(), d.tablespaces()) {
		parents = append(parents, path)
	}
	for _, parent := range parents {
		dir := filepath.Join(parent, temporaryName)
		var own unix.Stat_t
		if unix.Stat(dir, &own) != nil || own.Dev != wal.Dev {
			continue
		}
		files, _ := os.ReadDir(dir)
		for _, file := range files {
			if ok, _ := filepath.Match(temporaryName+"*", file.Name()); ok {
				entries = append(entries, filepath.Join(dir, file.Name()))
			}
		}
	}
	return entries
}

// allocated returns the space that a file or a directory takes. Files that vanish meanwhile take none.
func allocated(root string) (bytes uint64) {
	const blockSize = 512 // the unit of st_blocks
	filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error {
		var s unix.Stat_t
		if unix.Lstat(path, &s) == nil {
			bytes += uint64(s.Blocks) * blockSize
		}
		return nil
	})
	return bytes
}
