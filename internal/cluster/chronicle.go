package cluster

import (
	"slices"
	"strings"
	"time"
)

// Chronicle is the stored form of the availability history (format 5). Package history writes it
// after each Apply. It is for display: nodes may differ in it, and decisions read Facts instead.
type Chronicle struct {
	Services []*Record `json:"services,omitempty"` // by name
	Nodes    []*Record `json:"nodes,omitempty"`    // by name
	Stages   []Event   `json:"stages,omitempty"`   // of fail-overs, oldest first
	Orders   []Event   `json:"orders,omitempty"`   // each with the detail OrderedBy, oldest first
	Drills   []Drill   `json:"drills,omitempty"`   // oldest first; only the last can be under way
	Gaps     []Gap     `json:"gaps,omitempty"`     // oldest first (format 16)
	Halts    []*Record `json:"halts,omitempty"`    // of databases and virtual IPs, by the name of the service (format 16)
	// Sites have the outages of single sites while their service ran, by SiteRecordName (format 18).
	Sites []*Record `json:"sites,omitempty"`
	// Statements are those of the holders, by resource, in the order of their arrival.
	Statements map[string][]Statement `json:"statements,omitempty"`
	// Upset is the last failure. What depends on its victim is stopped for it, which is no planned outage.
	Upset *Span `json:"upset,omitempty"`
	// BehindSince is set while the entries are much older than the records, to the time of the first such entry.
	BehindSince time.Time `json:"behind_since,omitzero"`
	// Skipped is the last log entry that could not be recorded.
	Skipped *SkippedEntry `json:"skipped,omitempty"`
}

// SkippedEntry is a log entry that is missing from the history because of a bug.
type SkippedEntry struct {
	Index uint64    `json:"index"`
	Time  time.Time `json:"time"`
	Error string    `json:"error"`
}

// The limits of a Chronicle that its readers have to know.
const (
	MostOrders  = 500
	MostGaps    = 200
	MostRemoved = 50 // services, and nodes, that are no longer configured
)

// Record is the past of one service or node. Once in a State it does not change.
type Record struct {
	Name  string    `json:"name"`
	Since time.Time `json:"since"`           // the beginning of its first span, kept or not
	Spans []Span    `json:"spans,omitempty"` // oldest first; none until a service has served
	// Sums have the outages whose spans are not kept any more, oldest first.
	Sums []OutageSum `json:"sums,omitempty"`
	// Took and Fenced repeat the facts of that name, for the API and the snapshots of older formats.
	Took   map[string]time.Duration `json:"took,omitempty"`
	Fenced *FenceProof              `json:"fenced,omitempty"`
}

// Span is a time in which nothing changed. It ends where the next one begins.
type Span struct {
	From time.Time `json:"from"`
	// State of a node is a NodeState, standby or maintenance. Both kinds may be SpanRemoved.
	State  string   `json:"state"`
	On     []string `json:"on,omitempty"`     // nodes where a service serves
	Copies []string `json:"copies,omitempty"` // nodes of instances that are not promoted
	Why    string   `json:"why,omitempty"`    // a service is away
	Cause  string   `json:"cause,omitempty"`  // of the failover, as in its events
	Code   string   `json:"code,omitempty"`   // identifies some kinds of Why
	// OutageBegan is set if the span continues an outage that began in another record, and counts there.
	OutageBegan time.Time `json:"outage_began,omitzero"`
	// Uncertain is by how much the outage may have been shorter.
	Uncertain time.Duration `json:"uncertain,omitempty"`
}

// The codes of outages.
const (
	OutageReconfigured = "reconfigured" // it was stopped for no other known reason
	OutageUnanswered   = "unanswered"   // the holder of a VRRP address has given it up
)

// The states of a service's spans.
const (
	SpanServing   = "serving"
	SpanPlanned   = "planned"   // down, as an administrator or a rule intended
	SpanUnplanned = "unplanned" // away by a failure
	SpanRemoved   = "removed"
)

// Away tells whether the span is an outage.
func (s Span) Away() bool { return s.State == SpanPlanned || s.State == SpanUnplanned }

// SameOutage reports whether two adjacent spans of an address are parts of one outage.
func SameOutage(first, next Span) bool {
	hasSameCause := next.Cause == first.Cause || first.Cause == ""
	return next.Away() && next.State == first.State && hasSameCause
}

// OutageSum sums up the outages between two moments.
type OutageSum struct {
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Planned   Downtime  `json:"planned,omitzero"`
	Unplanned Downtime  `json:"unplanned,omitzero"`
}

// Downtime sums outages up.
type Downtime struct {
	Count   int           `json:"count"`
	Total   time.Duration `json:"total"`
	Longest time.Duration `json:"longest"`
}

// Sum returns the sum that has only the outage s, which has ended at to.
func (s Span) Sum(to time.Time) OutageSum {
	one := Downtime{1, to.Sub(s.From), to.Sub(s.From)}
	if !s.OutageBegan.IsZero() && s.OutageBegan.Before(s.From) {
		one.Count, one.Longest = 0, to.Sub(s.OutageBegan)
	}
	if s.State == SpanPlanned {
		return OutageSum{From: s.From, To: to, Planned: one}
	}
	return OutageSum{From: s.From, To: to, Unplanned: one}
}

// Plus adds a later sum.
func (s OutageSum) Plus(later OutageSum) OutageSum {
	add := func(a, b Downtime) Downtime {
		return Downtime{a.Count + b.Count, a.Total + b.Total, max(a.Longest, b.Longest)}
	}
	return OutageSum{s.From, later.To, add(s.Planned, later.Planned), add(s.Unplanned, later.Unplanned)}
}

// Service returns the record of a service, or nil.
func (c *Chronicle) Service(v *Service) *Record {
	if v == nil {
		return nil
	}
	return recordIn(c.Services, v.ID)
}

// Node returns the record of a node, or nil.
func (c *Chronicle) Node(name string) *Record { return recordIn(c.Nodes, name) }

func recordIn(records []*Record, name string) *Record {
	if i, found := FindRecord(records, name); found {
		return records[i]
	}
	return nil
}

// FindRecord searches records that are sorted by name.
func FindRecord(records []*Record, name string) (int, bool) {
	return slices.BinarySearchFunc(records, name, func(r *Record, name string) int { return compareText(r.Name, name) })
}

// Now returns the newest span; an empty one if there is none, or no record.
func (r *Record) Now() Span {
	if r == nil || len(r.Spans) == 0 {
		return Span{}
	}
	return r.Spans[len(r.Spans)-1]
}

// SiteRecordName returns the name of a record in Chronicle.Sites. A service's ID has no space.
func SiteRecordName(service, site string) string { return service + " " + site }

// SplitSiteRecordName is the inverse of SiteRecordName.
func SplitSiteRecordName(name string) (service, site string) {
	service, site, _ = strings.Cut(name, " ")
	return service, site
}

// HaltsOf returns the halts of a service, or nil. The spans between them are SpanServing.
func (c *Chronicle) HaltsOf(v *Service) *Record { return recordIn(c.Halts, v.ID) }
