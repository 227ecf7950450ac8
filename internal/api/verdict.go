package api

import "linuxha/internal/readiness"

// Verdict answers "must I do something now?". It is the most urgent trouble, or says that there is none.
type Verdict struct {
	Trouble
	Others []Trouble `json:"others,omitempty"` // the more urgent first; every warning of the status is among them
}

// Trouble is one line of a verdict.
type Trouble struct {
	Level  Level           `json:"level"`
	Code   string          `json:"code"`             // stable: ready, away, at-risk, or that of a Warning
	Object string          `json:"object,omitempty"` // the node, service or device
	Text   string          `json:"text"`             // "If beta fails now, orders stays away until you act."
	Detail string          `json:"detail,omitempty"` // why, and what to do
	Mend   *readiness.Mend `json:"mend,omitempty"`
}

// Level is how urgent a trouble is.
type Level string

const (
	LevelOK       Level = "ok"       // nothing to do
	LevelDegraded Level = "degraded" // all serves, but one more failure would hurt, or something needs a look
	LevelFailing  Level = "failing"  // a service is away now, or this node has no quorum
)
