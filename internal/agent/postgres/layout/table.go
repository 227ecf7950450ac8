package layout

import (
	"path/filepath"
	"strconv"
	"strings"
)

// packaging is where one kind of package puts things. VERSION stands for the major version.
type packaging struct {
	bin  string
	home string // the cluster's databases are in its VERSION/ha-NAME
	data string // of the package's own server
	unit string // which starts that; Debian's servers are found by their configuration
}

var (
	debian = packaging{"usr/lib/postgresql/VERSION/bin", "var/lib/postgresql", "var/lib/postgresql/VERSION/main", ""}
	pgdg   = packaging{"usr/pgsql-VERSION/bin", "var/lib/pgsql", "var/lib/pgsql/VERSION/data", "postgresql-VERSION.service"}
	suse   = packaging{"usr/lib/postgresqlVERSION/bin", "var/lib/pgsql", "var/lib/pgsql/data", "postgresql.service"}
	redHat = packaging{"usr/bin", "var/lib/pgsql", "var/lib/pgsql/data", "postgresql.service"}

	packagings = []packaging{debian, pgdg, suse, redHat}
)

const versionMark = "VERSION"

func (h Host) path(pattern string, version int) string {
	return filepath.Join(h.Root, strings.ReplaceAll(pattern, versionMark, strconv.Itoa(version)))
}

func (h Host) ownData(p packaging, version int, name string) string {
	return filepath.Join(h.path(p.home+"/"+versionMark, version), "ha-"+name)
}

// newData returns the directory for a copy that does not exist yet. Each package creates its home.
func (h Host) newData(version int, name string) string {
	for _, p := range packagings {
		if h.Native && exists(h.path(p.home, version)) {
			return h.ownData(p, version, name)
		}
	}
	return h.ownData(debian, version, name)
}
