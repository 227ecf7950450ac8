package plugin

import (
	"context"
	"net"

	"linuxha/internal/core/event"
)

// DialTarget connects the source of a live migration to the Receiver of the same agent on its
// target, over the cluster's TLS port. resource is Operation.Resource. ctx bounds only the
// connecting; the connection is cut when the migration's grant ends. An error names the target and
// the cause, and can be shown to users as it is.
type DialTarget func(ctx context.Context, resource, target string) (net.Conn, error)

// Receiver is an Agent whose resources migrate over the cluster's port.
type Receiver interface {
	// Receive opens the local end of a connection from a migration's source. The daemon has checked
	// the grant; it copies both ways and closes the result. An error is passed to the source.
	Receive(ctx context.Context, resource string) (net.Conn, error)
}

// Concluder is an Agent whose migrations survive a restart of the daemon. Its migrate_from may be
// repeated.
type Concluder interface {
	// Conclude returns the result of a migrate_to that the previous daemon had begun. It starts no
	// migration, and returns within a minute.
	Conclude(op event.Operation) event.Result
}
