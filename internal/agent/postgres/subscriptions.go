package postgres

import (
	"context"

	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
)

const subscriptionsTopic = "subscriptions"

// The catalog has synchronous_commit as it was typed. It is shared, so one session sees all databases.
const unconfirmedSubscriptions = `select quote_ident(subname), datname, subsynccommit
	from pg_subscription join pg_database d on d.oid = subdbid
	where subenabled and lower(subsynccommit) not in ('on', 'true', 'yes', '1', 'remote_apply') and not pg_is_in_recovery()
	order by 2, 1`

// auditSubscriptions reports the subscriptions that override synchronous_commit, as they do by default.
// They confirm rows that no replica has, and their publisher does not send those again.
func (db database) auditSubscriptions(ctx context.Context, s *session.Session) error {
	rows, err := s.Rows(ctx, unconfirmedSubscriptions)
	if err != nil {
		return err
	}
	var found []replication.Finding
	for _, row := range rows {
		hint := "run in its database: ALTER SUBSCRIPTION " + row[0] + " SET (synchronous_commit = on)"
		found = append(found, notInForce(hint, "subscription %s in database %q has synchronous_commit = %s, so a failover can lose its rows", row[0], row[1], row[2]))
	}
	db.findings.set(subscriptionsTopic, found...)
	return nil
}
