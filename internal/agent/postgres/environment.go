package postgres

import (
	"crypto/sha256"
	"fmt"
	"strings"
)

// serverEnvironment is the environment of a program that runs in place of the server, such as
// archive_command. Of two values for a name, the last one counts.
func (db database) serverEnvironment() []string {
	return append(db.environment(), db.config.Environment...)
}

func digestOf(variables []string) string {
	if len(variables) == 0 {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(variables, "\n"))))
}

// outdated names what a restart would change, other than settings.
func (db database) outdated() (due []string) {
	if db.state().Environment != digestOf(db.config.Environment) {
		due = append(due, "the environment")
	}
	if db.Dir.Postmaster().Outdated() {
		due = append(due, "the update of PostgreSQL")
	}
	return due
}
