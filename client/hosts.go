package client

import (
	"context"
	"net/url"
	"time"
)

// HostQuestion is what one daemon asks another. An empty one asks only what it hears and does.
type HostQuestion struct {
	By      string      `json:"by,omitempty"` // who asks, for the event log; the server fills it in
	Links   *LinkChange `json:"links,omitempty"`
	Test    *AgentTest  `json:"test,omitempty"`
	Device  string      `json:"device,omitempty"`  // a fence device whose monitor the node is to call
	Since   time.Time   `json:"since,omitzero"`    // asks for the files of a report, with the log from then on
	Journal string      `json:"journal,omitempty"` // a resource whose unit's journal is wanted, up to its last failure there

	Unit *UnitQuestion `json:"unit,omitempty"`
	Log  *LogQuestion  `json:"log,omitempty"`
	Disk *DiskQuestion `json:"disk,omitempty"`

	Handover *HandoverQuestion `json:"handover,omitempty"`
	Volume   *VolumeRequest    `json:"volume,omitempty"`

	Tiebreaker *TiebreakerStore `json:"tiebreaker,omitempty"` // a store that the node is to test
	SBD        bool             `json:"sbd,omitempty"`        // asks whether sbd runs there
	Reload     string           `json:"reload,omitempty"`     // a database resource whose server is to read its files again
}

// HostView is what only a node's own daemon knows.
type HostView struct {
	Node       string            `json:"node"`
	Index      uint64            `json:"index"`                 // of the last entry applied there
	Addresses  []string          `json:"addresses"`             // by link
	Hears      map[string][]Link `json:"hears,omitempty"`       // by peer
	OnlyVoters bool              `json:"only_voters,omitempty"` // it is a satellite of a large cluster, and hears no other satellite
	InFlight   []string          `json:"in_flight,omitempty"`   // operations, as RESOURCE_ACTION_INTERVAL
	Tested     *AgentResult      `json:"tested,omitempty"`
	Journal    *Journal          `json:"journal,omitempty"`
	Log        *LogPart          `json:"log,omitempty"`
	Unit       *UnitFacts        `json:"unit,omitempty"`
	Disk       *DiskAnswer       `json:"disk,omitempty"`
	Tiebreaker *TiebreakerTest   `json:"tiebreaker,omitempty"`
	SBDRuns    *bool             `json:"sbd_runs,omitempty"`
	Reloaded   *Reloaded         `json:"reloaded,omitempty"`
	Files      map[string]string `json:"files,omitempty"` // of a report, by name
	Error      *Refusal          `json:"error,omitempty"` // why it does not answer

	Handover *HandoverView `json:"handover,omitempty"`
	Volume   *VolumeAnswer `json:"volume,omitempty"`

	// AddressLost: it has no quorum, and its host no longer has one of Addresses.
	AddressLost bool `json:"address_lost,omitempty"`
}

// Watches tells whether two nodes are meant to hear each other.
func (v *HostView) Watches(peer *HostView) bool {
	return v.Node != peer.Node && !(v.OnlyVoters && peer.OnlyVoters)
}

// Up tells whether the node and a peer hear each other on a link, counted from 0.
func (v *HostView) Up(peer string, link int) bool {
	for _, l := range v.Hears[peer] {
		if l.Link == link {
			return l.Up
		}
	}
	return false
}

// LinkChange gives a node other addresses. Its daemon starts anew with them; services go on.
type LinkChange struct {
	From   []string `json:"from"`              // those that it has
	To     []string `json:"to"`                // a network, as 10.0.3.0/24, stands for the node's address in it
	DryRun bool     `json:"dry_run,omitempty"` // only check the new addresses, and answer with them
}

// AgentTest runs one action of a resource's agent for a person.
type AgentTest struct {
	Resource string `json:"resource"`
	Action   string `json:"action"`
	Trace    bool   `json:"trace,omitempty"`
}

// AgentResult is what came of an AgentTest.
type AgentResult struct {
	Resource string        `json:"resource"`
	Node     string        `json:"node"`
	Action   string        `json:"action"`
	OK       bool          `json:"ok"`
	Code     int           `json:"code"`
	Outcome  string        `json:"outcome"`
	Output   string        `json:"output"`
	Took     time.Duration `json:"took"`
}

// Reloaded is the outcome of a reload of one database server.
type Reloaded struct {
	Running    bool     `json:"running"`                // false: the node has no server to reload
	NotInForce []string `json:"not_in_force,omitempty"` // what the server has not taken
}

// Journal is the end of the journal of a resource's systemd unit on one node.
type Journal struct {
	Unit  string   `json:"unit,omitempty"` // "": the resource is no unit there
	Lines []string `json:"lines,omitempty"`
}

// Hosts returns what each member hears and does.
func (c *Client) Hosts(ctx context.Context) (views []HostView, err error) {
	err = c.get(ctx, "/v1/hosts", &views)
	return views, err
}

// AskHost has the daemon of a member answer.
func (c *Client) AskHost(ctx context.Context, node string, q HostQuestion) (*HostView, error) {
	var v HostView
	return &v, c.do(ctx, "POST", "/v1/hosts/"+url.PathEscape(node), q, into(&v))
}
