// Package timeline reads the past out of the replicated state: where everything ran, what was
// away and for how long, how each fail-over went, and who ordered what.
package timeline

import (
	"time"

	"linuxha/internal/cluster"
)

// Timeline is what happened between two moments. All its lists have the oldest first.
type Timeline struct {
	From      time.Time       `json:"from"`
	To        time.Time       `json:"to"`
	Nodes     []Lane          `json:"nodes"`
	Services  []Lane          `json:"services"`
	Outages   []Outage        `json:"outages"`
	Failovers []Failover      `json:"failovers"`
	Orders    []Order         `json:"orders"`
	Drills    []cluster.Drill `json:"drills"`
	// SiteOutages are those of single sites, while their service served others.
	SiteOutages []Outage `json:"site_outages,omitempty"`
	// Sites are those that have been down for longer than their service since From. Their figures include its outages.
	Sites []Availability `json:"sites,omitempty"`
}

// Lane is the past of one node or service. Of the time before its first span nothing is known.
type Lane struct {
	Name  string `json:"name"`
	Spans []Span `json:"spans"`
}

// Span is a time in which nothing changed. The first of a lane may begin before the timeline does.
type Span = cluster.Span

// Outage is a time in which a service did not serve.
type Outage struct {
	Service string        `json:"service"`
	Site    string        `json:"site,omitempty"` // if only that one was down
	Began   time.Time     `json:"began"`
	Took    time.Duration `json:"took"`           // so far, if it is open
	Open    bool          `json:"open,omitempty"` // it has not ended
	Planned bool          `json:"planned"`
	Why     string        `json:"why"`
	From    []string      `json:"from,omitempty"` // nodes
	To      []string      `json:"to,omitempty"`
	Cause   string        `json:"cause,omitempty"` // of the Failover that it belongs to
	// Uncertain is by how much it may have been shorter. Began and Took are the most that the evidence allows.
	Uncertain time.Duration `json:"uncertain,omitempty"`
	// Length words Took and Uncertain as 'ha availability' does. The API adds it.
	Length string `json:"length,omitempty"`
}

// Failover is the recovery from the loss of a node.
type Failover struct {
	Cause   string        `json:"cause"` // as its events have it
	Node    string        `json:"node"`
	Began   time.Time     `json:"began"`
	Took    time.Duration `json:"took"`           // so far, if it is open
	Open    bool          `json:"open,omitempty"` // it has not ended; its last stage is under way
	Stages  []Stage       `json:"stages"`
	Outages []Outage      `json:"outages,omitempty"`
}

// Stage is one step of a fail-over.
type Stage struct {
	Name  string        `json:"name"` // detect, elect, fence, wait (for a person or a watchdog), decide, start, announce
	Began time.Time     `json:"began"`
	Took  time.Duration `json:"took"`
	Text  string        `json:"text"`
}

// Order is something that a person or a program has asked for.
type Order struct {
	Event uint64    `json:"event"` // its number
	Time  time.Time `json:"time"`
	By    string    `json:"by"`
	Text  string    `json:"text"`
}

// Availability is how much one service has served between From and now.
type Availability struct {
	Service string `json:"service"`
	Site    string `json:"site,omitempty"` // set in Timeline.Sites
	// From is later than was asked for if the service is younger, or its older past is not kept.
	From      time.Time        `json:"from"`
	Planned   cluster.Downtime `json:"planned"`
	Unplanned cluster.Downtime `json:"unplanned"`
	// Uncertain is by how much those outages together may have been shorter.
	Uncertain time.Duration `json:"uncertain,omitempty"`
	// Unobserved is the time without quorum, or without a gateway, in which it may have been down.
	Unobserved time.Duration `json:"unobserved,omitempty"`
	// Ratio is the share of the time in which it is known to have served, from 0 to 1.
	Ratio float64 `json:"ratio"`
	// RatioWanted leaves planned outages out of that time.
	RatioWanted float64        `json:"ratio_wanted"`
	LastDrill   *cluster.Drill `json:"last_drill,omitempty"`
}
