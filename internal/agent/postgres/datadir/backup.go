package datadir

import (
	"errors"
	"os"
)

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

// usedTimelines holds a placeholder for each timeline that a recovery must not end on.
const usedTimelines = "ha_timelines"

// SkipUsedTimelines precedes the restore_command of such a recovery. The server chooses the timeline
// to follow before it asks for the first segment, and would follow a placeholder that is there earlier.
const SkipUsedTimelines = "case %f in *.history) ;; *) mv -n " + usedTimelines + "/* pg_wal 2>/dev/null ;; esac; "

// BeginRecovery makes the next server recover from the archive, and end on a timeline above used.
// The archive that it reads may be an older copy, which knows of fewer.
func (d Dir) BeginRecovery(used uint32) error {
	return d.asOwner(func() error {
		err := errors.Join(d.dropTrailingPlaceholders(), os.MkdirAll(d.file(usedTimelines), 0o700), replace(d.file("recovery.signal"), nil, true))
		for timeline := uint32(2); err == nil && timeline <= used; timeline++ {
			err = replace(d.file(usedTimelines, HistoryFile(timeline)), []byte(placeholder), false)
		}
		if err != nil {
			return err
		}
		return d.endStandby()
	})
}

// EndRecovery removes what is left of BeginRecovery.
func (d Dir) EndRecovery() error {
	return d.asOwner(func() error { return os.RemoveAll(d.file(usedTimelines)) })
}
