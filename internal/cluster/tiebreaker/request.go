package tiebreaker

import "time"

// Action is what a Request asks of the store.
type Action string

const (
	Read Action = "read"
	Swap Action = "swap"
	// Check tests, on a scratch record, that the store honours conditional writes.
	Check Action = "check"
)

// CheckRequests is how many times the store's timeout a Check may take.
const CheckRequests = 9

// Request is one call of the store. The driver answers it once, within its Limit, and
// never sends a swap twice.
type Request struct {
	ID     uint64
	Action Action
	Store  Store
	Name   string // of the record: the cluster's first lineage, 32 hex digits
	Slot   int    // 0 or 1: this node's area on a shared disk

	Version string // Swap: what the read returned; "": the record must not exist
	Data    []byte // Swap: the new record, at most MaxRecord bytes
}

// Limit is the time within which the driver answers.
func (q *Request) Limit() time.Duration {
	if q.Action == Check {
		return CheckRequests * q.Store.RequestTimeout()
	}
	return q.Store.RequestTimeout()
}

// MaxRecord is the size limit of an encoded record. With its header it fits one disk sector.
const MaxRecord = 440

// Answer is the result of a Request. After an Error, a swap may still take effect at any time.
type Answer struct {
	ID       uint64
	Data     []byte // Read: nil if there is no record
	Version  string // Read: "" if there is no record
	Conflict bool   // Swap: the record had another version, so this swap did not win
	Error    string // for display
	Degraded string // what fails although the store works: one disk of three, or the lookup of its name
}
