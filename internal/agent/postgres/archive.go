package postgres

import (
	"context"

	"linuxha/internal/agent/postgres/archive"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/agent/process"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/spawn"
)

// keepArchive is the chore that keeps the WAL archive complete.
func (db database) keepArchive(ctx context.Context, report replication.Report) error {
	return db.keeper().Round(ctx, archive.Copy{
		Node: db.agent.host.Node, Report: report, Peers: db.peers(), Command: db.config.Settings["archive_command"],
		Shell: db.shell, Log: db.agent.servers.Log(db.name).Path, Ask: db.ask, AskSource: db.askNode(report.Source), Reload: db.reload,
	})
}

// shell prepares a command line with the server's user, directory and environment.
func (db database) shell(line string) spawn.Job {
	return spawn.Job{
		Args:       []string{"/bin/sh", "-c", line},
		Env:        append(process.Environment(db.name, db.account), db.config.Environment...),
		Dir:        db.Dir.Path,
		Credential: db.account.Credential,
	}
}

// askNode returns a way to query another node's server.
func (db database) askNode(node string) archive.Asker {
	return func(ctx context.Context, f func(*session.Session) error) error {
		s, err := db.connectTo(ctx, node)
		if err != nil {
			return err
		}
		defer s.Close()
		return f(s)
	}
}
