package client

import (
	"context"
	"time"
)

// DrillRequest asks for a drill, or for what one would do.
type DrillRequest struct {
	Service string `json:"service"`
	Fence   bool   `json:"fence,omitempty"`   // have its node fenced, with all that runs there; needs an admin
	DryRun  bool   `json:"dry_run,omitempty"` // only tell the consequences
	// Watch is how long the service must run on its new node for the drill to pass; by default 30 s.
	Watch time.Duration `json:"watch,omitempty"`
	// Consent is that of a dry run. With it the drill is refused if its consequences are others by now.
	Consent string `json:"consent,omitempty"`
}

// DrillPlan is what a drill does. One that would not succeed is refused instead.
type DrillPlan struct {
	Drill      Drill    `json:"drill"`                // has an ID once it has begun
	Effects    []Effect `json:"effects"`              // on every service that notices it
	Afterwards []Effect `json:"afterwards,omitempty"` // what goes back by itself when it is over
	Risk       string   `json:"risk,omitempty"`       // what happens if it goes wrong, where that is more than a fail-over
	Consent    string   `json:"consent"`

	// LeftOut is what the drill does not test, such as sites that no check requests. Only a dry run has it.
	LeftOut []string `json:"left_out,omitempty"`
}

// Drill begins a drill, or tells what it would do.
func (c *Client) Drill(ctx context.Context, q DrillRequest) (*DrillPlan, error) {
	var p DrillPlan
	return &p, c.do(ctx, "POST", "/v1/drills", q, into(&p))
}

// Drills returns the drills that are kept, oldest first.
func (c *Client) Drills(ctx context.Context) (out []Drill, err error) {
	err = c.get(ctx, "/v1/drills", &out)
	return out, err
}
