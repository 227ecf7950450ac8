package datadir

import "os"

func (d Dir) has(name string) bool {
	return d.asOwner(func() error {
		_, err := os.Lstat(d.file(name))
		return err
	}) == nil
}

// AwaitsRecovery reports whether the data is set up for a recovery from the WAL archive, which may
// have begun. The cluster's own servers never read the archive.
func (d Dir) AwaitsRecovery() bool { return d.has("recovery.signal") }

// IsBackup reports whether the data is a base backup on which no server has started.
func (d Dir) IsBackup() bool { return d.has("backup_label") }
