package postgres

import (
	"context"

	"linuxha/internal/agent/postgres/session"
)

// completeArchive has the primary archive the history files that no other server may have archived.
func (db database) completeArchive(ctx context.Context, s *session.Session) error {
	row, err := s.Row(ctx, `select current_setting('archive_mode') = 'on', last_failed_wal, pg_size_bytes(current_setting('wal_segment_size'))
		from pg_stat_archiver`)
	if err != nil || !row.Bool(0) {
		return err
	}
	changed, err := db.Dir.OfferHistory(row[1], row.Number(2))
	if changed {
		db.reload() // that wakes the archiver
	}
	return err
}
