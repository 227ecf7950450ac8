package archive

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
)

// Slot keeps the WAL that is not archived, on every copy.
const Slot = "ha_archive"

// Asker calls a function with a session on this node's server.
type Asker func(context.Context, func(*session.Session) error) error

func (ask Asker) row(ctx context.Context, query string) (row session.Row, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	err = ask(ctx, func(s *session.Session) error {
		row, err = s.Row(ctx, query)
		return err
	})
	return row, err
}

// server is what a primary or a following replica shows.
type server struct {
	archives           bool
	command            string // empty if a library archives
	segmentSize, limit uint64
	archived, failed   string // the archiver's last success, and its failure since then
	hasSlot            bool
	kept               uint64 // where the slot is; 0 if it is lost
}

// askServer returns nil during a failover or a job, and if the server does not answer.
func (k *Keeper) askServer(ctx context.Context, c Copy) *server {
	if c.Report.Role != replication.Primary && c.Report.Source == "" {
		return nil
	}
	// A replica's role hides the command, so it is read from the other files.
	command := `select case when coalesce(last->>'archive_library', '') = '' then last->>'archive_command' end
		from (select jsonb_object_agg(lower(name), setting order by seqno) as last from pg_file_settings
			where name ilike 'archive%' and sourcefile <> ` + session.Literal(k.aside(conf.ReplicationFile)) + `) files`
	row, err := c.Ask.row(ctx, `select current_setting('archive_mode') <> 'off',
		case when current_setting('archive_mode') <> 'off' then (`+command+`) end,
		pg_size_bytes(current_setting('wal_segment_size')), pg_size_bytes(current_setting('max_slot_wal_keep_size')),
		last_archived_wal, case when last_failed_time > coalesce(last_archived_time, '-infinity') then last_failed_wal end,
		slot_name is not null, case when wal_status <> 'lost' then restart_lsn - '0/0' end
		from pg_stat_get_archiver() left join pg_get_replication_slots() on slot_name = '`+Slot+`'`)
	if err != nil {
		return nil
	}
	return &server{row.Bool(0), row[1], row.Number(2), row.Number(3), row[4], row[5], row.Bool(6), row.Number(7)}
}

const holdAll, holdNothing = "wal_keep_size = '1TB'\n", "#\n"

// Hold has the next server remove no WAL until a round has secured the files that wait for its
// archiver. A replica ignores their status, and they may be beyond the slot's limit.
func Hold(dir datadir.Dir) {
	text := holdNothing // so that the file has its block when the disk is full
	if dir.Archiving() {
		text = holdAll
	}
	dir.Write(filepath.Join(dir.Aside(), conf.ArchiveFile), []byte(text)) // the server must start regardless
}

func (k *Keeper) release() error {
	if text, _ := k.dir.Read(k.aside(conf.ArchiveFile)); !strings.HasPrefix(string(text), holdAll) {
		return nil
	}
	defer k.copy.Reload()
	return k.dir.Write(k.aside(conf.ArchiveFile), []byte(holdNothing))
}

// retain keeps the WAL that is not archived, and leaves the server's archiver only its own timeline.
func (k *Keeper) retain(ctx context.Context, files listing) error {
	s := k.server
	call := func(function string) error {
		_, err := k.copy.Ask.row(ctx, "select "+function)
		return err
	}
	if err := k.store(); err != nil {
		return err
	}
	if len(k.spansOf(files, func(f file) bool { return f.ready && !f.aside && !k.Done.has(f.start) })) == 0 && k.open() {
		k.release() // also if the rest fails
	}
	switch {
	case s.hasSlot && (s.kept == 0 || !s.archives):
		return call("pg_drop_replication_slot('" + Slot + "')")
	case !s.archives:
		return k.release()
	case !k.open():
		return nil
	case !s.hasSlot:
		if err := k.prepareOutgoing(); err != nil { // while there is room
			return err
		}
		return call("pg_create_physical_replication_slot('" + Slot + "', true)")
	case !k.isPrimary() && !k.followsPrimaryOn(k.History):
		return nil // the ledger may still have the previous primary's history
	}
	// The slot stays clear of the limit at which it would be lost, and takes no more than it leaves free.
	position := k.copy.Report.Position.Offset
	bound := max(s.kept, position-min(position, s.limit-s.limit/8, k.dir.Room()))
	if err := k.evacuate(ctx, k.floor(bound)); err != nil {
		return err
	}
	first := k.unarchived()
	for start, f := range k.held {
		if !f.aside {
			first = min(first, start)
		}
	}
	if to := k.floor(min(position, max(first, bound))); to > s.kept {
		if err := call(fmt.Sprintf("pg_replication_slot_advance('%s', '%s')", Slot, datadir.LSN(to))); err != nil {
			return err
		}
	}
	for _, name := range files.ready {
		if k.stale(name) {
			k.dequeue(name)
		}
	}
	return k.release()
}

// wakeInterval shortens the minute for which an archiver pauses after failures.
const wakeInterval = 15 * time.Second

// driveArchiver has a primary's archiver try again, and gives it the history files that no other
// server may have archived.
func (k *Keeper) driveArchiver(files listing) (err error) {
	if !k.isPrimary() || !k.open() {
		return nil
	}
	if k.server.failed != "" && len(files.ready) > 0 && time.Since(k.woken) > wakeInterval {
		k.woken = time.Now()
		k.dir.SignalFailedArchiver(syscall.SIGHUP)
	}
	if k.Histories < k.History.Timeline() {
		var changed bool
		if k.Histories, changed, err = k.dir.OfferHistory(k.Histories, k.server.failed, k.Size); changed {
			k.copy.Reload()
		}
	}
	return err
}

// evacuate sets aside the segments before an offset that this node has to supply.
func (k *Keeper) evacuate(ctx context.Context, before uint64) error {
	for _, start := range k.duty() {
		f := k.held[start]
		if f.aside || start >= before {
			continue
		}
		needed, err := k.copy.Ask.row(ctx, `select least(redo_lsn, (select min(restart_lsn) from pg_replication_slots
			where slot_name <> '`+Slot+`')) - '0/0' from pg_control_checkpoint()`)
		if err == nil {
			err = k.setAside(f, start+k.Size > needed.Number(0))
		}
		if err != nil {
			return err
		}
		f.aside = true
		k.held[start] = f
	}
	return nil
}

// stale reports whether the server's archiver must not get a file. If the archive has it already, a
// command that refuses to overwrite would fail on it forever. pg_rewind copies status files too.
func (k *Keeper) stale(name string) bool {
	own := k.copy.Report.Position.Timeline
	switch {
	case !k.isPrimary():
		return timelineOf(name) <= own // a later one is from a promotion during this round
	case strings.HasSuffix(name, ".partial"): // no recovery reads it
		return name == k.server.failed
	case strings.HasSuffix(name, ".history"):
		return timelineOf(name) < own && !k.dir.Offered(name)
	}
	return timelineOf(name) < own && (name != k.supplied.value || k.Command != "")
}
