package portprobe

import (
	"net/netip"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

const (
	// targetsEach is how many nodes a node probes. A second opinion clears a node whose prober is at fault.
	targetsEach = 2
	// PerRound is how many virtual IPs a round probes. Each may cost an ARP request, and switches
	// disable a port that sends too many.
	PerRound = 4
)

// Probe is one SYN to send.
type Probe struct {
	Node string
	To   netip.AddrPort
	Via  netip.Addr // the next hop

	virtual, running bool
	unmanaged        bool // maintenance hides whether the service runs there
	incarnation      cluster.Incarnation
	tenure           int64
}

// Probes returns what a node sends for an endpoint. It probes the nodes that follow it by name.
func Probes(s *cluster.State, e *cluster.Endpoint, self string) (probes []Probe) {
	at := slices.IndexFunc(s.Members, func(m cluster.Member) bool { return m.Name == self })
	if at < 0 || !counts(s, e, &s.Members[at]) {
		return nil
	}
	family := e.Address
	if e.Direct() {
		family = Source(e, &s.Members[at])
	}
	for step, targets := 1, 0; step < len(s.Members) && targets < targetsEach; step++ {
		m := &s.Members[(at+step)%len(s.Members)]
		own := Source(e, m)
		if m.State != cluster.NodeOnline || !own.IsValid() || own.BitLen() != family.BitLen() {
			continue
		}
		if counts(s, e, m) { // otherwise it does not probe those after it
			targets++
		}
		running, virtual := runs(s, e, m), receives(s, e, m)
		for _, port := range e.Ports {
			p := Probe{Node: m.Name, To: netip.AddrPortFrom(own, port), Via: own, running: running, unmanaged: !isManaged(s, e, m), incarnation: m.Incarnation}
			if probes = append(probes, p); !virtual {
				continue
			}
			if p.To, p.virtual, p.tenure = netip.AddrPortFrom(e.Address, port), true, tenure(s, e, m); p.tenure != 0 {
				p.Via = e.Address // clients find the holder by ARP or NDP; a balancer forwards to the others
			}
			probes = append(probes, p)
		}
	}
	return probes
}

// QueriesOf returns the DNS queries that follow a probe that was accepted. Unlike the node's own checks, they
// show its access rules, its firewall for UDP, and whether it replies from the address that clients ask.
func QueriesOf(e *cluster.Endpoint, p Probe) (queries []settings.Query) {
	if !p.running || p.virtual && e.Balanced { // a balancer gives this node the virtual IP too
		return nil
	}
	for _, q := range e.Queries {
		if q.Server.Port() == p.To.Port() {
			q.Server = p.To
			queries = append(queries, q)
		}
	}
	return queries
}

// Next returns the endpoints of the next round: those of a drill, those with an undecided failure,
// and then the others in turn.
func (p *Prober) Next(s *cluster.State) (due []*cluster.Endpoint) {
	all := s.Agreed().Endpoints()
	all = all[:min(len(all), MaxAddresses)]
	add := func(e *cluster.Endpoint) {
		if e != nil && len(due) < PerRound && !slices.Contains(due, e) {
			due = append(due, e)
		}
	}
	if d := s.OpenDrill(); d != nil {
		for _, id := range d.Addresses {
			add(EndpointOf(s, id))
		}
	}
	for _, e := range all {
		if len(p.doubts[e.ID].strikes) > 0 {
			add(e)
		}
	}
	for n := 0; n < len(all) && len(due) < PerRound; n++ {
		add(all[p.turn%len(all)])
		p.turn = (p.turn + 1) % len(all)
	}
	return due
}
