package plugin

import "linuxha/internal/core/event"

// Concluder is an Agent whose migrations survive a restart of the daemon. Its migrate_from may be
// repeated.
type Concluder interface {
	// Conclude returns the result of a migrate_to that the previous daemon had begun. It starts no
	// migration, and returns within a minute.
	Conclude(op event.Operation) event.Result
}
