// Package portprobe decides from the replicated state whether clients can reach a service's ports on a
// node and at its virtual IP. The evidence is probes that nodes send to each other. A Prober plans
// those and turns their answers into transient attributes; it has no clock or I/O.
package portprobe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// MaxAddresses is how many virtual IPs are probed. It bounds the size of the state.
const MaxAddresses = 256

// Verdict is what the probes show. Of several, the greatest counts.
type Verdict int

const (
	Unprobed   Verdict = iota // there is no port to probe, or probes are turned off
	Open                      // every port answers
	Unverified                // a port has never answered anywhere, or cannot be probed
	Pending                   // there is no result yet, or the service is down
	Closed                    // a port fails that works elsewhere, or used to work
)

func (v Verdict) String() string {
	return [...]string{"unprobed", "open", "unverified", "pending", "closed"}[v]
}

// Result is a verdict with its reason.
type Result struct {
	Verdict Verdict
	Text    string // such as "port 443 does not answer host1"
	// Diverts: it is Closed, and the address or share of this stateless service should leave the node.
	Diverts     bool
	ClosedPorts []uint16
	failsQuery  bool // one of those accepts connections, but fails a DNS query
	// Answering are the ports that are open, and AnsweredTo the nodes that have seen that.
	Answering  []uint16
	AnsweredTo []string
}

// QueryAdvice continues the advice for a closed port if a DNS query is the cause. Otherwise it is "".
func QueryAdvice(r Result) string {
	if !r.failsQuery {
		return ""
	}
	return "; a DNS server must also admit the nodes, and reply from the address that was asked"
}

// Node returns whether clients would reach a service on a node. v is the service, or its virtual IP.
func Node(s *cluster.State, v *cluster.Service, node string) (worst Result) {
	m := s.Member(node)
	if m == nil {
		return Result{}
	}
	for _, e := range s.Agreed().EndpointsOf(v) {
		if r := At(s, e, m); r.Verdict > worst.Verdict || r.Diverts {
			worst = r
		}
	}
	return worst
}

// At is Node for one endpoint.
func At(s *cluster.State, e *cluster.Endpoint, m *cluster.Member) Result {
	reports := reportsOn(s, e, m)
	r := judgeNode(s, e, m, reports)
	r.Diverts = r.Verdict == Closed && e.Served.Stateless && diverted(reports) && anotherPasses(s, e, m)
	return r
}

// HealthPortsAfter returns the worst result of the ports that load balancers need on a drill's target.
func HealthPortsAfter(s *cluster.State, d *cluster.Drill) (worst Result) {
	m := s.Member(d.To)
	for _, e := range s.Agreed().Endpoints() {
		if m != nil && e.Direct() && (e.Served.ID == d.Service || slices.Contains(d.With, e.Served.ID)) {
			if r := At(s, e, m); r.Verdict > worst.Verdict {
				worst = r
			}
		}
	}
	return worst
}

// WorkingPorts returns the ports that have answered at a virtual IP, on any holder.
func WorkingPorts(s *cluster.State, e *cluster.Endpoint) []uint16 {
	worked := recall(s, e).Worked
	return slices.DeleteFunc(slices.Clone(e.Ports), func(port uint16) bool { return worked[port]&atVirtual == 0 })
}

// Address returns whether a virtual IP answers on its present holder.
func Address(s *cluster.State, id string) Result {
	e := EndpointOf(s, id)
	if e == nil {
		return Result{}
	}
	m := Holder(s, e)
	if m == nil || !e.Balanced && !runs(s, e, m) {
		return Result{Verdict: Pending, Text: e.ID + " does not serve on exactly one node"}
	}
	r := judge(s, e, m, reportsOn(s, e, m), func(r report, port uint16) (outcome, bool) {
		if r.Tenure != tenure(s, e, m) {
			return pending, true
		}
		return r.Virtual[port], true
	})
	r.Diverts = r.Verdict == Closed && At(s, e, m).Diverts
	return r
}

// EndpointOf returns the endpoint of a virtual IP, or nil if that is not probed.
func EndpointOf(s *cluster.State, id string) *cluster.Endpoint {
	for _, e := range s.Agreed().EndpointsOf(s.Agreed().ServiceOf(id)) {
		if e.ID == id {
			return e
		}
	}
	return nil
}

// Holder returns the only member on which a virtual IP serves, or nil.
func Holder(s *cluster.State, e *cluster.Endpoint) *cluster.Member {
	if on := s.Facts.Service(e.Own).On; len(on) == 1 && !e.Direct() {
		return s.Member(on[0])
	}
	return nil
}

// tenure identifies the period for which m has held the address; it is 0 if m is not the holder.
func tenure(s *cluster.State, e *cluster.Endpoint, m *cluster.Member) int64 {
	if Holder(s, e) != m {
		return 0
	}
	return s.Facts.Service(e.Own).Since.UnixMicro()
}

// runs reports whether the ports are expected to accept connections on m.
func runs(s *cluster.State, e *cluster.Endpoint, m *cluster.Member) bool {
	isDown := func(id string) bool {
		instance := cluster.InstanceOn(s, m, id)
		servesInPart := instance.Runs() && instance.InPart
		return !servesInPart && !s.ServesAll(m, []string{id})
	}
	return e.HealthPort || isManaged(s, e, m) && !slices.ContainsFunc(e.Served.Parts, isDown)
}

func isManaged(s *cluster.State, e *cluster.Endpoint, m *cluster.Member) bool {
	return e.Managed && !s.InMode(m.Name, cluster.HoldMaintenance)
}

// receives reports whether m is expected to answer at the virtual IP.
func receives(s *cluster.State, e *cluster.Endpoint, m *cluster.Member) bool {
	if e.Balanced {
		return Holder(s, e) == m || m.Backend(e.ID).State.HasConnections()
	}
	return Holder(s, e) == m && runs(s, e, m)
}

func judgeNode(s *cluster.State, e *cluster.Endpoint, m *cluster.Member, reports []report) Result {
	virtual := len(reports) > 0 && receives(s, e, m)
	return judge(s, e, m, reports, func(r report, port uint16) (outcome, bool) {
		// Clients use the virtual IP. The node's own address only stands in for it.
		if virtual && r.Virtual[port] != pending && (e.Balanced || r.Tenure == tenure(s, e, m)) {
			return r.Virtual[port], r.Own[port] != r.Virtual[port]
		}
		return r.Own[port], false
	})
}

func anotherPasses(s *cluster.State, e *cluster.Endpoint, m *cluster.Member) bool {
	for i := range s.Members {
		if other := &s.Members[i]; other != m && runs(s, e, other) {
			if r := judgeNode(s, e, other, reportsOn(s, e, other)); len(r.Answering) > 0 && r.Verdict < Pending {
				return true
			}
		}
	}
	return false
}

// judge combines the reports on m. of returns a port's outcome, and whether the text names the virtual IP.
func judge(s *cluster.State, e *cluster.Endpoint, m *cluster.Member, reports []report, of func(report, uint16) (outcome, bool)) (r Result) {
	if len(reports) == 0 {
		if why := unprobeable(s, e, m); why != "" {
			return Result{Verdict: Unverified, Text: why}
		}
	}
	var by [open + 1]portGroup
	for _, port := range e.Ports {
		best := pending
		for _, x := range reports {
			o, _ := of(x, port)
			best = max(best, o)
		}
		g := &by[best]
		g.ports = append(g.ports, port)
		for _, x := range reports {
			if o, named := of(x, port); o == best && !slices.Contains(g.probers, x.prober) {
				if best != open { // the port may fail at the other address
					g.reason = cmp.Or(g.reason, x.Reasons[port])
				}
				if g.probers = append(g.probers, x.prober); named {
					g.where = " of " + e.Address.String()
				}
			}
		}
	}
	public := func(port uint16) bool { return slices.Contains(WorkingPorts(s, e), port) }
	switch r.Answering, r.AnsweredTo = by[open].ports, by[open].probers; {
	case by[closed].ports != nil:
		r.ClosedPorts, r.failsQuery = by[closed].ports, by[closed].reason != ""
		r.Verdict, r.Text = Closed, by[closed].text("does not answer", "do not answer")
	case by[pending].ports != nil:
		r.Verdict, r.Text = Pending, by[pending].text("is yet to be probed by", "are yet to be probed by")
	case by[silent].ports != nil:
		r.Verdict, r.Text = Unverified, by[silent].text("has never answered", "have never answered")
	case by[unsent].ports != nil:
		r.Verdict, r.Text = Unverified, by[unsent].text("cannot be probed by", "cannot be probed by")
	case by[open].ports != nil && !slices.ContainsFunc(by[unbound].ports, public):
		r.Verdict, r.Text = Open, by[open].text("answers", "answer")
	default:
		r.Verdict, r.Text = Unverified, by[unbound].text("has no listener at the address probed by", "have no listener at the address probed by")
	}
	return r
}

// unprobeable returns why no report on m is to be expected, or "".
func unprobeable(s *cluster.State, e *cluster.Endpoint, m *cluster.Member) string {
	mayProbe := func(p cluster.Member) bool {
		return p.Name != m.Name && counts(s, e, &p) && cluster.ProbeSourceReport.Get(&p, e.ID) != noSource
	}
	switch {
	case e.Index >= MaxAddresses:
		return fmt.Sprintf("only the first %d virtual IPs are probed", MaxAddresses)
	case m.State != cluster.NodeOnline || s.IsWitness(m):
		return m.Name + " is not probed while it cannot run resources"
	case cluster.ProbeSourceReport.Get(m, e.ID) == noSource && e.Direct():
		return m.Name + " has no routable address on link 1"
	case cluster.ProbeSourceReport.Get(m, e.ID) == noSource:
		return fmt.Sprintf("%s has no working address of its own on the network of %v", m.Name, e.Address)
	case !slices.ContainsFunc(s.Members, mayProbe):
		return "no other node can probe " + m.Name
	}
	return ""
}

// portGroup is the ports with one outcome.
type portGroup struct {
	ports   []uint16
	probers []string
	where   string
	reason  string // of a failed DNS query
}

func (g portGroup) text(singular, plural string) string {
	noun, verb := "port", singular
	if len(g.ports) > 1 {
		noun, verb = "ports", plural
	}
	numbers := strings.ReplaceAll(strings.Trim(fmt.Sprint(g.ports), "[]"), " ", ", ")
	probers := cmp.Or(strings.Join(g.probers, " and "), "another node")
	text := fmt.Sprintf("%s %s%s %s %s", noun, numbers, g.where, verb, probers)
	if g.reason != "" {
		text += ": " + g.reason
	}
	return text
}
