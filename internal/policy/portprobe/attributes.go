package portprobe

import (
	"fmt"
	"hash/fnv"
	"net/netip"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// A prober stores a report on each of its targets, and a memory.
var (
	storedReport = cluster.JSONReport[report](cluster.ProbeReport)
	storedMemory = cluster.JSONReport[memory](cluster.ProbeReport)
)

// noSource is the cluster.ProbeSourceReport of a node that has no address on the endpoint's network.
const noSource = "none"

// outcome is what one prober has found at one port. Of several probers' the greatest counts. The
// numbers are stored.
type outcome int

const (
	pending outcome = iota
	unsent          // the prober cannot send there
	unbound         // the service does not listen at that address, and need not
	silent          // it fails, and has never worked anywhere
	closed
	open
)

// report is what one prober has found on one node.
type report struct {
	prober string

	Boot    string             `json:"boot"`             // of that node
	Tenure  int64              `json:"tenure,omitempty"` // to which Virtual applies
	Own     map[uint16]outcome `json:"own,omitempty"`
	Virtual map[uint16]outcome `json:"virtual,omitempty"`
	Divert  bool               `json:"divert,omitempty"`
	// Reasons are why the DNS queries of ports fail.
	Reasons map[uint16]string `json:"reasons,omitempty"`

	// For a database: whether its port has answered on this boot, and the epoch that should end.
	WasOpen bool   `json:"was_open,omitempty"`
	Deposes uint64 `json:"deposes,omitempty"`
}

// evidence is the ways in which a port has answered on any node.
type evidence int

const (
	atVirtual evidence = 1 << iota
	atOwn
	byReset // at the own address of a node where the service was stopped
)

// memory is the past of an endpoint. Each prober copies the others', so it outlasts a rolling reboot.
type memory struct {
	Worked   map[uint16]evidence `json:"worked,omitempty"`
	Diverted int64               `json:"diverted,omitempty"` // Unix time
}

// memoryKey has the address, so a new one has no past. Nor has a new DNS query: that its port has accepted
// connections does not show that the server has ever answered the nodes.
func memoryKey(e *cluster.Endpoint) string {
	key := e.ID + "#" + e.Address.String() + "#"
	if e.Queries == nil {
		return key
	}
	sum := fnv.New32a()
	for _, q := range e.Queries {
		fmt.Fprintln(sum, q.Server.Port(), q.Name, q.Type)
	}
	return fmt.Sprintf("%s%08x#", key, sum.Sum32())
}

func reportKey(e *cluster.Endpoint, target string) string { return memoryKey(e) + target }

// addressOf returns the virtual IP that an attribute is about, or "" if it is not one of this package.
func addressOf(attribute string) string {
	all := []cluster.NodeReport[string]{cluster.ProbeReport, cluster.ProbeSourceReport, cluster.ClosedPeersReport}
	for _, r := range all {
		if rest, is := r.Key(attribute); is {
			id, _, _ := strings.Cut(rest, "#")
			return id
		}
	}
	return ""
}

// Source returns the address from which m probes an endpoint. It is invalid if m has none.
func Source(e *cluster.Endpoint, m *cluster.Member) netip.Addr {
	address, _ := netip.ParseAddr(cluster.ProbeSourceReport.Get(m, e.ID))
	return address
}

// counts reports whether the probes that m sends show anything about other nodes.
func counts(s *cluster.State, e *cluster.Endpoint, m *cluster.Member) bool {
	return m.State == cluster.NodeOnline && !m.LostGateway(e.ID) && !s.IsWitness(m)
}

// reportsOn returns the reports that count, on the present boot of m.
func reportsOn(s *cluster.State, e *cluster.Endpoint, m *cluster.Member) (reports []report) {
	if m.State != cluster.NodeOnline || e.Index >= MaxAddresses {
		return nil
	}
	key := reportKey(e, m.Name)
	for i := range s.Members {
		prober := &s.Members[i]
		r := storedReport.Get(prober, key)
		if storedReport.Has(prober, key) && r.Boot == m.Incarnation.Boot && counts(s, e, prober) {
			r.prober = prober.Name
			reports = append(reports, r)
		}
	}
	return reports
}

func diverted(reports []report) bool {
	return slices.ContainsFunc(reports, func(r report) bool { return r.Divert })
}

// recall merges the memories of all members.
func recall(s *cluster.State, e *cluster.Endpoint) memory {
	all, key := memory{Worked: map[uint16]evidence{}}, memoryKey(e)
	for i := range s.Members {
		one := storedMemory.Get(&s.Members[i], key)
		all.Diverted = max(all.Diverted, one.Diverted)
		for _, port := range e.Ports {
			all.Worked[port] |= one.Worked[port]
		}
	}
	return all
}
