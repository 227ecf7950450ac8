package faults_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"linuxha/internal/testbed/faults"
)

// databases has a value for each, which needs a tablespace, a locale or an extension on the host.
var databases = map[string]string{
	"postgres": "(select n from history)",
	"shop":     "upper('é')",
	"vault":    "digest('text', 'sha256')",
}

func login(host, user, database string) string {
	return fmt.Sprintf("host=%s port=5432 user=%s password=secret dbname=%s sslmode=disable", host, user, database)
}

// query runs one transaction on a new connection, and returns the first column of its results.
func query(ctx context.Context, dial faults.Dial, user, database, sql string) (column []string, err error) {
	config, err := pgconn.ParseConfig(login("127.0.0.1", user, database)) // dial has the real address
	if err != nil {
		return nil, err
	}
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) { return dial(config.Port) }
	conn, err := pgconn.ConnectConfig(ctx, config)
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		return nil, refusal // the rest of the text would crowd it out of the timeline
	} else if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, sql).ReadAll()
	for _, result := range results {
		for _, row := range result.Rows {
			column = append(column, string(row[0]))
		}
	}
	return column, err
}

// commit writes a row and reads the table, as an ordinary user.
func commit(database, value string) faults.Request {
	return func(ctx context.Context, dial faults.Dial, serial int) error {
		_, err := query(ctx, dial, "app", database, fmt.Sprintf("insert into writes values (%d, %s); select max(value) from writes", serial, value))
		return err
	}
}

// leakConnections takes every connection that an ordinary user can get, until it is killed.
func leakConnections(address string) {
	held := map[*pgconn.PgConn]bool{} // or the garbage collector would close them
	for {
		if conn, err := pgconn.Connect(context.Background(), login(address, "app", "shop")); err == nil {
			held[conn] = true
		} else {
			time.Sleep(300 * time.Millisecond)
		}
	}
}

// captureChanges reads the slot "feed". Like many such clients, it confirms the position of its
// last change and never that of a keepalive, for which a server's shutdown waits.
func captureChanges(address string) error {
	conn, err := pgconn.Connect(context.Background(), login(address, "dba", "postgres")+" replication=database")
	if err != nil {
		return err
	}
	server, position := conn.Frontend(), make([]byte, 8)
	server.Send(&pgproto3.Query{String: "START_REPLICATION SLOT feed LOGICAL 0/0"})
	for {
		if err := server.Flush(); err != nil {
			return err
		}
		message, err := server.Receive()
		if err != nil {
			return err
		}
		if data, ok := message.(*pgproto3.CopyData); ok {
			if data.Data[0] == 'w' {
				copy(position, data.Data[1:])
			} else {
				time.Sleep(20 * time.Millisecond) // a server that shuts down asks again at once
			}
			server.Send(&pgproto3.CopyData{Data: slices.Concat([]byte{'r'}, position, position, position, make([]byte, 9))})
		}
	}
}
