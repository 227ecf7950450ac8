package postgres

import (
	"context"
	"fmt"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
)

// ensureRoles creates or repairs the cluster's roles on a primary, and grants what pg_rewind needs.
func (db database) ensureRoles(ctx context.Context, s *session.Session) error {
	const replication, admin = conf.ReplicationRole, conf.AdminRole
	has := func(role, attributes string) string {
		return "exists (select from pg_authid where rolname = " + session.Literal(role) + " and " + attributes + ")"
	}
	adminSets := func(condition string) string {
		return "exists (select from pg_db_role_setting, unnest(setconfig) s where setrole = to_regrole('" + admin + "') and setdatabase = 0 and " + condition + ")"
	}
	owner := db.config.User
	type step struct{ role, done, do string }
	const replicates = "rolcanlogin and rolreplication and rolconnlimit = -1"
	steps := []step{
		{admin, "to_regrole('" + admin + "') is not null", "create role " + admin + " login superuser"},
		{admin, has(admin, "rolcanlogin and rolsuper"), "alter role " + admin + " login superuser"},
		// What an administrator creates belongs to the usual superuser, as long as that is one.
		{admin, "not " + has(owner, "rolsuper") + " or " + adminSets("s = "+session.Literal("role="+owner)), "alter role " + admin + " set role = " + session.Literal(owner)},
		{admin, has(owner, "rolsuper") + " or not " + adminSets("starts_with(s, 'role=')"), "alter role " + admin + " reset role"},
		{replication, "to_regrole('" + replication + "') is not null", "create role " + replication + " login replication in role pg_checkpoint"},
		{replication, has(replication, replicates),
			"alter role " + replication + " login replication connection limit -1"},
		{replication, "current_database() <> '" + usualDatabase + "' or has_function_privilege('" + replication + "', 'pg_read_binary_file(text)', 'execute')",
			"grant connect on database " + usualDatabase + " to " + replication + `;
			grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean),
				pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) to ` + replication},
	}
	if role := conf.PasswordRole; db.config.HasOwnCertificate() {
		steps = append(steps,
			step{role, has(role, "true"), "create role " + role + " login replication"},
			step{role, has(role, replicates), "alter role " + role + " login replication connection limit -1"},
			step{role, "pg_has_role('" + role + "', '" + replication + "', 'usage')",
				"alter role " + role + " inherit; grant " + replication + " to " + role})
	}
	for _, step := range steps {
		done, err := s.Holds(ctx, "select "+step.done)
		if err == nil && !done {
			db.log.Info("setting up a role of the cluster", "role", step.role)
			err = s.Exec(ctx, step.do)
			db.noteAccess(func(a *access) { a.way, a.refusedAt = asAdmin, time.Time{} })
		}
		if err != nil {
			return fmt.Errorf("set up role %s: %w", step.role, err)
		}
	}
	if db.config.HasOwnCertificate() {
		return db.ensurePassword(ctx, s)
	}
	return nil
}

// ensureDatabase restores usualDatabase on a primary where it has been dropped or closed.
func (db database) ensureDatabase(ctx context.Context, s *session.Session) error {
	row, err := s.Row(ctx, "select count(*) > 0, bool_or(datallowconn), 10::regrole from pg_database where datname = '"+usualDatabase+"'")
	if err != nil || row.Bool(1) {
		return err
	}
	db.log.Warn("restoring the database that replicas and psql connect to", "database", usualDatabase)
	if row.Bool(0) {
		return s.Exec(ctx, "alter database "+usualDatabase+" allow_connections true")
	}
	return s.Exec(ctx, "create database "+usualDatabase+" template template0 owner "+row[2]) // the role that initdb created
}
