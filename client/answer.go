package client

// Answer is what a request led to.
type Answer struct {
	Index  uint64   `json:"index,omitempty"`
	Error  *Refusal `json:"error,omitempty"`
	Result Result   `json:"result,omitzero"` // of an order
	// Problems are those of a configuration that was refused for them.
	Problems []ConfigProblem `json:"problems,omitempty"`
	Off      []string        `json:"off,omitempty"`         // who is left out when quorum is forced
	Lost     string          `json:"may_be_lost,omitempty"` // with them
	// Mistakes are those of a text that was refused for them, with their lines.
	Mistakes []*Mistake `json:"mistakes,omitempty"`
}

// Invalid refuses a configuration, with each thing that is wrong with it.
type Invalid struct {
	*Refusal
	Problems []ConfigProblem
}

func (i *Invalid) Unwrap() error { return i.Refusal }

// Refusals that come from the API itself.
const (
	RefusedUnknown   RefusalKind = "unauthenticated"
	RefusedForbidden RefusalKind = "forbidden"
	RefusedChanged   RefusalKind = "changed"     // If-Match names another revision
	RefusedUnmatched RefusalKind = "no-if-match" // it is needed, and missing
	RefusedNoRoute   RefusalKind = "no-route"    // this version has no such path or method
	RefusedBusy      RefusalKind = "busy"        // nothing was done; the request can be repeated
)
