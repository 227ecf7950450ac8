package datadir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Import puts a configuration that was kept in another directory, as Debian does, into the data
// directory, from where it reaches every copy. It does nothing once the data is the cluster's.
func (d Dir) Import(from string, convert func(string) string) error {
	return d.asOwner(func() error {
		if _, err := os.Stat(d.file(labelFile)); err == nil || d.marked() {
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
				text, err = readFile(path)
			}
			if err == nil {
				err = replace(d.file(strings.TrimPrefix(path, from)), []byte(convert(string(text))), true)
			}
		}
		return err
	})
}
