package portprobe

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

const (
	// Interval is the time between two rounds of probes.
	Interval = 2 * time.Second
	// failAfter is the number of rounds in a row that a port must fail.
	failAfter = 3
	// divertPause is the least time between two diversions of traffic, since the fault may be the prober's.
	divertPause = 10 * time.Minute
)

// Answer is the reply to a probe.
type Answer int

const (
	NoAnswer Answer = iota
	Accepted
	Reset
	NotSent
	Unresolved // the port has accepted the SYN, but a DNS query has failed
)

// Host is what a node says about itself after a probe has failed. The state lags: it does not show
// that the node has just crashed, or is stopping the service.
type Host struct {
	Runs      bool             `json:"runs,omitempty"`      // the service is healthy, and no operation is changing that
	Listeners []netip.AddrPort `json:"listeners,omitempty"` // on the endpoint's ports
	Busy      []uint16         `json:"busy,omitempty"`      // ports whose accept queue is full, so that the kernel drops SYNs
}

// Round is one round of the probes of an endpoint.
type Round struct {
	Endpoint *cluster.Endpoint
	Source   netip.Addr // invalid: this node cannot send on that network
	Answers  map[Probe]Answer
	Reasons  map[Probe]string        // of the answers that are Unresolved
	Ask      func(node string) *Host // nil if the node does not reply
	Now      time.Time
}

// Prober turns one node's probes into its attributes. It keeps only what is not yet worth reporting.
type Prober struct {
	Node   string
	turn   int
	doubts map[string]doubt // by virtual IP
}

type doubt struct {
	strikes    map[Probe]int   // failures in a row
	divertible map[string]bool // nodes that were Closed while another one passed
}

// Record returns the changes to this node's attributes after a round. s is the state at its end.
func (p *Prober) Record(s *cluster.State, r Round) []cluster.AttributeChange {
	e, self := r.Endpoint, s.Member(p.Node)
	t := &tally{
		Round: r, s: s, self: self, memory: recall(s, e), before: p.doubts[e.ID],
		after: doubt{map[Probe]int{}, map[string]bool{}}, hosts: map[string]*Host{}, reports: map[string]*report{},
	}
	if r.Source.IsValid() {
		t.count(Probes(s, e, p.Node))
	}
	closedNodes := t.divert() + t.depose()
	if p.doubts == nil {
		p.doubts = map[string]doubt{}
	}
	p.doubts[e.ID] = t.after
	return t.changes(closedNodes)
}

// Obsolete returns the deletions of this node's attributes for virtual IPs that are no longer probed.
func (p *Prober) Obsolete(s *cluster.State) (changes []cluster.AttributeChange) {
	gone := func(id string) bool { e := EndpointOf(s, id); return e == nil || e.Index >= MaxAddresses }
	for _, a := range s.Member(p.Node).Attributes {
		if id := addressOf(a.Name); id != "" && gone(id) {
			delete(p.doubts, id)
			changes = append(changes, cluster.AttributeChange{Node: p.Node, Name: a.Name, Delete: true})
		}
	}
	return changes
}

// tally is the work on one Round.
type tally struct {
	Round
	s             *cluster.State
	self          *cluster.Member
	memory        memory
	before, after doubt
	hosts         map[string]*Host
	reports       map[string]*report
}

func (t *tally) count(probes []Probe) {
	for _, p := range probes {
		switch answer, port := t.Answers[p], p.To.Port(); {
		case answer == Accepted && p.virtual:
			t.memory.Worked[port] |= atVirtual
		case answer == Accepted && p.running:
			t.memory.Worked[port] |= atOwn
		case answer == Accepted, answer == Reset && !p.running && !p.virtual: // a listener there is another program
			t.memory.Worked[port] |= byReset
		}
	}
	var was report
	for _, p := range probes { // those of one node follow each other
		r, port := t.reports[p.Node], p.To.Port()
		if r == nil {
			was = storedReport.Get(t.self, reportKey(t.Endpoint, p.Node))
			if was.Boot != p.incarnation.Boot {
				was = report{}
			}
			r = &report{Boot: p.incarnation.Boot, Own: map[uint16]outcome{}, Virtual: map[uint16]outcome{}, Divert: was.Divert}
			r.WasOpen, r.Deposes = was.WasOpen, was.Deposes
			t.reports[p.Node] = r
		}
		if !p.virtual {
			r.Own[port] = t.outcome(p, was.Own[port])
			t.explain(r, was, p, r.Own[port])
			continue
		}
		if r.Tenure = p.tenure; was.Tenure != p.tenure && p.tenure != 0 {
			was.Virtual = nil
		}
		r.Virtual[port] = t.outcome(p, was.Virtual[port])
		t.explain(r, was, p, r.Virtual[port])
	}
}

// explain adds to a report why a DNS query fails. It keeps the first reason, because each change is a commit.
func (t *tally) explain(r *report, was report, p Probe, o outcome) {
	port := p.To.Port()
	reason := cmp.Or(was.Reasons[port], t.Reasons[p])
	isFailure := o == closed || o == silent
	if !isFailure || reason == "" {
		return
	}
	if r.Reasons == nil {
		r.Reasons = map[uint16]string{}
	}
	r.Reasons[port] = reason
}

// outcome returns what to report of a probe, given what was reported.
func (t *tally) outcome(p Probe, was outcome) outcome {
	answer, sent := t.Answers[p]
	wasPublic := t.memory.Worked[p.To.Port()]&atVirtual != 0
	suspect := p.virtual && (wasPublic || t.reports[p.Node].Own[p.To.Port()] == closed)
	switch {
	case !sent: // the state has changed during the round
		return was
	case answer == Accepted:
		return open
	case was == closed && p.unmanaged: // the service may still run, so a reset may be the firewall's
		return was
	case answer == Reset && !p.running:
		return open
	case answer == NotSent:
		return unsent
	case was == closed, was == silent && !t.shouldWork(p, true), was == unbound && !suspect && p.running:
		return was
	}
	h, asked := t.hosts[p.Node]
	if !asked {
		h = t.Ask(p.Node)
		t.hosts[p.Node] = h
	}
	if h == nil || slices.Contains(h.Busy, p.To.Port()) || p.running && !h.Runs && !t.Endpoint.HealthPort {
		return was
	}
	if t.after.strikes[p] = t.before.strikes[p] + 1; t.after.strikes[p] < failAfter {
		return was
	}
	listensAt := func(address netip.Addr) bool {
		return slices.Contains(cluster.OpenPorts(h.Listeners, address), p.To.Port())
	}
	switch listens := !p.running || listensAt(p.To.Addr()); {
	case !listens && listensAt(t.Endpoint.Address):
		return unbound
	case !listens && !wasPublic && listensAt(Source(t.Endpoint, t.s.Member(p.Node))): // a management port
		return unbound
	case t.shouldWork(p, listens):
		return closed
	case !listens:
		return unbound
	}
	return silent
}

// shouldWork reports whether the port of a failed probe works elsewhere, or used to. A reset shows
// only an open firewall, so it counts only for a port that is meant for the network. An answer at the
// virtual IP says nothing about the nodes' own addresses, which a firewall need not admit.
// A health port is new to every firewall, so its silence is a fault from the start.
func (t *tally) shouldWork(p Probe, listens bool) bool {
	worked := t.memory.Worked[p.To.Port()]
	public := listens && (p.running || worked&atVirtual != 0)
	return t.Endpoint.HealthPort || worked&atOwn != 0 || p.virtual && worked&atVirtual != 0 || worked&byReset != 0 && public && t.Answers[p] == NoAnswer
}

// divert decides which nodes lose their traffic, and returns the value of cluster.ClosedPeersReport.
func (t *tally) divert() (closedNodes string) {
	e := t.Endpoint
	for _, node := range slices.Sorted(maps.Keys(t.reports)) {
		r, m := t.reports[node], t.s.Member(node)
		if !r.hasClosedPort() {
			r.Divert = false
			continue
		}
		others := slices.DeleteFunc(reportsOn(t.s, e, m), func(x report) bool { return x.prober == t.self.Name })
		if judgeNode(t.s, e, m, append(others, *r)).Verdict != Closed {
			r.Divert = false
			continue
		}
		// A fault that only the virtual IP shows would be hidden once the traffic has left, and the node
		// would pass for a good spare.
		own := judge(t.s, e, m, append(others, *r), func(x report, port uint16) (outcome, bool) { return x.Own[port], false })
		drilled := leftByFailedDrill(t.s, e, m)
		mayLeave := own.Verdict == Closed || drilled
		r.Divert = r.Divert && mayLeave
		// It takes two rounds: a fault between two nodes shows, and ends, on one of them first.
		t.after.divertible[node] = mayLeave && e.Served.Stateless && !e.HealthPort && anotherPasses(t.s, e, m)
		switch {
		case r.Divert || !t.after.divertible[node] || !t.before.divertible[node]:
		case diverted(others) || !e.Direct() && !receives(t.s, e, m): // this moves no traffic
			r.Divert = true
		case drilled, t.Now.Sub(time.Unix(t.memory.Diverted, 0)).Abs() >= divertPause:
			r.Divert, t.memory.Diverted = true, t.Now.Unix()
		}
		if closedNodes += node; r.Divert && t.after.divertible[node] {
			closedNodes += " (diverted)"
		}
		closedNodes += ";"
	}
	return closedNodes
}

// leftByFailedDrill reports whether m has held the address since a drill that failed.
func leftByFailedDrill(s *cluster.State, e *cluster.Endpoint, m *cluster.Member) bool {
	d, since := s.Facts.Drill, tenure(s, e, m)
	return d != nil && d.Result == cluster.DrillFailed && d.From != m.Name && slices.Contains(d.Addresses, e.ID) &&
		d.Begun.UnixMicro() <= since && since <= d.Ended.UnixMicro()
}

func (r *report) hasClosedPort() bool {
	for port, own := range r.Own {
		if own == closed || r.Virtual[port] == closed {
			return true
		}
	}
	return false
}

func (t *tally) changes(closedNodes string) (changes []cluster.AttributeChange) {
	e := t.Endpoint
	source := noSource
	if t.Source.IsValid() {
		source = t.Source.String()
	}
	values := map[string]string{
		cluster.ProbeSourceReport.Name(e.ID): source,
		cluster.ClosedPeersReport.Name(e.ID): closedNodes,
		storedMemory.Name(memoryKey(e)):      storedMemory.Encode(t.memory),
	}
	for node, r := range t.reports {
		values[storedReport.Name(reportKey(e, node))] = storedReport.Encode(*r)
	}
	for _, a := range t.self.Attributes {
		if _, stays := values[a.Name]; !stays && addressOf(a.Name) == e.ID && !t.outlastsRestart(a.Name) {
			values[a.Name] = ""
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if value := values[name]; value != t.self.Attribute(name) {
			changes = append(changes, cluster.AttributeChange{Node: t.self.Name, Name: name, Value: value, Delete: value == ""})
		}
	}
	return changes
}

// outlastsRestart reports whether an attribute is the report on a node whose daemon is rejoining.
// Without it, that node would get its traffic back until the next diversion is allowed.
func (t *tally) outlastsRestart(attribute string) bool {
	return slices.ContainsFunc(t.s.Members, func(m cluster.Member) bool {
		return m.State == cluster.NodeJoining && attribute == storedReport.Name(reportKey(t.Endpoint, m.Name))
	})
}
