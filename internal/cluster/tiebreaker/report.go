package tiebreaker

import "time"

// Reach is how well one node reaches the store. The zero value: not tried yet, or not known.
type Reach struct {
	Good    bool          // its last request was answered
	Failing bool          // its last request failed
	Latency time.Duration // of the last answer, in whole milliseconds
	// Excluded: it reads the active record, but could not take it. It is not listed or has no
	// vote, or the record is invalid.
	Excluded bool
}

// Report is one node's view of the tie-breaker, for status.
type Report struct {
	Self  Reach
	Peer  Reach  // of the other node, while its heartbeats arrive
	Error string // why Self is failing

	Degraded string // of this node's last Answer: the store works, but has lost its redundancy

	// The record as last read or written. Listed is nil unless it is the active one and valid.
	Listed  []string  // the nodes that may continue alone
	Since   time.Time // when Listed last changed
	Invalid string    // why the record that was read does not count; "" if it does, or none was read

	Holds bool // this node has taken the record for itself
}
