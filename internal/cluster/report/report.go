// Package report has the results of package readiness. It is separate so that API clients do not
// link the scheduler and the core.
package report

import (
	"slices"
	"time"
)

// Report is the readiness of a cluster at one moment.
type Report struct {
	Time  time.Time `json:"time"`  // when it was worked out
	Index uint64    `json:"index"` // of the state that it is about
	// Unknown says why nothing can be foreseen now, as without quorum. There are no scenarios then.
	Unknown string `json:"unknown,omitempty"`

	Services []Service `json:"services"` // in the order of the configuration
	// Singles has every node, network, cable, fence device, active tie-breaker and process, in that order.
	Singles []Scenario `json:"singles"`
	// Pairs are two failures at once, if they were asked for: any two nodes, and of the other
	// pairs those that do what neither failure does alone.
	Pairs []Scenario `json:"pairs,omitempty"`
	// Skipped counts the scenarios that a large cluster leaves no time for. Each can be asked for by itself.
	Skipped      int `json:"skipped,omitempty"` // deaths of processes
	SkippedPairs int `json:"skipped_pairs,omitempty"`

	// Stateless: no service needs quorum or fencing. Fencing then has only the nodes with a device.
	Stateless bool `json:"stateless,omitempty"`
	// FencingOptional: every service is stateless, or a database with promote_after. Fencing then
	// has only the nodes with a device, and those that cannot load a gate.
	FencingOptional bool `json:"fencing_optional,omitempty"`
	// Delays say why databases with promote_after = "sealing" would now wait as with "lease".
	Delays []string `json:"delays,omitempty"`
	// Volumes has what is known of each mirrored volume beyond the forecast, such as its last rehearsal.
	Volumes []VolumeNote `json:"volumes,omitempty"`

	Quorum  Quorum      `json:"quorum"`
	Fencing []FencePath `json:"fencing"` // by node
	Links   []Network   `json:"links"`
	Spare   Spare       `json:"spare"`
}

// VolumeNote is one fact about a mirrored volume.
type VolumeNote struct {
	Volume  string    `json:"volume"`
	Text    string    `json:"text"`
	Time    time.Time `json:"time,omitzero"` // when it was found
	Warning bool      `json:"warning,omitempty"`
}

// Service is a resource at the top of the configuration that is no fence device: a primitive, a
// group or a clone. A group serves when all its members run, a clone when one instance does,
// a promotable clone when one is promoted.
type Service struct {
	ID      string   `json:"id"`
	Name    string   `json:"name,omitempty"` // under which users know it, together with its virtual IPs
	Kind    string   `json:"kind"`           // primitive, group, clone, promotable
	Members []string `json:"members"`        // its primitives
	State   State    `json:"state"`
	On      []string `json:"on,omitempty"`     // nodes where it serves
	Copies  []string `json:"copies,omitempty"` // nodes of instances that are not promoted
	Next    string   `json:"next,omitempty"`   // where it would serve if its node failed
	// AddressOf is set for a virtual IP that belongs to another resource, which has the same Name.
	AddressOf string `json:"address_of,omitempty"`
	// StorageOf is likewise set for the mirror and the mounts of a volume.
	StorageOf string `json:"storage_of,omitempty"`
	// Ready: it serves, and comes back by itself after any single failure but that of a whole
	// network, from which no fail-over helps.
	Ready bool `json:"ready"`
	// Problem is a present problem, such as a crash loop, that keeps it from being ready.
	Problem string `json:"problem,omitempty"`
	// CheckTime is how long its checks can take to notice a fault that no monitor sees, such as a dead back end.
	CheckTime time.Duration `json:"check_time,omitempty"`
	// OnlyReported are its checks whose failure neither restarts nor moves it. CheckTime omits them.
	OnlyReported []string `json:"only_reported,omitempty"`
	// NotVerified is what no real request has verified, or a failover leaves behind. A report that is
	// neither fresh nor surveyed lacks the entries for sites, ports and directories.
	NotVerified []Unverified `json:"not_verified,omitempty"`
	// Unchecked are the members that have no health check, and whose monitor cannot see a hang.
	Unchecked []string `json:"unchecked,omitempty"`
	// UncheckedSites are the sites of its web server that no check requests. Only a fresh report has them.
	UncheckedSites []string `json:"unchecked_sites,omitempty"`
	// SitesUnknown is why those could not be listed.
	SitesUnknown string `json:"sites_unknown,omitempty"`
	// Spares are the online nodes that may take it over. In a large cluster, only the unfit ones.
	Spares []NodeFitness `json:"spares,omitempty"`
	// Stuck says why a service that is away does not come back by itself, or why clients may
	// not reach one that serves.
	Stuck *Effect `json:"stuck,omitempty"`
	// Worst is what the one of those failures does to it that harms it most, and WorstIf is that failure.
	Worst   *Effect `json:"worst,omitempty"`
	WorstIf Fault   `json:"worst_if,omitempty"`
}

// NodeFitness tells whether a node could serve a service, and what that rests on.
type NodeFitness struct {
	Node    string `json:"node"`
	Verdict string `json:"verdict"` // fit, unverified or unfit
	// Requests name the pages and commands that pass on the node. Only they verify the service.
	Requests []string `json:"requests,omitempty"`
	// FrontPages name the pages that pass there too, but may not need the application.
	FrontPages []string `json:"front_pages,omitempty"`
	// Verified has some of: prerequisites, validate, start, checks, ports, data.
	Verified   []string `json:"verified,omitempty"`
	Unverified []string `json:"unverified,omitempty"`
	Faults     []string `json:"faults,omitempty"`
	// LacksSlots are the replication slots of a database whose consumers could not continue on this node.
	LacksSlots []string `json:"lacks_slots,omitempty"`
	// Claimed is when the node last claimed the virtual IP. Its access may have ended since.
	Claimed time.Time `json:"claimed,omitzero"`
}

// State is how a service does now.
type State string

const (
	Serving   State = "serving"
	Away      State = "away"      // it should serve, and does not
	Stopped   State = "stopped"   // as people want it, or a ticket
	Stopping  State = "stopping"  // likewise, and that has not ended
	Unmanaged State = "unmanaged" // or in maintenance: the cluster leaves it alone
)

// Scenario is what follows from failures that happen at once.
type Scenario struct {
	Faults  []Fault  `json:"faults"`
	Text    string   `json:"text"`           // "beta fails"
	Outcome Outcome  `json:"outcome"`        // the worst of Effects
	Lost    []string `json:"lost,omitempty"` // nodes that are gone then: dead, or cut off
	Quorate bool     `json:"quorate"`        // the others go on deciding
	Then    string   `json:"then,omitempty"` // a sentence on what is left afterwards, or on what it depends
	// Effects has the services that notice it, worst first. All others stay as they are.
	Effects []Effect `json:"effects,omitempty"`
}

// Outcome is what becomes of a service.
type Outcome string

// The outcomes, from the best to the worst.
const (
	Stays    Outcome = "stays"
	Fewer    Outcome = "fewer"    // it serves on, with fewer instances
	Restarts Outcome = "restarts" // on the same node
	Moves    Outcome = "moves"    // to another node; of a promotable clone another instance is promoted
	Waits    Outcome = "waits"    // it is away until a person acts: nobody knows that its node is off, or it is unmanaged
	Stops    Outcome = "stops"    // it is away until something is mended: it has no place, or there is no quorum
)

// Effect is what a scenario does to one service.
type Effect struct {
	Service string   `json:"service"`
	Outcome Outcome  `json:"outcome"`
	To      []string `json:"to,omitempty"` // where it serves afterwards
	// Outage is the sum of Stages, for a service that restarts or moves.
	Outage time.Duration `json:"outage,omitempty"`
	Guess  bool          `json:"guess,omitempty"` // a stage has never been measured
	Stages []Stage       `json:"stages,omitempty"`
	Why    string        `json:"why,omitempty"` // it waits or stops, or what is wrong with an unfit node
	Mend   *Mend         `json:"mend,omitempty"`
	// Unfit: the cluster has only unfit nodes left for it, so it may not work there.
	Unfit bool `json:"unfit,omitempty"`
	// InPart: the unfit node fails only the sites in Why, and serves the others.
	InPart bool `json:"in_part,omitempty"`
	// EndsByItself is set if the service waits only for a replica to catch up, and not for a person.
	EndsByItself bool `json:"ends_by_itself,omitempty"`
}

// Stage is one part of an expected outage.
type Stage struct {
	Name  string        `json:"name"` // detect, fence, start (with the stops and promotions that it needs)
	Takes time.Duration `json:"takes"`
	Basis Basis         `json:"basis"`
}

// Basis is where a time comes from.
type Basis string

const (
	Configured Basis = "configured"
	Measured   Basis = "measured"
	Guessed    Basis = "guessed"
)

// Mend is a command that ends a trouble, shields from it, or shows more of it.
type Mend struct {
	Command string `json:"command"` // "ha node online beta"
	// Order is set where a program can offer a button for the command: online, maintenance-off
	// (of Node, of Resource, or of the cluster), manage, clear, cleanup, move (Resource to Node), fence-confirm.
	Order    string `json:"order,omitempty"`
	Resource string `json:"resource,omitempty"`
	Node     string `json:"node,omitempty"`
}

// Quorum is how near the cluster is to deciding nothing.
type Quorum struct {
	Voters  int    `json:"voters"`
	Present int    `json:"present"`
	MayFail int    `json:"may_fail"` // voters at once
	Text    string `json:"text"`     // "one may fail"
	// Risk says what becomes of a pair that is cut apart, if that is for good.
	Risk string `json:"risk,omitempty"`
}

// FencePath is how the others would make sure that a node is off.
type FencePath struct {
	Node     string        `json:"node"`
	Works    bool          `json:"works"`
	Why      string        `json:"why,omitempty"`      // not
	Devices  []string      `json:"devices,omitempty"`  // that would do it
	Watchdog bool          `json:"watchdog,omitempty"` // they would wait for its watchdog
	Takes    time.Duration `json:"takes,omitempty"`
	Basis    Basis         `json:"basis,omitempty"`
	// Proven is when these devices, set up as they are now, last really fenced it; absent: never.
	Proven time.Time `json:"proven,omitzero"`
	// Replaced is when another host joined under this name, if no fencing has been proven since.
	Replaced time.Time `json:"replaced,omitzero"`
	// Failed is when its last fencing failed, if nothing shows a repair since.
	Failed time.Time `json:"failed,omitzero"`
}

// Network is one link as all nodes hear it. GET /v1/hosts has each node's own view.
type Network struct {
	Link int      `json:"link"`           // from 1
	Up   []string `json:"up"`             // nodes that hear another one on it
	Down []string `json:"down,omitempty"` // nodes that are online, have an address on it, and hear nobody there
}

// Spare is the room that is left.
type Spare struct {
	// Fits: whichever node fails, the others have a place for all that it runs.
	Fits     bool       `json:"fits"`
	Text     string     `json:"text"`
	Capacity []Capacity `json:"capacity,omitempty"` // where nodes state any
}

// Capacity is how much of one thing a node has, and how much of that its services need.
type Capacity struct {
	Node  string `json:"node"`
	Name  string `json:"name"`
	Total int    `json:"total"`
	Used  int    `json:"used"`
}

// Rank orders the outcomes: a worse one has a higher rank.
func (o Outcome) Rank() int {
	return slices.Index([]Outcome{Stays, Fewer, Restarts, Moves, Waits, Stops}, o)
}

// Lasting tells whether the service does not come back by itself.
func (o Outcome) Lasting() bool { return o == Waits || o == Stops }

// Fails tells whether clients cannot count on a service after an effect, which may be nil.
func Fails(e *Effect) bool { return e != nil && (e.Outcome.Lasting() || e.Unfit) }

// FirstFailure returns the first effect of a scenario that Fails, or nil.
func FirstFailure(s *Scenario) *Effect {
	for i := range s.Effects {
		if Fails(&s.Effects[i]) {
			return &s.Effects[i]
		}
	}
	return nil
}

// Worse tells whether e harms its service more than other, which may be nil.
func (e *Effect) Worse(other *Effect) bool {
	switch {
	case other == nil:
		return true
	case e.Outcome.Lasting() || other.Outcome.Lasting():
		return !other.Outcome.Lasting()
	case e.Unfit != other.Unfit:
		return e.Unfit
	case e.Outage != other.Outage:
		return e.Outage > other.Outage
	}
	return e.Outcome.Rank() > other.Outcome.Rank()
}

// On returns what the scenario does to a service, nil if nothing.
func (s *Scenario) On(service string) *Effect {
	if i := slices.IndexFunc(s.Effects, func(e Effect) bool { return e.Service == service }); i >= 0 {
		return &s.Effects[i]
	}
	return nil
}

// Only returns the scenario without its effects on other services.
func (s Scenario) Only(service string) Scenario {
	e := s.On(service)
	if s.Effects, s.Outcome = nil, Stays; e != nil {
		s.Effects, s.Outcome = []Effect{*e}, e.Outcome
	}
	return s
}
