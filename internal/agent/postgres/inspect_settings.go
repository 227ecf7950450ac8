package postgres

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
)

// inspectSettings adds the settings that are not in force, and what else needs an administrator.
func (db database) inspectSettings(ctx context.Context, s *session.Session, report *replication.Report) error {
	db.mu.Lock()
	seen := db.seen
	db.mu.Unlock()
	// It takes some milliseconds, which a failover cannot spare.
	if settled := report.Source != "" || report.Role == replication.Primary; settled && seen.settingsRead.IsZero() {
		seen.settingsRead = time.Now()
	} else if settled && time.Since(seen.settingsRead) > settingsInterval {
		// PostgreSQL leaves pending_restart set when a setting is removed before it was ever in force.
		row, err := s.Row(ctx, `select (select string_agg(name, ' ') from pg_settings where pending_restart and name <> 'hot_standby'
				and (source = 'configuration file' or lower(name) in (select lower(name) from pg_file_settings))), `+fileErrors+`,
			`+defaultOf("default_transaction_read_only")+`::boolean, lower(`+defaultOf("synchronous_commit")+`) = 'remote_apply'`)
		if err != nil {
			return err
		}
		excessive, err := db.excessive(ctx, s)
		if err != nil {
			return err
		}
		due := slices.Compact(slices.Sorted(slices.Values(slices.Concat(strings.Fields(row[0]), excessive, db.outdated()))))
		seen.settingsRead, seen.restartDue, seen.problem, seen.readOnly = time.Now(), due, row[1], row.Bool(2)
		seen.awaitsReplay = row.Bool(3)
	}
	db.mu.Lock()
	db.seen.settingsRead, db.seen.restartDue, db.seen.problem, db.seen.readOnly = seen.settingsRead, seen.restartDue, seen.problem, seen.readOnly
	db.seen.awaitsReplay = seen.awaitsReplay
	db.mu.Unlock()
	report.AwaitsReplay = seen.awaitsReplay
	report.RestartDue, report.Problem = seen.restartDue, cmp.Or(report.Problem, seen.problem)
	report.Settings = db.audited.ownSettings()
	if report.Role != replication.Primary {
		return nil
	}
	if seen.readOnly {
		report.NoWrites = "default_transaction_read_only is on"
		return nil
	}
	var err error
	report.NoWrites, err = db.refusesTransactionIDs(ctx, s)
	return err
}

// defaultOf returns an expression for the value that a setting has for all clients. The agent's own session overrides it.
func defaultOf(name string) string {
	return `coalesce((select split_part(setting, '=', 2) from pg_db_role_setting, unnest(setconfig) setting
			where setdatabase = 0 and setrole = 0 and starts_with(setting, '` + name + `=')),
		(select setting from pg_file_settings where lower(name) = '` + name + `' and error is null order by seqno desc limit 1))`
}
