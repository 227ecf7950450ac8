package postgres

import (
	"fmt"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster/replication"
)

const unloggedHint = "to keep their rows, run ALTER TABLE ... SET LOGGED first; to accept the loss, set discard_unlogged = true"

// checkUnlogged fails if the adoption of the data would empty unlogged tables without consent. Every
// server starts as a replica (R1), and PostgreSQL resets them in any recovery.
func (db database) checkUnlogged(c datadir.Content) error {
	if db.config.DiscardUnlogged || c.Data != replication.Present || c.Label.Copy != 0 || db.needsRestore() {
		return nil
	}
	file, err := db.Dir.Unlogged()
	if file != "" {
		return fmt.Errorf("the database in %s has unlogged tables or sequences (%s), which the adoption and every later restart would empty", db.Dir.Path, file)
	}
	return err
}
