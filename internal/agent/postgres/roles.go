package postgres

import (
	"context"
	"fmt"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
)

// ensureRoles creates the cluster's roles on a primary, and grants what pg_rewind needs.
func (db database) ensureRoles(ctx context.Context, s *session.Session) error {
	for _, step := range []struct{ role, done, do string }{
		{conf.ReplicationRole, "to_regrole('%s') is not null", "create role %s login replication in role pg_checkpoint"},
		{conf.ReplicationRole, "current_database() <> '" + usualDatabase + "' or has_function_privilege('%s', 'pg_read_binary_file(text)', 'execute')",
			"grant connect on database " + usualDatabase + ` to %[1]s;
			grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean),
				pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) to %[1]s`},
		// What an administrator creates belongs to the usual superuser.
		{conf.AdminRole, "to_regrole('%s') is not null", "create role %[1]s login superuser; alter role %[1]s set role = " + session.Literal(db.config.User)},
	} {
		done, err := s.Holds(ctx, fmt.Sprintf("select "+step.done, step.role))
		if err == nil && !done {
			err = s.Exec(ctx, fmt.Sprintf(step.do, step.role))
		}
		if err != nil {
			return fmt.Errorf("set up role %s: %w", step.role, err)
		}
	}
	return nil
}

// ensureDatabase creates usualDatabase on a primary where it has been dropped.
func (db database) ensureDatabase(ctx context.Context, s *session.Session) error {
	if s.Database == usualDatabase {
		return nil
	}
	db.log.Warn("creating the database that replicas and psql connect to", "database", usualDatabase)
	return s.Exec(ctx, "create database "+usualDatabase+" template template0")
}
