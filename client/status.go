package client

import (
	"context"
	"slices"
	"time"
)

// Status is the cluster as one node sees it.
type Status struct {
	Cluster  string    `json:"cluster"`
	Node     string    `json:"node"` // who answers
	Time     time.Time `json:"time"`
	Index    uint64    `json:"index"`    // of the last entry applied there
	Revision uint64    `json:"revision"` // of the configuration
	Quorate  bool      `json:"quorate"`
	Behind   bool      `json:"behind,omitempty"` // it has quorum, but its state disk keeps it from applying the latest decisions
	AsOf     time.Time `json:"as_of,omitzero"`   // without quorum: when what is shown of other nodes was last known to be true
	Leader   string    `json:"leader,omitempty"`
	Lineage  string    `json:"lineage"`

	// Level is the cluster's health, and Problems are the reasons, the most urgent first.
	Level    Level     `json:"level,omitempty"`
	Problems []Warning `json:"problems,omitempty"`

	// Headline says what clients get, and whether an administrator is needed. NamedServices has that
	// for each service. Daemons up to version 0.7 send neither.
	Headline      string         `json:"headline,omitempty"`
	NamedServices []NamedService `json:"named_services,omitempty"`
	// Label has the level of the headline, and a summary that fits into the title of a window.
	Label Label `json:"label,omitzero"`

	Nodes     []Node          `json:"nodes"`
	Resources []Resource      `json:"resources"`
	Services  []ServiceStatus `json:"services,omitempty"`
	Databases []Database      `json:"databases,omitempty"`
	Volumes   []Volume        `json:"volumes,omitempty"`
	Failures  []Failure       `json:"failures,omitempty"`
	Fencings  []Fencing       `json:"fencings,omitempty"` // open ones, newest last
	// Uncommitted are fencings that the answering node has begun without quorum, ended ones too.
	Uncommitted []Fencing `json:"uncommitted_fencings,omitempty"`
	Tickets     []Ticket  `json:"tickets,omitempty"`
	Moves       []Move    `json:"moves,omitempty"`    // asked for and not yet done
	Moved       []Move    `json:"moved,omitempty"`    // stay where they were moved to
	Restarts    []Restart `json:"restarts,omitempty"` // under way
	Reboot      *Reboot   `json:"reboot,omitempty"`   // a rolling reboot, under way or halted
	Devices     []Device  `json:"devices,omitempty"`
	Warnings    []Warning `json:"warnings,omitempty"` // the problems that the other fields do not show
	Stop        *Stop     `json:"stop,omitempty"`     // the whole cluster stops

	// FencingOptional: every service is stateless, or a database with promote_after.
	FencingOptional bool `json:"fencing_optional,omitempty"`

	Tiebreaker *Tiebreaker `json:"tiebreaker,omitempty"` // absent if none is configured or active

	Idle  []string   `json:"idle,omitempty"`  // resources that should run, and are stopped
	Holds []Deadline `json:"holds,omitempty"` // maintenance, standby and bans
	Trial *Trial     `json:"trial,omitempty"` // the configuration is yet to be confirmed
}

// Stop is how far the stop of the whole cluster has come.
type Stop struct {
	Done  bool   `json:"done"`            // everything has stopped, and the daemons end
	Waits string `json:"waits,omitempty"` // for what it waits
}

// Node is one node. State is what Pacemaker's users know: online, offline,
// unclean, pending; without quorum a node that is not heard is unclean. Standby and Maintenance come on top.
type Node struct {
	Name        string    `json:"name"`
	State       string    `json:"state"`
	Label       Label     `json:"label,omitzero"`
	Since       time.Time `json:"since"` // zero if the node that answers does not know
	Reason      string    `json:"reason,omitempty"`
	Standby     bool      `json:"standby,omitempty"`
	Maintenance bool      `json:"maintenance,omitempty"`
	Detached    bool      `json:"detached,omitempty"`   // offline, and Running was left running there
	Bypassed    bool      `json:"bypassed,omitempty"`   // unclean, but no service waits for its fencing
	Revoked     []string  `json:"revoked,omitempty"`    // the databases that were taken from it without fencing
	Suspect     bool      `json:"suspect,omitempty"`    // unclean, and its fencing has not begun: it may return with its services
	Restarting  bool      `json:"restarting,omitempty"` // pending, because its daemon restarts; its services keep running
	Silent      bool      `json:"silent,omitempty"`     // pending, because its heartbeats have stopped; it is lost unless they return within the dead time
	Leaving     bool      `json:"leaving,omitempty"`    // online, and stopping its services because its daemon was asked to stop
	Stale       bool      `json:"stale,omitempty"`      // offline is only its last known state: the node that answers has no quorum
	Leader      bool      `json:"leader,omitempty"`
	Voter       bool      `json:"voter,omitempty"`
	NoVote      bool      `json:"no_vote,omitempty"` // it has vote = false; it is still a Voter while the others need its vote
	Witness     bool      `json:"witness,omitempty"`
	Version     string    `json:"version,omitempty"`
	Addresses   []string  `json:"addresses,omitempty"` // by link
	Running     []string  `json:"running,omitempty"`   // primitive instances
	Starting    []string  `json:"starting,omitempty"`  // primitive instances that may be active there, and are not known to be
	Reachable   bool      `json:"reachable"`           // by the node that answers
	Unwatched   bool      `json:"unwatched,omitempty"` // it and the node that answers are satellites of a large cluster: it has no links, and is reachable by the voters' word
	Links       []Link    `json:"links,omitempty"`     // as the node that answers sees them
}

// Link is one link from the answering node to another.
type Link struct {
	Link    int           `json:"link"`
	Up      bool          `json:"up"`
	Age     time.Duration `json:"age"` // since last heard; 0 if it never was
	Loss    float64       `json:"loss"`
	Blocked bool          `json:"blocked,omitempty"` // heartbeats arrive, but TCP between the two nodes does not pass
}

// Resource is one configured resource; collectives have Members.
type Resource struct {
	ID    string `json:"id"`
	Kind  string `json:"kind"`
	Agent string `json:"agent,omitempty"`
	// State is stopped, starting, started, unpromoted, promoted, demoting, stopping; failed, blocked (it could not be
	// stopped), unknown (it may run on an unclean node, or the node that answers has no quorum);
	// partial: not the same everywhere.
	State       string     `json:"state"`
	On          []Instance `json:"on,omitempty"`
	Starting    []string   `json:"starting_on,omitempty"` // nodes
	Managed     bool       `json:"managed"`
	Maintenance bool       `json:"maintenance,omitempty"` // nobody watches it
	Target      string     `json:"target,omitempty"`      // target role, if set
	Members     []Resource `json:"members,omitempty"`

	Checks  []CheckStatus `json:"checks,omitempty"`  // in the order of the configuration
	Address string        `json:"address,omitempty"` // of a virtual IP

	// Takeover is "vrrp" for such a virtual IP. On then has its holder, and any speaker that has failed.
	Takeover    string   `json:"takeover,omitempty"`
	Backups     []string `json:"backups,omitempty"`      // the nodes that do not hold the address, and could serve it
	Unfit       []string `json:"unfit,omitempty"`        // those whose speaker runs, but whose service, checks or interfaces fail
	HeldOutside bool     `json:"held_outside,omitempty"` // a VRRP router that is no node of this cluster holds it

	Backends []Backend `json:"backends,omitempty"` // of a balanced virtual IP

	Containers []Container `json:"containers,omitempty"` // of a Compose project, on the node that runs it

	// Of a guest.
	Migration *Migration          `json:"migration,omitempty"`
	Migrated  *Migrated           `json:"migrated,omitempty"`
	Declined  []DeclinedMigration `json:"declined_migrations,omitempty"`
}

// Backend is a node's part in the balancer of a virtual IP.
type Backend struct {
	Node  string `json:"node"`
	State string `json:"state"` // serving, draining, unhealthy, unreachable, or broken (it cannot forward)
	Share int    `json:"share"` // of the new connections, in per cent

	Connections int       `json:"connections,omitempty"`  // that a drain still waits for
	Until       time.Time `json:"until,omitzero"`         // the end of the drain
	Reason      string    `json:"reason,omitempty"`       // why it is broken
	Unreached   []string  `json:"unreached,omitempty"`    // the nodes that it does not reach on the clients' network
	ClosedPorts []uint16  `json:"closed_ports,omitempty"` // balanced ports on which its server does not listen
}

// Instance is where a primitive is active.
type Instance struct {
	Node      string `json:"node"`
	Role      string `json:"role"`
	Unknown   bool   `json:"unknown,omitempty"`   // it may run there: the node is unclean or detached, or the one that answers has no quorum
	Failed    string `json:"failed,omitempty"`    // the operation that failed there last, if none has succeeded since
	Degraded  bool   `json:"degraded,omitempty"`  // its agent reports OCF_DEGRADED
	Stopping  bool   `json:"stopping,omitempty"`  // it is being stopped or, if it is promoted, demoted
	Unhealthy string `json:"unhealthy,omitempty"` // why a health check fails
	Paused    bool   `json:"paused,omitempty"`    // the guest is paused, by an administrator or for an overdue handover
	Unwatched string `json:"unwatched,omitempty"` // why only the guest's process is watched

	// ServesInPart: Failed is FailedCheck, but the instance still serves another site, or is only overloaded.
	ServesInPart bool `json:"serves_in_part,omitempty"`
}

// FailedCheck is Instance.Failed if a health check fails, but no operation has.
const FailedCheck = "check"

// FailedHandover is Instance.Failed while a migration that has not failed yet keeps a guest paused for too long.
const FailedHandover = "handover"

// ServiceStatus is a top-level resource as a whole, as its clients see it. Fence devices are not services.
type ServiceStatus struct {
	ID        string       `json:"id"`
	Kind      string       `json:"kind"`    // primitive, group, clone, promotable
	Members   []string     `json:"members"` // the primitives that it needs
	State     ServiceState `json:"state"`
	Label     Label        `json:"label,omitzero"`
	Level     Level        `json:"level,omitempty"`     // by its worst problem
	Wanted    bool         `json:"wanted"`              // it should run
	Stateless bool         `json:"stateless,omitempty"` // it needs neither quorum nor fencing
	Unmanaged bool         `json:"unmanaged,omitempty"` // or in maintenance: it is not recovered, and State may be outdated
	Unserved  string       `json:"unserved,omitempty"`  // why the clients of its virtual IP are not served, although that runs
	Serves    string       `json:"serves,omitempty"`    // of a virtual IP: the service behind it
	Volume    string       `json:"volume,omitempty"`    // of the mirror and the mounts of a volume: its ID

	Name   string `json:"name,omitempty"`    // of the NamedService to which it belongs
	AtRisk string `json:"at_risk,omitempty"` // the reason, if that service is at risk

	On             []string `json:"on,omitempty"`              // nodes where it runs; of a promotable clone, the primaries
	Replicas       []string `json:"replicas,omitempty"`        // nodes with an unpromoted instance
	MaybeOn        []string `json:"maybe_on,omitempty"`        // nodes where it may run unseen
	StoppedMembers []string `json:"stopped_members,omitempty"` // at the end of a group, stopped by an administrator
}

// ServiceState is whether a service runs.
type ServiceState string

const (
	ServiceUp       ServiceState = "up"
	ServiceDegraded ServiceState = "degraded" // it runs, but an instance is degraded, unknown, failed or missing after failures
	ServiceDown     ServiceState = "down"     // it should serve its clients, and does not
	ServiceStopped  ServiceState = "stopped"  // on purpose: by a target role, a ticket or a stop of the cluster
	ServiceStopping ServiceState = "stopping" // likewise, and that has not ended
	ServiceUnknown  ServiceState = "unknown"  // it may run where the node that answers cannot see it
)

// Failure is a failed operation that has not been cleaned up. Every fail count has one.
type Failure struct {
	Resource  string    `json:"resource"`
	Node      string    `json:"node"`
	Operation string    `json:"operation"`
	RC        int       `json:"rc"`               // or UnknownRC
	Reason    string    `json:"reason,omitempty"` // what the agent said
	Outcome   string    `json:"outcome"`          // that, or what its exit code means
	Time      time.Time `json:"time"`
	Count     string    `json:"count,omitempty"` // fail count
	Bars      bool      `json:"bars,omitempty"`  // the resource's fail counts keep it off the node
	// Checked: it is the monitor of a resource with health checks, whose failures count as its own.
	Checked bool `json:"checked,omitempty"`
}

// UnknownRC is the exit code of a failure of which only the fail count is left.
const UnknownRC = -1

// Device is one fence device: whom it can fence, and whether it works.
type Device struct {
	ID       string    `json:"id"`
	Agent    string    `json:"agent"`
	State    string    `json:"state"`                 // works, fails, doubtful (its last call for a node failed), lies (called a node off that was not), unsafe (never used), unknown (not asked yet, or no quorum)
	Error    string    `json:"error,omitempty"`       // why it fails
	Watched  []string  `json:"watched_on,omitempty"`  // nodes that run its recurring monitor
	Fences   []string  `json:"fences,omitempty"`      // nodes that it can fence
	Maybe    []string  `json:"may_fence,omitempty"`   // nodes that it is tried for last: it has not said
	Check    string    `json:"host_check,omitempty"`  // how that is known: static-list, dynamic-list, status, none
	Unfences bool      `json:"unfences,omitempty"`    // a joining node needs its "on"
	Levels   []string  `json:"levels,omitempty"`      // where levels decide: NODE:LEVEL
	Asked    time.Time `json:"answer_of,omitzero"`    // when it said last what it had not said before
	By       string    `json:"asked_by,omitempty"`    // node that asked it
	Limit    int       `json:"action_limit,omitzero"` // calls at once; -1: no limit
}

// Warning is a problem, with what to do about it. docs/reference/problems.md lists them.
type Warning struct {
	Code     string `json:"code"`              // stable
	Alias    string `json:"alias,omitempty"`   // the code that 'ha check' shows, if it differs
	Object   string `json:"object,omitempty"`  // the node, resource, device or link, if it concerns one
	Service  string `json:"service,omitempty"` // that it concerns
	Severity string `json:"severity"`
	Level    Level  `json:"level,omitempty"`
	Text     string `json:"text"`
	Hint     string `json:"hint,omitempty"`
	Fix      *Mend  `json:"fix,omitempty"`
	Runbook  string `json:"runbook,omitempty"` // a page of the installed manual, with an anchor
}

// The severities of problems.
const (
	SeverityWarning = "warning"
	SeverityError   = "error" // needs action now
)

// PromotedOn lists the nodes where r, or a member of it, is promoted.
func (r *Resource) PromotedOn() (nodes []string) {
	for _, i := range r.On {
		if i.Role == "promoted" {
			nodes = append(nodes, i.Node)
		}
	}
	for i := range r.Members {
		nodes = append(nodes, r.Members[i].PromotedOn()...)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// Status returns the cluster as the daemon sees it.
func (c *Client) Status(ctx context.Context) (*Status, error) {
	var s Status
	return &s, c.get(ctx, "/v1/status", &s)
}

// WatchStatus calls take now and whenever something changed, until take fails
// or ctx ends.
func (c *Client) WatchStatus(ctx context.Context, take func(*Status) error) error {
	return c.do(ctx, "GET", "/v1/status?watch=1", nil, lines(take))
}

// Pending is what the cluster still has to do.
type Pending struct {
	Waits []string `json:"waits"` // for people; none: the cluster is at rest
	// Blocked are those of Waits that last until a lost node returns, or is confirmed off by an administrator.
	Blocked []string `json:"blocked,omitempty"`
}

// Pending returns what the cluster still has to do.
func (c *Client) Pending(ctx context.Context) (*Pending, error) {
	var p Pending
	return &p, c.get(ctx, "/v1/pending", &p)
}

// Situation is what a node knows, whole but for what grows with time and what is
// secret: Pacemaker's tools answer from it.
type Situation struct {
	Node    string `json:"node"` // who answers
	Leader  string `json:"leader,omitempty"`
	Quorate bool   `json:"quorate"`
	State   *State `json:"state"` // without events and tokens
	// When the configuration was last changed, and by whom, as far back as events go.
	Changed   time.Time `json:"changed,omitzero"`
	ChangedBy string    `json:"changed_by,omitempty"`
}

// Situation returns what the daemon's node knows, with or without what ran where.
func (c *Client) Situation(ctx context.Context, history bool) (*Situation, error) {
	path := "/v1/situation"
	if !history {
		path += "?history=0"
	}
	var v Situation
	return &v, c.get(ctx, path, &v)
}

// State returns the whole replicated state.
func (c *Client) State(ctx context.Context) (*State, error) {
	var s State
	err := c.get(ctx, "/v1/state", &s)
	return &s, err
}
