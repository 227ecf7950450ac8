package datadir

import (
	"io/fs"
	"os"
	"slices"
	"strconv"
)

// Unlogged returns a file of an unlogged table or sequence, relative to the data directory, or "".
// Each has an init fork, with which a recovery replaces its content.
func (d Dir) Unlogged() (path string, err error) {
	err = d.asOwner(func() error {
		data := os.DirFS(d.Path)
		inBase, _ := fs.Glob(data, "base/*/*_init") // the patterns are valid
		inTablespaces, _ := fs.Glob(data, "pg_tblspc/*/PG_"+strconv.Itoa(d.version())+"_*/*/*_init")
		if found := slices.Concat(inBase, inTablespaces); len(found) > 0 {
			path = found[0]
		}
		return nil
	})
	return path, err
}
