package postgres

import (
	"context"
	"os/exec"
	"syscall"

	"linuxha/internal/agent/postgres/archive"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/agent/process"
	"linuxha/internal/protect"
	"linuxha/internal/replication"
)

// keepArchive is the chore that keeps the WAL archive complete.
func (db database) keepArchive(ctx context.Context, report replication.Report) error {
	return db.keeper().Round(ctx, archive.Copy{
		Node: db.agent.host.Node, Report: report, Peers: db.peers(), Command: db.config.Settings["archive_command"],
		Shell: db.shell, Log: db.agent.servers.Log(db.name).Path, Ask: db.ask, Reload: db.reload,
	})
}

// shell prepares a command line with the server's user, directory and environment.
func (db database) shell(ctx context.Context, line string) *exec.Cmd {
	cmd := protect.Command(ctx, "/bin/sh", "-c", line)
	cmd.Dir, cmd.SysProcAttr = db.Dir.Path, &syscall.SysProcAttr{Credential: db.account.Credential}
	cmd.Env = append(process.Environment(db.name, db.account), db.config.Environment...)
	return cmd
}

// completeArchive has the primary archive the history files that no other server may have archived.
func (db database) completeArchive(ctx context.Context, s *session.Session) error {
	row, err := s.Row(ctx, `select current_setting('archive_mode') = 'on', last_failed_wal, pg_size_bytes(current_setting('wal_segment_size'))
		from pg_stat_archiver`)
	keeper := db.keeper()
	if err != nil || !row.Bool(0) || keeper.Status().Archive == nil {
		return err
	}
	archived, changed, err := db.Dir.OfferHistory(keeper.Histories(), row[1], row.Number(2))
	if keeper.NoteHistories(archived); changed {
		db.reload() // that wakes the archiver
	}
	return err
}
