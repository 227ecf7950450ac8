package portprobe

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// A prober has a report on each of its targets and a memory, both below cluster.ProbeAttribute, and
// these attributes. The id of a virtual IP follows each prefix.
const (
	// sourcePrefix: its own address on that network, or noSource.
	sourcePrefix = cluster.PrivateAttribute + "#source-"
	noSource     = "none"
	// replanPrefix: its targets that are Closed. Nothing reads it, but as the only one that is not
	// private, it causes a new plan when it changes.
	replanPrefix = "#port-closed-"
)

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

// memoryName is the attribute of the memory; that of a report adds a node's name. It has the
// address, so a new one has no past.
func memoryName(e *cluster.Endpoint) string {
	return cluster.ProbeAttribute + e.ID + "#" + e.Address.String() + "#"
}

// addressOf returns the virtual IP that an attribute is about, or "" if it is not one of this package.
func addressOf(attribute string) string {
	for _, prefix := range []string{cluster.ProbeAttribute, sourcePrefix, replanPrefix} {
		if rest, is := strings.CutPrefix(attribute, prefix); is {
			id, _, _ := strings.Cut(rest, "#")
			return id
		}
	}
	return ""
}

func encode(v any) string {
	text, _ := json.Marshal(v) // plain data never fails
	return string(text)
}

func decode[T any](text string) (zero T, ok bool) {
	if text != "" {
		if v := new(T); json.Unmarshal([]byte(text), v) == nil {
			return *v, true
		}
	}
	return zero, false
}

// Source returns the address from which m probes an endpoint. It is invalid if m has none.
func Source(e *cluster.Endpoint, m *cluster.Member) netip.Addr {
	address, _ := netip.ParseAddr(m.Attribute(sourcePrefix + e.ID))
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
	name := memoryName(e) + m.Name
	for i := range s.Members {
		prober := &s.Members[i]
		if r, ok := decode[report](prober.Attribute(name)); ok && r.Boot == m.Incarnation.Boot && counts(s, e, prober) {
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
	all, name := memory{Worked: map[uint16]evidence{}}, memoryName(e)
	for i := range s.Members {
		one, _ := decode[memory](s.Members[i].Attribute(name))
		all.Diverted = max(all.Diverted, one.Diverted)
		for _, port := range e.Ports {
			all.Worked[port] |= one.Worked[port]
		}
	}
	return all
}
