package postgres

import (
	"context"
	"fmt"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
)

// ensureRoles creates the cluster's roles on a primary, and grants what pg_rewind needs.
func (db database) ensureRoles(ctx context.Context, s *session.Session) error {
	const replication, admin = conf.ReplicationRole, conf.AdminRole
	for _, step := range []struct{ role, done, do string }{
		{replication, "to_regrole('" + replication + "') is not null", "create role " + replication + " login replication in role pg_checkpoint"},
		{replication, "current_database() <> '" + usualDatabase + "' or has_function_privilege('" + replication + "', 'pg_read_binary_file(text)', 'execute')",
			"grant connect on database " + usualDatabase + " to " + replication + `;
			grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean),
				pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) to ` + replication},
		// What an administrator creates belongs to the usual superuser.
		{admin, "to_regrole('" + admin + "') is not null",
			"create role " + admin + " login superuser; alter role " + admin + " set role = " + session.Literal(db.config.User)},
	} {
		done, err := s.Holds(ctx, "select "+step.done)
		if err == nil && !done {
			err = s.Exec(ctx, step.do)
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
