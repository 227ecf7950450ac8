// Package request has what clients ask of the core, and its refusal. It is separate from event so
// that API clients do not link Raft.
package request

import "linuxha/internal/cluster"

// Request is one of its members.
type Request struct {
	// Commands are proposed as one entry, after the checks of their kinds; By
	// says who asked, for the event log.
	Commands []cluster.Command
	By       string
	// AllowRemoval: it is meant that a configuration takes away protection, or many
	// services at once (SAFETY.md#overrides). The API asks for it.
	AllowRemoval bool `json:",omitempty"`

	// Fence asks for a node to be fenced (Action off or reboot).
	Fence *FenceRequest
	// Confirm asserts that a node is off: an administrator's word (SAFETY.md#proof-of-off).
	Confirm string
	// Barrier waits until the state is as new as a majority's.
	Barrier bool
	// ForceQuorum makes this node the only voter (ha quorum force). With Ask nothing is
	// done: the reply says who is left out, and what may be lost.
	ForceQuorum bool
	Ask         bool `json:",omitempty"`
	// Vouched are the only nodes that ForceQuorum may leave out; nil: any that is silent.
	Vouched []string `json:",omitzero"`
	// EndStandby ends the standby of a node without quorum, for its stateless resources.
	EndStandby bool `json:",omitempty"`
	// Refresh probes a resource again ("" all) on a node ("" all).
	Refresh *cluster.HistoryForget
	// Transfer hands leadership to a node ("": any caught-up voter).
	Transfer *string
}

// FenceRequest asks for a fencing.
type FenceRequest struct {
	Node   string
	Action cluster.FencingAction
	Reason string
}

// Refusal is why a request was not carried out.
type Refusal struct {
	Kind cluster.RefusalKind
	Text string // what was wrong, and what to do
}

func (r *Refusal) Error() string { return r.Text }
