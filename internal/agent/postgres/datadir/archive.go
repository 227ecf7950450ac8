package datadir

import (
	"errors"
	"os"

	"linuxha/internal/replication"
)

// A recovery to the latest timeline asks the archive for one history file after another, and stops at
// the first that is missing. So the archive needs a file for every number.

// offered is the content of the status files that the agent writes. The archiver only renames them.
const offered = "ha\n"

// unarchived returns the timelines whose history files may be missing from an archive that has all
// segments: the numbers that were skipped, and the ancestors that ended before they filled a segment.
func unarchived(history replication.History, segmentSize uint64) (timelines []uint32) {
	i := len(history) - 1
	for i > 0 && history[i-1].Start/segmentSize == history[i].Start/segmentSize {
		i--
	}
	for timeline := history[max(i-1, 0)].Timeline + 1; timeline < history.Timeline(); timeline++ {
		timelines = append(timelines, timeline)
	}
	return timelines
}

// OfferHistory queues those files for a primary's archiver, each once. failed is the file that the
// archiver last failed on. An offer that fails is withdrawn, since it would block all archiving: the
// usual cause is that the archive has the file already.
func (d Dir) OfferHistory(failed string, segmentSize uint64) (changed bool, err error) {
	history, err := d.Newest()
	if err != nil {
		return false, err
	}
	status := func(name, suffix string) string { return d.file("pg_wal", "archive_status", name+suffix) }
	isOffer := func(path string) bool {
		text, _ := readFile(path)
		return string(text) == offered
	}
	err = d.asOwner(func() (err error) {
		if isOffer(status(failed, ".ready")) {
			changed, err = true, unlessMissing(os.Rename(status(failed, ".ready"), status(failed, ".done")))
		}
		// The server's own file goes first. That shows that the archive works, and keeps a placeholder
		// from being the latest there.
		if _, waiting := os.Stat(status(HistoryFile(history.Timeline()), ".done")); waiting != nil {
			return err
		}
		for _, timeline := range unarchived(history, segmentSize) {
			ready, done := status(HistoryFile(timeline), ".ready"), status(HistoryFile(timeline), ".done")
			if _, absent := os.Stat(ready); absent != nil && !isOffer(done) {
				changed, err = true, errors.Join(err, remove(done), replace(ready, []byte(offered), true))
			}
		}
		return err
	})
	return changed, err
}
