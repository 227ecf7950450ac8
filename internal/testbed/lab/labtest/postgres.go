package labtest

import (
	"path/filepath"
	"strings"
)

// Lab hosts have the machine's packages, and each release of Debian has another PostgreSQL.
var (
	PostgresVersion  = installedPostgres() // the major version
	PostgresPackage  = "postgresql-" + PostgresVersion
	PostgresPrograms = "/usr/lib/postgresql/" + PostgresVersion // holds bin and lib
	PostgresClusters = "/var/lib/postgresql/" + PostgresVersion // holds the data directories
)

// installedPostgres returns the newest major version. Without one, it returns a placeholder
// for the messages of skipped tests.
func installedPostgres() string {
	servers, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres") // the pattern is valid
	if servers == nil {
		return "VERSION"
	}
	newest := servers[len(servers)-1]
	return filepath.Base(strings.TrimSuffix(newest, "/bin/postgres"))
}

// AdaptPostgresVersion puts the installed version into a recipe or a document that names
// Debian 12's packages, paths and cluster, as a reader would.
func AdaptPostgresVersion(text string) string {
	return strings.NewReplacer(
		"postgresql-15", PostgresPackage,
		"/postgresql/15/", "/postgresql/"+PostgresVersion+"/",
		" 15 main", " "+PostgresVersion+" main",
	).Replace(text)
}
