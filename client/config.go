package client

import (
	"context"
	"fmt"
	"time"
)

// ConfigView is the running configuration.
type ConfigView struct {
	Revision uint64 `json:"revision"`
	Config   Config `json:"config"`
	// RemovedDRBDFences return with their resources in an apply or a rollback. PUT ignores them.
	RemovedDRBDFences []DRBDFence `json:"removed_drbd_fences,omitempty"`
}

// Config returns the running configuration.
func (c *Client) Config(ctx context.Context) (*ConfigView, error) {
	var v ConfigView
	return &v, c.get(ctx, "/v1/config", &v)
}

// Plan is what a configuration would change.
type Plan struct {
	Base    uint64       `json:"base"` // revision that it was compared with
	Config  []Change     `json:"config"`
	Actions []PlanAction `json:"actions"`
	Moves   []PlanMove   `json:"moves"`
	Plan    *Schedule    `json:"plan,omitempty"`
	// Removes says what is taken away that a person has to allow in words.
	Removes []string `json:"removes,omitempty"`
	// Down and WhyDown are as in a Result. Applying such a configuration needs Order.Force.
	Down    []string          `json:"down,omitempty"`
	WhyDown map[string]string `json:"why_down,omitempty"`
	// Remarks are what is accepted, and worth knowing.
	Remarks []ConfigProblem `json:"remarks,omitempty"`
	// Images are the references with digests for the containers that have only a tag, by resource.
	Images map[string]string `json:"images,omitempty"`
}

// PlanMove is what happens to one primitive instance.
type PlanMove struct {
	Instance string   `json:"instance"`
	From     []string `json:"from,omitempty"`
	To       string   `json:"to,omitempty"`
	Role     string   `json:"role"`
	What     string   `json:"what"` // start, stop, move, restart, promote, demote, reload, keep
	Reason   string   `json:"reason,omitempty"`
	// Pending is set in a preview if the cluster would do this without the order too.
	Pending bool `json:"pending,omitempty"`
}

// PlanAction is one step, in an order in which they can happen.
type PlanAction struct {
	Kind     string `json:"kind"`
	Resource string `json:"resource,omitempty"`
	Node     string `json:"node,omitempty"`
	Detail   string `json:"detail,omitempty"` // of a fence: reboot, off, or on, which lets it run services
	Reason   string `json:"reason,omitempty"`
}

// Plan asks what cfg would change.
func (c *Client) Plan(ctx context.Context, cfg *Config) (*Plan, error) {
	var p Plan
	return &p, c.do(ctx, "POST", "/v1/plan", cfg, into(&p))
}

// Draft is a configuration as text. Numbered marks stand for its secrets.
type Draft struct {
	Text string `json:"text"`
	// Of identifies the configuration that the text began as. Only admins get it.
	Of string `json:"of,omitempty"`
}

// Former is a configuration that a node has kept.
type Former struct {
	Time     time.Time `json:"time"`
	Revision uint64    `json:"revision"`
	Change   string    `json:"change"`       // who made it, and why
	By       string    `json:"by,omitempty"` // the same in two fields; only from History
	Note     string    `json:"note,omitempty"`
	File     string    `json:"file"`
	Text     string    `json:"text,omitempty"` // only where this one was asked for
}

// History lists the configurations that the node has kept, oldest first.
func (c *Client) History(ctx context.Context) (kept []Former, err error) {
	err = c.get(ctx, "/v1/config/history", &kept)
	return kept, err
}

// Former returns one of them with its text.
func (c *Client) Former(ctx context.Context, revision uint64) (*Former, error) {
	var f Former
	return &f, c.get(ctx, fmt.Sprint("/v1/config/history/", revision), &f)
}

// RestoreHeader marks a request whose configuration comes from a backup or an earlier revision.
// That must work in an emergency even if it has a fence device that a new change may not add.
const RestoreHeader = "Ha-Restore"

type restoreKey struct{}

// Restoring marks the plans and requests made with the returned context as a restore or a rollback.
func Restoring(ctx context.Context) context.Context {
	return context.WithValue(ctx, restoreKey{}, true)
}

// IsRestoring reports whether ctx comes from Restoring.
func IsRestoring(ctx context.Context) bool { return ctx.Value(restoreKey{}) != nil }
