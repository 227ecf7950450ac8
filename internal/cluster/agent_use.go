package cluster

import (
	"fmt"
	"time"
)

// AgentUse is a use of an agent that a node is asked about: could it run this here?
type AgentUse struct {
	Resource   string   `json:"resource"`
	Agent      Agent    `json:"agent"`
	Params     []NVPair `json:"params,omitempty"`
	Promotable bool     `json:"promotable,omitempty"` // its instances are to be promoted
	// Timeouts say how long its actions may take, by name; none from an older node.
	Timeouts map[string]time.Duration `json:"timeouts,omitempty"`
	// Checks are health checks that are about to be configured. With Try the node runs them, if
	// the resource is active there.
	Checks []Check `json:"checks,omitempty"`
	Try    bool    `json:"try,omitempty"`
	// New: the running configuration does not have the resource, so no node has probed it.
	New bool `json:"new,omitempty"`
	// Adopt asks whether the node's data could replace the resource's database.
	Adopt bool `json:"adopt,omitempty"`
	// Resolve asks only for the digest of a container's tag. It is set on all uses of a question, or on none.
	Resolve bool `json:"resolve,omitempty"`
	// Validate asks only that the node runs the resource's configured validate command, looks again at
	// what it could not start, and commits the results. It is set on all uses of a question, or on none.
	Validate bool `json:"validate,omitempty"`
}

// HostAnswer is what a node says of itself when it is asked about uses of agents.
type HostAnswer struct {
	Problems []AgentProblem `json:"problems,omitempty"`
	Zone     string         `json:"zone"` // what its local time is ahead of UTC: "+02:00"

	Images []ImageAnswer `json:"images,omitempty"`
	Index  uint64        `json:"index,omitempty"` // of a state that has the results of the validate commands
}

// ImageAnswer is what a container's tag stands for, as one node sees it.
type ImageAnswer struct {
	Resource string    `json:"resource"`
	Digest   string    `json:"digest,omitempty"`   // in the registry
	Problem  string    `json:"problem,omitempty"`  // why there is no Digest
	LocalID  string    `json:"local_id,omitempty"` // of the node's own image with that tag, if there is no Digest
	Created  time.Time `json:"created,omitzero"`   // of that image
}

// AgentProblem is what a node finds wrong with a use, or worth knowing of it.
type AgentProblem struct {
	Resource  string `json:"resource"`
	Parameter string `json:"parameter,omitempty"` // the one to blame; "": the agent itself
	Text      string `json:"text"`
	Hint      string `json:"hint,omitempty"`
	Remark    bool   `json:"remark,omitempty"` // it could run all the same
	Unsafe    bool   `json:"unsafe,omitempty"` // it is refused even if other nodes could run it
	// Breaks marks a remark about a change that would end a resource that works on this node. The change
	// is refused if all nodes make that remark.
	Breaks bool `json:"breaks,omitempty"`
	// Lacks marks a remark about a prerequisite without which a start would fail now.
	Lacks Prerequisite `json:"lacks,omitempty"`
	// Path is the missing file, if only a mount of one of its directories could supply that.
	Path string `json:"path,omitempty"`
	// Code identifies the problems that a command handles itself.
	Code string `json:"code,omitempty"`
}

// The codes of remarks.
const (
	UnitEnabled  = "unit-enabled"  // systemd starts a unit at boot
	AlreadyRuns  = "already-runs"  // a new resource is active before the cluster has started it
	ShortTimeout = "short-timeout" // an operation has less time than systemd would give the unit
	VRRPCaveat   = "vrrp-caveat"   // a VRRP address may have several holders
	ProjectLacks = "project-lacks" // a node lacks the files or images of a Compose project
)

// Prerequisite tells who could supply what a node lacks.
type Prerequisite string

const (
	// FromAdministrator: no resource would supply it, like a program in /usr/sbin.
	FromAdministrator Prerequisite = "administrator"
	// FromResource: a resource that starts earlier might, like a file on a shared disk.
	FromResource Prerequisite = "resource"
)

// Public words the problem for every role. An error in a parameter may quote a secret.
func (p AgentProblem) Public() string {
	if p.Parameter == "" || p.Remark {
		return p.Text
	}
	return fmt.Sprintf("its parameter %s does not work there ('ha plan' says why)", p.Parameter)
}

// OwnAddressRemedy is the hint for a resource whose address belongs to a host.
const OwnAddressRemedy = "give the resource an unused address; if this one is meant to move, remove it from the host and from its network configuration ('ip address del'), and the cluster will add it"
