package postgres

import (
	"context"
	"time"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster/replication"
)

// strandedAfter is how long a replica makes no progress before its source is asked for the reason.
const strandedAfter = 2 * time.Second

// stranded reports whether the source has removed the WAL that the replica needs. The source is asked
// in the background, since it may be down.
func (db database) stranded(ordered role, r replay, position replication.Position) bool {
	db.mu.Lock()
	defer db.mu.Unlock()
	seen := &db.seen
	if seen.stalledAt != position {
		seen.stalledAt, seen.stalledSince = position, time.Now()
	}
	// The server does not pause between its attempts if they are slow, but each has a new receiver.
	retries := r.idle() || r.receiver != 0 && r.receiver != seen.receiver
	seen.receiver = r.receiver
	if retries && time.Since(seen.stalledSince) > strandedAfter {
		seen.stalledSince = time.Now()
		go func() {
			if db.removedAt(ordered.Source, position.Offset) {
				db.mu.Lock()
				seen.stranded.role, seen.stranded.at = ordered, position
				db.mu.Unlock()
				db.changed()
			}
		}()
	}
	return seen.stranded.role == ordered && seen.stranded.at == position
}

func (db database) removedAt(node string, offset uint64) bool {
	ctx, cancel := context.WithTimeout(context.Background(), inspectPatience)
	defer cancel()
	history, err := db.Dir.Newest()
	if err != nil {
		return false
	}
	timeline := history[0].Timeline
	for _, branch := range history {
		if branch.Start <= offset {
			timeline = branch.Timeline
		}
	}
	s, err := db.connectTo(ctx, node)
	return err == nil && s.Removed(ctx, timeline, datadir.LSN(offset))
}
