package client

import (
	"context"
	"time"
)

// Order is what a person wants done, in the words of the command line. The node works out the
// commands, so that the same Order can be previewed and given.
type Order struct {
	// Do names the operation. Operations lists them, with the fields that each needs and takes.
	Do       string        `json:"do"`
	Resource string        `json:"resource,omitempty"`
	Node     string        `json:"node,omitempty"`
	Ticket   string        `json:"ticket,omitempty"`
	For      time.Duration `json:"for,omitempty"` // a hold ends then; a configuration is taken back unless confirmed

	Promoted  bool   `json:"promoted,omitempty"`   // ban only the promoted role
	Force     bool   `json:"force,omitempty"`      // accept that a service goes down, or moves to an unfit node
	IfSafe    bool   `json:"if_safe,omitempty"`    // refuse a standby that would leave a service down
	Update    bool   `json:"update,omitempty"`     // run the update hooks in a rolling reboot
	IfNeeded  bool   `json:"if_needed,omitempty"`  // reboot only the hosts that ask for it
	Off       bool   `json:"off,omitempty"`        // fence without a reboot
	TokenHash string `json:"token_hash,omitempty"` // of a join token, or of a token that gets a role

	Disk string `json:"disk,omitempty"` // the path of a volume's disk

	Right *Grant `json:"right,omitempty"` // to grant; or its name and optionally its kind, to revoke
	Part  string `json:"part,omitempty"`  // one of Openable

	Draft        *Draft  `json:"draft,omitempty"`    // to apply
	Config       *Config `json:"config,omitempty"`   // to apply, in place of a draft
	Revision     uint64  `json:"revision,omitempty"` // to roll back to
	Base         uint64  `json:"base,omitempty"`     // the revision that is to be replaced
	Note         string  `json:"note,omitempty"`     // for the event log
	AllowRemoval bool    `json:"allow_removal,omitempty"`

	// Consent is that of a preview. With it the order is refused if its consequences are others by now.
	Consent string `json:"consent,omitempty"`
}

// Operation describes one kind of order.
type Operation struct {
	Name    string     `json:"name"`
	Summary string     `json:"summary"`
	Role    AccessRole `json:"role"`  // the least that may give it
	Needs   []string   `json:"needs"` // fields of the order
	Takes   []string   `json:"takes"` // optional fields
	// Unavailable says why the cluster cannot carry it out yet.
	Unavailable string `json:"unavailable,omitempty"`
}

// Operations lists the orders that the daemon knows.
func (c *Client) Operations(ctx context.Context) (all []Operation, err error) {
	err = c.get(ctx, "/v1/operations", &all)
	return all, err
}

// Result is what an order came to when it was worked out.
type Result struct {
	// Resource and Node are those that it acts on: a ban is for the clone, and by default for the node that it runs on.
	Resource  string   `json:"resource,omitempty"`
	Node      string   `json:"node,omitempty"`
	Unchanged bool     `json:"unchanged,omitempty"` // there was nothing to do
	From      []string `json:"from,omitempty"`      // where the resource of a move, ban or restart was
	Rolling   []string `json:"rolling,omitempty"`   // the nodes of a rolling restart or reboot, in its order
	Down      []string `json:"down,omitempty"`      // services that the order takes down, although it does not ask for that
	// WhyDown has the reason for those of Down that keep a node, such as a database whose commits would wait.
	WhyDown map[string]string `json:"why_down,omitempty"`
	// Addresses are the virtual IPs that a move takes to another node, if its clone stays where it runs.
	Addresses []string `json:"addresses,omitempty"`
	// Interrupts names the services, or their parts, that serve now and that the order would take
	// down, on request or not. Only a preview has it.
	Interrupts []string `json:"interrupts,omitempty"`
	// Retried are those of Down that the cluster still tries on a node where their start has failed.
	Retried []string `json:"retried,omitempty"`
	// Stranded are the services that are still down when a standby is repeated.
	Stranded []string `json:"stranded,omitempty"`
	// Outages are the services of any node that are down before a standby, although they should run.
	Outages []string `json:"outages,omitempty"`
	// Gap names an instance that has to take over from a node in standby, and is not ready to.
	Gap string `json:"gap,omitempty"`
	// QuorumRisk says which services a shutdown of the node in standby would stop, by ending the quorum.
	QuorumRisk string `json:"quorum_risk,omitempty"`
	// LeftOut are the lost or fenced nodes that a rolling reboot leaves out.
	LeftOut []string `json:"left_out,omitempty"`
	// Uncommitted: a node without quorum has ended its own standby, so far only for stateless services.
	Uncommitted bool `json:"uncommitted,omitempty"`
	// SlotWarnings name the replication slots that would not be usable after the switchovers that it causes,
	// and the databases whose unlogged tables it would empty.
	SlotWarnings []string `json:"slot_warnings,omitempty"`
	// Problem says why the order does not have the effect that its name suggests.
	Problem     string   `json:"problem,omitempty"`
	Loss        string   `json:"loss,omitempty"`        // what a forced promotion gives up
	Constraints []string `json:"constraints,omitempty"` // that clear or move has removed
	Move        *Move    `json:"move,omitempty"`        // that clear has ended
	Ticket      *Ticket  `json:"ticket,omitempty"`      // as it is afterwards
	Rights      []Right  `json:"rights,omitempty"`      // that are granted or revoked
}

// Preview is what a change would do to services, and to their readiness.
type Preview struct {
	Effects []Effect  `json:"effects"`         // of the change itself, with its outages
	Risks   []Trouble `json:"risks,omitempty"` // what is away afterwards, or worse than now
	// Meanwhile is set if the risks end by themselves when the order's work is done, as in a rebuild.
	Meanwhile bool `json:"meanwhile,omitempty"`
}

// Consequences are what an order would do.
type Consequences struct {
	Preview
	Config   []Change   `json:"config,omitzero"` // of an order that replaces the configuration
	Warnings []*Mistake `json:"warnings,omitempty"`
	Removes  []string   `json:"removes,omitempty"` // what needs allow_removal
	Fences   []string   `json:"fences,omitempty"`  // nodes that the cluster would fence
	// PendingFences are those of them that it would fence without the order too.
	PendingFences []string   `json:"pending_fences,omitempty"`
	Moves         []PlanMove `json:"moves,omitempty"`
	Result        Result     `json:"result,omitzero"`
	// Consent stands for all of that but the times and warnings.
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
	return c.forceQuorum(ctx, Request{By: by, Ask: ask})
}

// ForceQuorumWithout is ForceQuorum, but is refused if it would leave out a node that is not in vouched.
func (c *Client) ForceQuorumWithout(ctx context.Context, by string, vouched []string) (off []string, lost string, err error) {
	return c.forceQuorum(ctx, Request{By: by, Vouched: append([]string{}, vouched...)}) // nil would vouch for every node
}

func (c *Client) forceQuorum(ctx context.Context, r Request) (off []string, lost string, err error) {
	var a Answer
	r.ForceQuorum = true
	err = c.do(ctx, "POST", "/v1/request", r, into(&a))
	return a.Off, a.Lost, err
}
