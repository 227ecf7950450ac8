// Package judge compares what ha says with what a client gets. It is a pure function of a Record,
// which holds only what a user can see, and it imports no other package of the product. A saved record
// therefore gives the same verdict without a lab. docs/internals/lab.md lists the rules.
package judge

import (
	"encoding/json"
	"fmt"
	"os"
	"time"
)

// Record is what was observed in one trial. All times count from the start of the observer, and each
// list is in the order of time. What precedes Begin is only context, and is not judged.
type Record struct {
	Row        string
	Begin, End time.Duration
	// Late is the longest time for which the observer itself got no CPU.
	Late time.Duration

	Steps    []Step
	Clients  []Client
	Statuses []Status
	Checks   []Report // of 'ha check'
	Readies  []Report // of 'ha ready'
	Messages []Message
	Alerts   []Alert
	History  []History

	Trial
}

// Trial is the part of a record that only a fault table fills, with its unclustered reference host.
type Trial struct {
	CheckTimeout time.Duration // of the service's health check
	Comparisons  []Comparison
	Moves        []time.Duration // when load reached another node
	Lost         string          // what an audit of the data has found
	Unstable     string          // which move or restart was useless
	// BesideDeadHost is set if the cluster cannot become ready for a further failure.
	BesideDeadHost bool

	Held    time.Duration // until then the cluster is compared with the reference host
	Undone  time.Duration // when the undo had completed, or 0
	Crashed time.Duration // when the trial's last fault cut the power of a node, or 0
}

// Step is a fault, a repair, or something that an administrator does.
type Step struct {
	Text string
	// At and Done enclose the command. Settled is when its effects had ended, or 0 if nobody waited for that.
	At, Done, Settled time.Duration
	// Detection is the time in which the manual says that ha notices the fault.
	Detection time.Duration `json:",omitempty"`
	// Unverified is set if 'ha ready' lists the broken part as not verified, so that no check sees the fault.
	Unverified bool `json:",omitempty"`
	// InDoubt is set if the manual says that ha cannot tell whether clients notice the fault.
	InDoubt bool `json:",omitempty"`

	// Planned is set for routine work that ha has accepted and completed.
	Planned bool `json:",omitempty"`
	// Preview has, for each service, the states that the preview of an accepted order allows afterwards.
	Preview map[string][]State `json:",omitempty"`
	// Forecast has each service's downtime for the loss of a host. It is nil unless 'ha ready' passed.
	Forecast map[string]time.Duration `json:",omitempty"`
	// Race is set for two orders that were given at nearly the same time, without consent to an outage.
	Race bool `json:",omitempty"`
}

// Client is one kind of request to a service.
type Client struct {
	Service, Name string
	Site          string `json:",omitempty"` // the host name, if the service has several sites
	Requests      Series
}

// Request is one use of a service. A success has the right content, or is a confirmed write.
type Request struct {
	At, Done time.Duration
	Error    string `json:",omitempty"`
	// ReferenceError is that of the same request to the reference host.
	ReferenceError string `json:",omitempty"`
}

// State is a value of named_services in 'ha status --json'.
type State string

const (
	Up      State = "up"
	AtRisk  State = "at-risk"
	Down    State = "down"
	Stopped State = "stopped"
	Unknown State = "unknown"
)

func (s State) isServed() bool { return s == Up || s == AtRisk }

// Status is one 'ha status' on a node. It has no headline if the node did not answer.
type Status struct {
	At, Done time.Duration
	Node     string
	Quorate  bool               `json:",omitempty"`
	Headline string             `json:",omitempty"`
	Absent   []string           `json:",omitempty"` // the nodes that it does not show as online
	Services map[string]Service `json:",omitempty"`
}

// Service is what a status says about one service.
type Service struct {
	State       State
	On          []string `json:",omitempty"`
	NeedsAction bool     `json:",omitempty"`
	Partial     bool     `json:",omitempty"` // it serves only some sites
}

// Report is the result of 'ha check' or 'ha ready' on a node.
type Report struct {
	At, Done time.Duration
	Node     string
	Green    bool
	Text     string
}

// Message is one delivery of a service's state to a webhook.
type Message struct {
	At, Since   time.Duration // when it arrived, and the time that it bears
	ID          string
	Service     string
	State       State
	NeedsAction bool   `json:",omitempty"`
	SeenFrom    string `json:",omitempty"`
	Summary     string
	Hint        string `json:",omitempty"`
}

// Alert is one alert that was posted to Alertmanager's API.
type Alert struct {
	At, Ends time.Duration
	Service  string
	State    State
	Labels   map[string]string
}

// History is what 'ha availability' and the timeline show for a service.
type History struct {
	At      time.Duration
	Service string
	Outages []Outage
	Unknown []Period // in which ha says that it cannot tell
}

// Outage is a recorded downtime. Least and Most differ if it is given as a range.
type Outage struct {
	Site        string `json:",omitempty"` // if only that one was down
	Began       time.Duration
	Least, Most time.Duration
	Why         string
}

// Period is a span of the record's time.
type Period struct{ From, To time.Duration }

func (p Period) length() time.Duration { return p.To - p.From }

func (p Period) contains(at time.Duration) bool { return p.From <= at && at <= p.To }

// overlap is negative if the periods lie apart.
func (p Period) overlap(q Period) time.Duration { return min(p.To, q.To) - max(p.From, q.From) }

// Save writes the record to a file.
func (r *Record) Save(path string) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o644)
}

// Load reads a saved record.
func Load(path string) (*Record, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	r := &Record{}
	if err := json.Unmarshal(text, r); err != nil {
		return nil, fmt.Errorf("read the record %s: %w", path, err)
	}
	return r, nil
}
