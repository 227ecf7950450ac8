package postgres

import (
	"context"
	"time"

	"linuxha/internal/agent/postgres/session"
)

// transactionIDInterval is the time between two requests for a transaction ID.
const transactionIDInterval = 5 * time.Second

// Each transaction ID writes WAL, which would make archive_timeout archive a segment of an idle database
// again and again. PostgreSQL refuses none before it has used about two billion since the last freeze.
const requestTransactionID = `select pg_current_xact_id() from pg_database having max(age(datfrozenxid)) > 1000000000`

// transactionIDs is the result of the last request.
type transactionIDs struct {
	requested time.Time
	refusal   string
}

// refusesTransactionIDs returns why a primary assigns no transaction ID, which every write needs, or "".
func (db database) refusesTransactionIDs(ctx context.Context, s *session.Session) (string, error) {
	db.mu.Lock()
	last := db.seen.transactionIDs
	db.mu.Unlock()
	if time.Since(last.requested) < transactionIDInterval {
		return last.refusal, nil
	}
	result := transactionIDs{requested: time.Now()}
	if err := s.Exec(ctx, requestTransactionID); session.LimitExceeded(err) {
		result.refusal = session.Reason(err)
	} else if err != nil {
		return "", err
	}
	db.mu.Lock()
	db.seen.transactionIDs = result
	db.mu.Unlock()
	return result.refusal, nil
}
