// Package session runs the agent's queries on a PostgreSQL server.
package session

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// Session is one connection. It is not safe for concurrent use.
type Session struct {
	Database string
	conn     *pgconn.PgConn
}

// Row has the values of a result row as text. NULL is empty.
type Row []string

// runtime makes the agent's statements independent of the server's defaults. Its commits never wait
// for a replica.
var runtime = map[string]string{
	"search_path": "pg_catalog", "synchronous_commit": "local", "standard_conforming_strings": "on",
	"default_transaction_read_only": "off", "default_transaction_isolation": "read committed",
	"statement_timeout": "0", "idle_session_timeout": "0", "idle_in_transaction_session_timeout": "0", "lock_timeout": "0",
	"role": "none", "exit_on_error": "off", "local_preload_libraries": "",
}

// Open connects by a connection string.
func Open(ctx context.Context, connection string) (*Session, error) {
	config, err := pgconn.ParseConfig("passfile=/dev/null target_session_attrs=any " + connection)
	if err != nil {
		return nil, err
	}
	useHostAddresses(config)
	for name, value := range runtime {
		config.RuntimeParams[name] = value
	}
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return nil, err
	}
	s := &Session{config.Database, conn}
	var version int
	if fmt.Sscanf(conn.ParameterStatus("server_version"), "%d", &version); version >= 17 { // older ones refuse the name
		if err := s.Exec(ctx, "set transaction_timeout = 0"); err != nil {
			s.Close()
			return nil, err
		}
	}
	return s, nil
}

// ErrNoSuperuser counts as a refusal.
var ErrNoSuperuser = errors.New("its role is not a superuser")

// OpenSuperuser is Open for a role that must be a superuser.
func OpenSuperuser(ctx context.Context, connection string) (*Session, error) {
	s, err := Open(ctx, connection)
	if err == nil && s.conn.ParameterStatus("is_superuser") != "on" {
		s.Close()
		return nil, ErrNoSuperuser
	}
	return s, err
}

// CheckSuperuser fails unless the role is still a superuser. The setting is_superuser misses ALTER ROLE.
func (s *Session) CheckSuperuser(ctx context.Context) error {
	is, err := s.Holds(ctx, "select has_table_privilege('pg_catalog.pg_authid', 'truncate')")
	if err == nil && !is {
		return ErrNoSuperuser
	}
	return err
}

// WALSender makes a connection string that of a WAL sender. Such a session runs replication commands
// as well as SQL, and does not count against max_connections.
func WALSender(connection string) string { return connection + " replication=database" }

// Close ends the session.
func (s *Session) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	s.conn.Close(ctx)
}

// Usable reports whether the session can take another query.
func (s *Session) Usable() bool {
	return !s.conn.IsClosed() && !s.conn.IsBusy() && s.conn.TxStatus() == 'I'
}

// Rows runs statements and returns the rows of the last one.
func (s *Session) Rows(ctx context.Context, sql string) ([]Row, error) {
	results, err := s.conn.Exec(ctx, sql).ReadAll()
	if err != nil || len(results) == 0 {
		return nil, err
	}
	var rows []Row
	for _, values := range results[len(results)-1].Rows {
		row := make(Row, len(values))
		for i, value := range values {
			row[i] = string(value)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// Row runs a query that returns one row.
func (s *Session) Row(ctx context.Context, sql string) (Row, error) {
	rows, err := s.Rows(ctx, sql)
	if err != nil {
		return nil, err
	}
	if len(rows) != 1 {
		return nil, fmt.Errorf("a query returned %d rows instead of one", len(rows))
	}
	return rows[0], nil
}

// Exec runs statements.
func (s *Session) Exec(ctx context.Context, sql string) error {
	_, err := s.Rows(ctx, sql)
	return err
}

// Holds runs a query that returns a truth value.
func (s *Session) Holds(ctx context.Context, sql string) (bool, error) {
	row, err := s.Row(ctx, sql)
	return err == nil && row.Bool(0), err
}

// Removed reports whether a WAL sender's server has removed the WAL at a position. It ends the session.
func (s *Session) Removed(ctx context.Context, timeline uint32, lsn string) bool {
	defer s.Close()
	s.conn.Frontend().Send(&pgproto3.Query{String: fmt.Sprintf("START_REPLICATION PHYSICAL %s TIMELINE %d", lsn, timeline)})
	if s.conn.Frontend().Flush() != nil {
		return false
	}
	for {
		message, err := s.conn.ReceiveMessage(ctx)
		if err != nil {
			return false
		}
		switch m := message.(type) {
		case *pgproto3.ErrorResponse:
			return m.Code == undefinedFile
		case *pgproto3.ReadyForQuery, *pgproto3.CopyDone:
			return false
		case *pgproto3.CopyData:
			if len(m.Data) > 0 && m.Data[0] == 'w' {
				return false
			}
		}
	}
}

const (
	tooManyConnections = "53300"
	unknownDatabase    = "3D000"
	wrongState         = "55000"
	terminated         = "57P01"
	crashed            = "57P02"
	cannotConnectNow   = "57P03"
	unauthorized       = "28000"
	databaseDropped    = "57P04"
	limitExceeded      = "54000"
	undefinedFile      = "58P01"
)

// Refused reports whether a server that keeps running has sent the error.
func Refused(err error) bool {
	_, ok := errors.AsType[*pgconn.PgError](err)
	return ok && !hasCode(err, crashed, cannotConnectNow) || errors.Is(err, ErrNoSuperuser)
}

// Reason returns the server's message in an error, without the details of the connection.
func Reason(err error) string {
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		return refusal.Message
	}
	return err.Error()
}

// Unauthorized reports whether the role is missing, may not log in, or is not a superuser.
func Unauthorized(err error) bool {
	return hasCode(err, unauthorized) || errors.Is(err, ErrNoSuperuser)
}

// Full reports whether the server has refused a connection because it has too many.
func Full(err error) bool { return hasCode(err, tooManyConnections) }

// NoDatabase reports whether the database of a connection is missing or takes no connections.
func NoDatabase(err error) bool { return hasCode(err, unknownDatabase, wrongState) }

// LimitExceeded reports whether the server has reached a built-in limit, such as that of transaction IDs.
func LimitExceeded(err error) bool { return hasCode(err, limitExceeded) }

// Interrupted reports whether a working server has ended this one session.
func Interrupted(err error) bool { return hasCode(err, terminated, databaseDropped) }

func hasCode(err error, codes ...string) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.Contains(codes, refusal.Code)
}

// Bool returns a truth value. NULL is false.
func (r Row) Bool(i int) bool { return r[i] == "t" }

// Number returns a whole number. NULL is 0.
func (r Row) Number(i int) uint64 {
	n, _ := strconv.ParseUint(r[i], 10, 64)
	return n
}

// Literal quotes text for a query.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
