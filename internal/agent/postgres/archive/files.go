package archive

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/agent/postgres/datadir"
)

// file is a WAL segment in pg_wal, or aside.
type file struct {
	name        string
	start       uint64
	aside       bool
	ready, done bool // its status file
}

// listing has a copy's files, sorted by name.
type listing struct {
	segments []file
	ready    []string // all that wait for the server's archiver, also those that are no segments
}

// timelineOf returns the timeline of any file in pg_wal.
func timelineOf(name string) uint32 {
	n, _ := strconv.ParseUint(name[:min(8, len(name))], 16, 32)
	return uint32(n)
}

// spool has the segments that are aside. Those of another database must not reach this one's archive.
func (k *Keeper) spool() string { return filepath.Join(k.aside("unarchived"), k.System) }

func (k *Keeper) wal(name string) string { return filepath.Join(k.dir.Path, "pg_wal", name) }

func (k *Keeper) statusFile(name string) string { return filepath.Join(k.wal("archive_status"), name) }

func (k *Keeper) path(f file) string {
	if f.aside {
		return filepath.Join(k.spool(), f.name)
	}
	return k.wal(f.name)
}

func (k *Keeper) remove(path string) error {
	return k.dir.AsOwner(func() error { return os.Remove(path) })
}

func (k *Keeper) exists(path string) bool {
	return k.dir.AsOwner(func() error { _, err := os.Lstat(path); return err }) == nil
}

// list returns the files aside, and those in pg_wal if that is intact.
func (k *Keeper) list(intact bool) (l listing, err error) {
	names := func(dir string) map[string]bool {
		found := map[string]bool{}
		failure := k.dir.AsOwner(func() error {
			entries, err := os.ReadDir(dir)
			for _, entry := range entries {
				found[entry.Name()] = true
			}
			return err
		})
		if !errors.Is(failure, fs.ErrNotExist) {
			err = errors.Join(err, failure)
		}
		return found
	}
	aside := names(k.spool())
	all, status := maps.Clone(aside), map[string]bool{}
	if intact {
		status = names(k.statusFile(""))
		maps.Copy(all, names(k.wal("")))
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if start, ok := datadir.SegmentStart(name, k.Size); ok {
			l.segments = append(l.segments, file{name, start, aside[name], status[name+".ready"], status[name+".done"]})
		}
		if status[name+".ready"] {
			l.ready = append(l.ready, name)
		}
	}
	return l, err
}

// setAside puts a segment where no server, rewind or rebuild removes it.
func (k *Keeper) setAside(f file, needed bool) error {
	if err := k.dir.SaveSegment(f.name, k.spool(), needed); err != nil {
		return fmt.Errorf("keep the WAL that is not archived (repair the archive, or make room): %w", err)
	}
	return nil
}

// dequeue takes a file from the server's archiver.
func (k *Keeper) dequeue(name string) {
	k.dir.AsOwner(func() error { // it fails if the archiver was faster
		if strings.HasSuffix(name, ".history") { // it may be offered again
			return os.Remove(k.statusFile(name + ".ready"))
		}
		return os.Rename(k.statusFile(name+".ready"), k.statusFile(name+".done"))
	})
}
