package client

import (
	"context"
	"time"
)

// Order is what a person wants done, in the words of the command line. The node works out the
// commands, so that the same Order can be previewed and given.
type Order struct {
	// Do is, for a resource: move, ban, clear, start, stop, manage, cleanup; for a node: standby, online,
	// fence, fence-confirm; for either or the cluster: maintenance, maintenance-off; for the
	// configuration: apply, rollback, confirm, take-back.
	Do       string        `json:"do"`
	Resource string        `json:"resource,omitempty"`
	Node     string        `json:"node,omitempty"`
	For      time.Duration `json:"for,omitempty"` // a hold ends then; a configuration is taken back unless confirmed

	Draft        *Draft `json:"draft,omitempty"`    // to apply
	Revision     uint64 `json:"revision,omitempty"` // to roll back to
	AllowRemoval bool   `json:"allow_removal,omitempty"`

	// Consent is that of a preview. With it the order is refused if its consequences are others by now.
	Consent string `json:"consent,omitempty"`
}

// Preview is what a change would do to services, and to their readiness.
type Preview struct {
	Effects []Effect  `json:"effects"`         // of the change itself, with its outages
	Risks   []Trouble `json:"risks,omitempty"` // what is away afterwards, or worse than now
}

// Consequences are what an order would do.
type Consequences struct {
	Preview
	Config   []Change   `json:"config,omitzero"` // of an order that replaces the configuration
	Warnings []*Mistake `json:"warnings,omitempty"`
	Removes  []string   `json:"removes,omitempty"` // what needs allow_removal
	Fences   []string   `json:"fences,omitempty"`  // nodes that the cluster would fence
	Moves    []PlanMove `json:"moves,omitempty"`
	// Consent stands for all of that but the times, risks and warnings.
	Consent string `json:"consent"`
}

// Order has the cluster carry out an order. It returns when the order is committed, which is
// before its resources have started or stopped: see Pending.
func (c *Client) Order(ctx context.Context, o Order) (*Answer, error) {
	var a Answer
	return &a, c.do(ctx, "POST", "/v1/orders", o, into(&a))
}

// Preview returns what an order would do, and changes nothing.
func (c *Client) Preview(ctx context.Context, o Order) (*Consequences, error) {
	var v Consequences
	return &v, c.do(ctx, "POST", "/v1/orders/preview", o, into(&v))
}

// Request has something done, and returns the log index at which it was.
func (c *Client) Request(ctx context.Context, r Request) (uint64, error) {
	var a Answer
	err := c.do(ctx, "POST", "/v1/request", r, into(&a))
	return a.Index, err
}

// ForceQuorum makes the answering node the only voter, and tells who is left out and what
// may be lost with them. With ask it only tells.
func (c *Client) ForceQuorum(ctx context.Context, by string, ask bool) (off []string, lost string, err error) {
	var a Answer
	err = c.do(ctx, "POST", "/v1/request", Request{By: by, ForceQuorum: true, Ask: ask}, into(&a))
	return a.Off, a.Lost, err
}
