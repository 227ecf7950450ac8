package postgres

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
)

// checkAdoptedLibraries fails before a copy is made that could not start, for want of a library that only
// the primary's files name.
func (db database) checkAdoptedLibraries(ctx context.Context, primary origin) error {
	flat, _ := conf.Flatten(remoteFiles{ctx, primary}, conf.ServerFile) // the start is the test of what is unreadable
	auto, _ := conf.Flatten(remoteFiles{ctx, primary}, conf.AutoFile)
	values, libraries := conf.Values(flat+auto+conf.Assignments(db.newest().Settings)), map[string]string{}
	for _, name := range preloadSettings {
		if values[name] != db.newest().Settings[name] {
			libraries[name] = values[name]
		}
	}
	if len(libraries) == 0 {
		return nil
	}
	libraries["dynamic_library_path"] = cmp.Or(values["dynamic_library_path"], "$libdir")
	db.config.Settings = libraries
	// Without the other settings, a library may refuse to load for reasons of its own.
	if err := db.checkStart(ctx); err != nil && lacksLibrary(err.Error()) {
		return fmt.Errorf("install the libraries that the database preloads: %w", err)
	}
	return nil
}

// remoteFiles reads the primary's data directory.
type remoteFiles struct {
	ctx     context.Context
	primary origin
}

func (r remoteFiles) Read(path string) ([]byte, error) {
	row, err := r.primary.Row(r.ctx, fmt.Sprintf("select encode(pg_read_binary_file(%s, 0, %d, false), 'hex')", session.Literal(path), conf.MostBytes))
	if err != nil {
		return nil, errors.Join(fs.ErrNotExist, err)
	}
	return hex.DecodeString(row[0])
}

func (r remoteFiles) Names(directory string) (names []string, err error) {
	rows, err := r.primary.Rows(r.ctx, "select pg_ls_dir("+session.Literal(directory)+", true, false)")
	for _, row := range rows {
		names = append(names, row[0])
	}
	slices.Sort(names)
	return names, err
}
