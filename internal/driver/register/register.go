// Package register is the interface of the stores that keep a tie-breaker's record.
package register

import (
	"context"
	"errors"
)

// ErrConflict is the result of a swap that found another version than the expected one.
var ErrConflict = errors.New("the record was changed by another writer")

// ScratchMark is part of the name of every record that a Check writes.
const ScratchMark = ".check-"

// Register keeps small records with compare-and-swap. Every method returns when ctx ends, even if
// the store hangs. A shared disk keeps one record, and ignores its name.
type Register interface {
	// Read returns the record and its version, or nil and "" if there is none.
	Read(ctx context.Context, name string) (data []byte, version string, err error)
	// Swap replaces the record if it still has that version; "" means that it must not exist.
	// After an error other than ErrConflict the swap may still take effect.
	Swap(ctx context.Context, name, version string, data []byte) error
	// Check fails if the store cannot be written, or ignores the condition of a swap. It leaves
	// the record of that name as it is.
	Check(ctx context.Context, name string) error
	// Identity is equal for clients that share their records, once a request has succeeded. It is
	// "" if the store's address alone decides that.
	Identity() string
	Close() error
}

// Redundant is a Register that keeps working when a part of it fails.
type Redundant interface {
	// Degraded describes the parts that failed in the last request. It is "" if all work.
	Degraded() string
}
