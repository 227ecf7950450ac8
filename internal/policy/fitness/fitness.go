// Package fitness answers one question for each service and node: could this node serve it? It is
// a pure function of the replicated state. Placement, forecasts and the guards of operations all
// read that answer, Outlook derives from it the state of a service after a change or failure, and MayStop
// decides every planned stop. It never overrides a safety rule, and never fences.
package fitness

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

// Verdict is the answer, or what one source says.
type Verdict string

const (
	Fit        Verdict = "fit"
	Unverified Verdict = "unverified"
	Unfit      Verdict = "unfit"
)

// Source is where a piece of evidence comes from.
type Source string

const (
	Prepare  Source = "prerequisites"
	Validate Source = "validate"
	Start    Source = "start"
	Check    Source = "checks"
	Gateway  Source = "network"
	Claim    Source = "claim"
	Probe    Source = "ports"
	Copy     Source = "data"
	Files    Source = "files"
	Update   Source = "update"
)

// aboutStart reports whether a source tells only whether a start would succeed.
func (x Source) aboutStart() bool { return x == Prepare || x == Validate || x == Start }

// Evidence is what one source says of one primitive.
type Evidence struct {
	Source   Source
	Resource string
	Verdict  Verdict
	Text     string // why it is not Fit; it has no secrets
	Remedy   string // Unverified: the command that would verify it

	Latent     bool        // it would keep the primitive from starting, but that runs
	Failed     time.Time   // Start: the last failure
	Proven     time.Time   // Claim: the last success
	Requests   []string    // Check: the names of those that pass with a real request
	FrontPages []string    // Check: the names of those that pass, but may not need the application
	Rank       report.Rank // Unverified: its place in the list of what is not verified
	// Advisory: it keeps the service from going to the node, but takes no traffic away.
	Advisory bool
}

func (e Evidence) disqualifies() bool { return e.Verdict == Unfit && !e.Latent }

// Fitness is the evidence about one service on one node.
type Fitness []Evidence

// Verdict sums the evidence up.
func (f Fitness) Verdict() Verdict {
	switch {
	case f.Unfit():
		return Unfit
	case slices.ContainsFunc(f, func(e Evidence) bool { return e.Verdict != Fit }):
		return Unverified
	}
	return Fit
}

// Unfit reports whether the node could not serve.
func (f Fitness) Unfit() bool { return slices.ContainsFunc(f, Evidence.disqualifies) }

// Reason returns why the node is unfit, or "".
func (f Fitness) Reason() string {
	if i := slices.IndexFunc(f, Evidence.disqualifies); i >= 0 {
		return f[i].Text
	}
	return ""
}

// Diverts reports whether clients that the node serves now should go to another one.
func (f Fitness) Diverts() bool {
	return slices.ContainsFunc(f, func(e Evidence) bool { return e.disqualifies() && !e.Source.aboutStart() && !e.Advisory })
}

// only returns the evidence of some sources.
func (f Fitness) only(sources ...Source) Fitness {
	return slices.DeleteFunc(slices.Clone(f), func(e Evidence) bool { return !slices.Contains(sources, e.Source) })
}

// Table has the fitness of all services and nodes in one state.
type Table struct {
	s           *cluster.State
	validations map[string]string
	addresses   map[*cluster.Service][]string           // the virtual IPs in a service, or in front of it
	behind      map[*cluster.Service][]*cluster.Service // what its virtual IPs need on the same node
	files       map[place]filesGap
}

// In returns the table of a state.
func In(s *cluster.State) *Table {
	t := &Table{s, s.Config.Validations(), map[*cluster.Service][]string{}, map[*cluster.Service][]*cluster.Service{}, filesGaps(s)}
	for _, ip := range s.Config.VirtualIPs() {
		own, served := s.Agreed().ServiceOf(ip.ID), s.Agreed().ServiceOf(ip.Serves)
		t.addresses[own] = append(t.addresses[own], ip.ID)
		if served != nil && served != own {
			t.addresses[served] = append(t.addresses[served], ip.ID)
			if !slices.Contains(t.behind[own], served) {
				t.behind[own] = append(t.behind[own], served)
			}
		}
	}
	return t
}

// Of returns all evidence: what has failed, what has passed, and what is not verified.
func (t *Table) Of(v *cluster.Service, node string) Fitness {
	f, m := t.Faults(v, node), t.s.Member(node)
	if v == nil || m == nil {
		return f
	}
	for _, e := range t.assurances(v, m) {
		if !slices.ContainsFunc(f, func(x Evidence) bool { return x.Source == e.Source && x.Resource == e.Resource }) {
			f = append(f, e)
		}
	}
	return f
}

// parts returns the primitives that have to work on a node for it to serve v.
func (t *Table) parts(v *cluster.Service) []string {
	parts := v.Parts
	for _, served := range t.behind[v] {
		parts = slices.Concat(served.Parts, parts)
	}
	return parts
}

// hasPorts reports whether clients find a service by a virtual IP or a probed health port.
func (t *Table) hasPorts(v *cluster.Service) bool {
	return len(t.addresses[v]) > 0 || slices.ContainsFunc(t.s.Agreed().EndpointsOf(v), func(e *cluster.Endpoint) bool { return e.HealthPort })
}

// front returns the primitive at which clients arrive.
func (t *Table) front(v *cluster.Service) string {
	if len(t.addresses[v]) > 0 {
		return t.addresses[v][0]
	}
	return v.Parts[0]
}
