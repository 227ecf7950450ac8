package datadir

import (
	"cmp"
	"errors"
	"os"

	"linuxha/internal/cluster/replication"
)

// A recovery to the latest timeline asks the archive for one history file after another, and stops at
// the first that is missing. So the archive needs a file for every number.

// offered is the content of the status files that the agent writes. The archiver only renames them.
const offered = "ha\n"

// Offered reports whether OfferHistory has queued a file.
func (d Dir) Offered(name string) bool {
	text, _ := d.Read(d.file("pg_wal", "archive_status", name+".ready"))
	return string(text) == offered
}

// unarchived returns the timelines whose history files may be missing: those after known. If that is 0,
// they are the numbers that were skipped, and the ancestors that ended before they filled a segment.
func unarchived(history replication.History, known uint32, segmentSize uint64) (timelines []uint32) {
	i := len(history) - 1
	for i > 0 && history[i-1].Start/segmentSize == history[i].Start/segmentSize {
		i--
	}
	for timeline := cmp.Or(known, history[max(i-1, 0)].Timeline) + 1; timeline < history.Timeline(); timeline++ {
		timelines = append(timelines, timeline)
	}
	return timelines
}

// OfferHistory queues those files for a primary's archiver, each once. failed is the file that the
// archiver last failed on. An offer that fails is withdrawn, since it would block all archiving: the
// usual cause is that the archive has the file already. known and archived are the timeline up to
// which the archive has the files, before and after.
func (d Dir) OfferHistory(known uint32, failed string, segmentSize uint64) (archived uint32, changed bool, err error) {
	history, err := d.Newest()
	if err != nil {
		return known, false, err
	}
	status := func(name, suffix string) string { return d.file("pg_wal", "archive_status", name+suffix) }
	isOffer := func(path string) bool {
		text, _ := readFile(path)
		return string(text) == offered
	}
	archived = known
	err = d.asOwner(func() (err error) {
		if isOffer(status(failed, ".ready")) {
			changed, err = true, unlessMissing(os.Rename(status(failed, ".ready"), status(failed, ".done")))
		}
		// The server's own file goes first. That shows that the archive works, and keeps a placeholder
		// from being the latest there.
		if _, waiting := os.Stat(status(HistoryFile(history.Timeline()), ".done")); waiting != nil {
			return err
		}
		archived = history.Timeline()
		for _, timeline := range unarchived(history, known, segmentSize) {
			ready, done := status(HistoryFile(timeline), ".ready"), status(HistoryFile(timeline), ".done")
			_, absent := os.Stat(ready)
			if isOffer(done) {
				continue
			}
			if archived = known; absent != nil {
				changed, err = true, errors.Join(err, remove(done), replace(ready, []byte(offered), true))
			}
		}
		return err
	})
	return archived, changed, err
}
