package replication

// Archive is what a node knows of the WAL archive. Only the agents of the other nodes read it.
type Archive struct {
	System string `json:"system"`
	// Timeline is the one along whose history the spans lie.
	Timeline uint32 `json:"timeline"`
	// History is that history, on a primary. Report.History does not reach the other nodes.
	History History `json:"history,omitempty"`
	// Done is the WAL that needs no archiving any more.
	Done []Span `json:"done,omitempty"`
	// Held is the WAL of earlier timelines that this node could archive.
	Held []Span `json:"held,omitempty"`
	// Histories is the timeline up to which the history files have been archived.
	Histories uint32 `json:"histories,omitempty"`
}

// Span is the WAL from one offset up to, and without, another.
type Span struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
}
