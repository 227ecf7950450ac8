package datadir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// Unreadable returns a file that a base backup needs and the owner may not read, or "". Unless deep,
// it looks only at the entries of the data directory itself.
func (d Dir) Unreadable(ctx context.Context, deep bool) (unreadable string) {
	data := os.DirFS(d.Path)
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.IsDir() || entry.Type().IsRegular()) {
			err = tryOpen(d.file(path))
		}
		descends := path == "." || deep && path != "pg_wal"
		switch {
		case errors.Is(err, fs.ErrPermission):
			unreadable = d.file(path)
			return err
		case err == nil && entry.IsDir() && !descends:
			return fs.SkipDir
		}
		return ctx.Err() // files come and go
	}
	d.asMember(func() error {
		unreadable = ""
		tablespaces, _ := fs.Glob(data, fmt.Sprintf("pg_tblspc/*/PG_%d_*", d.version())) // the pattern is valid
		for _, root := range append([]string{"."}, tablespaces...) {
			if err := fs.WalkDir(data, root, visit); err != nil {
				return err
			}
		}
		return nil
	})
	return unreadable
}

// Denies reports whether a file exists, and the owner may not read it.
func (d Dir) Denies(path string) bool {
	return errors.Is(d.asMember(func() error { return tryOpen(path) }), fs.ErrPermission)
}

func tryOpen(path string) error {
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	return file.Close()
}
