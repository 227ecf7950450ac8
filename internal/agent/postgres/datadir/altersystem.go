package datadir

import (
	"errors"
	"os"
	"syscall"
)

// ALTER SYSTEM overrides every file that the agent writes, so it could end synchronous replication
// without the cluster's knowledge. Before version 17 no setting turns it off. It fails if it cannot
// create this temporary file, which pg_basebackup and pg_rewind never copy.
const alterSystemFile = "postgresql.auto.conf.tmp"

// ForbidAlterSystem repeats that part of PrepareStart, which a full disk may have prevented.
func (d Dir) ForbidAlterSystem() error { return d.asOwner(d.forbidAlterSystem) }

func (d Dir) forbidAlterSystem() error {
	if info, err := os.Lstat(d.file(alterSystemFile)); err == nil && info.IsDir() {
		return nil // even a change that fails would wait for a hung disk
	}
	syscall.Unlink(d.file(alterSystemFile)) // a crash may have left the file
	err := os.Mkdir(d.file(alterSystemFile), 0o700)
	if errors.Is(err, os.ErrExist) || noRoom(err) { // a full disk must not keep the server down
		return nil
	}
	return err
}

// AllowAlterSystem undoes that part of PrepareStart, for a server that the cluster does not run.
func (d Dir) AllowAlterSystem() {
	d.asOwner(func() error { return syscall.Rmdir(d.file(alterSystemFile)) })
}
