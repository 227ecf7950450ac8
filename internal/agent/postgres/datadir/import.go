package datadir

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Import puts a configuration that was kept in another directory, as Debian does, into the data
// directory, from where it reaches every copy. A file that it replaces is kept under another name.
// It does nothing once the data is the cluster's.
func (d Dir) Import(from string, convert func(string) string) error {
	return d.asOwner(func() error {
		if _, err := os.Stat(d.file(labelFile)); err == nil || d.marked() {
			return nil
		}
		return fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir(): // include_dir may name it
				return os.MkdirAll(d.file(name), 0o700)
			case !strings.HasSuffix(name, ".conf") || slices.Contains([]string{"postgresql.auto.conf", "start.conf", "pg_ctl.conf"}, name):
				return nil
			}
			text, err := readFile(filepath.Join(from, name))
			if err != nil {
				return err
			}
			if err := unlessMissing(os.Link(d.file(name), d.file(name+".before-ha"))); err != nil && !os.IsExist(err) {
				return err
			}
			return replace(d.file(name), []byte(convert(string(text))), true)
		})
	})
}
