package postgres

import (
	"context"
	"errors"
	"strconv"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
)

// flushed returns a primary's position.
func (db database) flushed(ctx context.Context, s *session.Session) (replication.Position, error) {
	// pg_control shows the new timeline only after the next checkpoint.
	row, err := s.Row(ctx, "select pg_current_wal_flush_lsn() - '0/0', left(pg_walfile_name(pg_current_wal_lsn()), 8) where not pg_is_in_recovery()")
	if err != nil {
		return replication.Position{}, err
	}
	timeline, err := strconv.ParseUint(row[1], 16, 32)
	position := replication.Position{Timeline: uint32(timeline), Offset: row.Number(0)}
	db.mu.Lock()
	last := db.seen.flushed
	db.mu.Unlock()
	if err == nil && position.Offset%datadir.WALPage == 0 { // that may be within a record
		if position.Offset = last; last == 0 {
			position.Offset, err = writeRecord(ctx, s)
		}
	}
	db.mu.Lock()
	db.seen.flushed = max(db.seen.flushed, position.Offset)
	db.mu.Unlock()
	return position, err
}

// end returns where the WAL of a sealed replica ends, and the history of that timeline.
func (db database) end(ctx context.Context) (end replication.Position, history replication.History, err error) {
	if end = db.state().Mute; !end.IsZero() {
		history, err = db.Dir.History(end.Timeline)
		return end, history, err
	}
	err = db.ask(ctx, func(s *session.Session) (err error) {
		end, history, err = db.replayed(ctx, s)
		return err
	})
	return end, history, err
}

// replayed returns a replica's position, and the history of its timeline (R3).
func (db database) replayed(ctx context.Context, s *session.Session) (replication.Position, replication.History, error) {
	db.mu.Lock()
	timeline := db.seen.timeline
	db.mu.Unlock()
	for {
		row, err := s.Row(ctx, "select pg_last_wal_replay_lsn() - '0/0' where pg_is_in_recovery()")
		if err != nil {
			return replication.Position{}, nil, err
		}
		position := replication.Position{Timeline: timeline, Offset: row.Number(0)}
		// The timeline was read before the offset. It is still the same if there is no newer one.
		newest, err := db.Dir.Newest()
		if err != nil || timeline == newest.Timeline() {
			return position, newest, err
		}
		if timeline, err = db.replayTimeline(ctx); err != nil {
			return position, nil, err
		}
		db.mu.Lock()
		db.seen.timeline = timeline
		db.mu.Unlock()
		if timeline == position.Timeline {
			history, err := db.Dir.History(timeline)
			return position, history, err
		}
	}
}

// replayTimeline returns the timeline of the last replayed record, which SQL does not show.
func (db database) replayTimeline(ctx context.Context) (uint32, error) {
	s, err := db.open(ctx, true)
	if err != nil {
		return 0, err
	}
	defer s.Close()
	row, err := s.Row(ctx, "IDENTIFY_SYSTEM")
	if err != nil {
		return 0, err
	}
	if row.Number(1) == 0 {
		return 0, errors.New("the server shows no timeline")
	}
	return uint32(row.Number(1)), nil
}
