package postgres

import (
	"context"
	"fmt"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
)

// originPatience is how long a job waits for an answer from the primary.
const originPatience = 20 * time.Second

// origin is the primary from which a job copies or rewinds.
type origin struct {
	*session.Session
	node string
	role conf.Replication // of the new copy, until it is consistent

	unreserved string // the first WAL segment that the copy may need, if the slot is younger than that
}

// lostWAL reports whether the primary has removed WAL that a rewound copy may need.
func (o origin) lostWAL(ctx context.Context) (bool, error) {
	return o.Holds(ctx, "select count(*) > 0 or (pg_stat_file("+session.Literal("pg_wal/"+o.unreserved)+`, true)).size is null
		from pg_replication_slots where slot_name = 'ha_rewind_' || pg_backend_pid() and wal_status = 'lost'`)
}

// openOrigin connects to an order's source, and fails unless that is the expected primary.
func (db database) openOrigin(ctx context.Context, order replication.Order) (origin, error) {
	if err := db.Dir.Claim(db.config.Name); err != nil {
		return origin{}, err
	}
	if _, err := db.upkeep(); err != nil {
		return origin{}, err
	}
	source, err := db.source(order.Source, copyName)
	if err != nil {
		return origin{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, originPatience)
	defer cancel()
	s, err := db.connectTo(ctx, order.Source)
	if err != nil {
		return origin{}, fmt.Errorf("connect to %s: %w", order.Source, err)
	}
	if err := db.checkOrigin(ctx, s, order); err != nil {
		s.Close()
		return origin{}, err
	}
	return origin{Session: s, node: order.Source, role: conf.Following(source)}, nil
}

func (db database) checkOrigin(ctx context.Context, s *session.Session, order replication.Order) error {
	server, err := s.Row(ctx, "select pg_is_in_recovery(), current_setting('server_version_num')::int / 10000")
	if err != nil {
		return err
	}
	if server.Number(1) != uint64(db.Version) {
		return fmt.Errorf("%s runs PostgreSQL %s, but this node has %d; install that version, and set version", order.Source, server[1], db.Version)
	}
	identity, err := s.Row(ctx, "IDENTIFY_SYSTEM")
	if err == nil && (server.Bool(0) || identity[0] != order.System || identity.Number(1) != uint64(order.Timeline)) {
		err = fmt.Errorf("%s is not the database's primary on timeline %d", order.Source, order.Timeline)
	}
	return err
}

// originLogin is what the last logins to a replica's source have shown.
type originLogin struct {
	next     time.Time
	refusals int // in a row
}

// tryOriginLogin reports if the source refuses the login of a rewind or rebuild. Streaming logs in to
// no database, so it works despite a login trigger, for example. The caller holds the mutex of ports.
func (db database) tryOriginLogin(source string) {
	const topic = "origin login"
	login := &db.ports.login
	if source == "" {
		*login = originLogin{}
		db.findings.set(topic)
		return
	}
	if login.next.IsZero() { // a new replica has just logged in, or has more urgent work
		login.next = time.Now().Add(glanceInterval)
	}
	if time.Now().Before(login.next) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), portPatience)
	defer cancel()
	connection, err := db.source(source, "ha")
	if err != nil {
		return
	}
	// pg_rewind opens an ordinary session, which loads libraries that a WAL sender does not.
	s, err := session.Open(ctx, connection)
	login.next = time.Now().Add(portInterval)
	if err == nil {
		s.Close()
		login.refusals = 0
		db.findings.set(topic)
		return
	}
	if !session.Refused(err) || session.Full(err) || session.Interrupted(err) {
		return
	}
	login.next = time.Now().Add(glanceInterval)
	// The primary repairs the cluster's role by itself, so one refusal shows nothing.
	if login.refusals++; login.refusals > 1 {
		db.findings.set(topic, replication.Finding{
			Kind: replication.CannotRecover,
			Text: fmt.Sprintf("%s refuses the login that a rewind or rebuild needs: %.200s", source, session.Reason(err)),
			Hint: "let the role " + conf.ReplicationRole + " log in to the database " + usualDatabase,
		})
	}
}
