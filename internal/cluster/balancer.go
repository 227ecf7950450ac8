package cluster

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster/settings"
)

// The parameters of ha:ip that configure its balancer.
const (
	BalanceParam = "balance"
	DrainParam   = "drain"

	DefaultDrain = 30 * time.Second
	MaxDrain     = 10 * time.Minute
)

// ParsePorts reads the parameter balance.
func ParsePorts(text string) (ports []uint16, err error) {
	for _, word := range strings.Fields(text) {
		port, err := strconv.ParseUint(word, 10, 16)
		if err != nil || port == 0 {
			return nil, fmt.Errorf("%q is not a TCP port", word)
		}
		ports = append(ports, uint16(port))
	}
	if ports == nil {
		return nil, fmt.Errorf("%q names no TCP port", text)
	}
	slices.Sort(ports)
	return slices.Compact(ports), nil
}

// ParseDrain reads the parameter drain.
func ParseDrain(text string) (time.Duration, error) {
	if text == "" {
		return DefaultDrain, nil
	}
	drain, err := settings.ParseSeconds(text)
	if err == nil && (drain < 0 || drain > MaxDrain) {
		err = fmt.Errorf("%q is not between 0 and %d minutes", text, MaxDrain/time.Minute)
	}
	return drain, err
}

// Balancer spreads the connections to a virtual IP over the instances of a clone.
type Balancer struct {
	ID, Link, Serves string
	Address          netip.Addr
	Ports            []uint16
	Drain            time.Duration
}

// Balancers returns those of the virtual IPs that are not told to stop.
func (s *State) Balancers() (out []Balancer) {
	for _, ip := range s.Config.VirtualIPs() {
		if ip.Balance == "" {
			continue
		}
		prefix, badAddress := ParseAddress(ip.Address)
		ports, badPorts := ParsePorts(ip.Balance)
		drain, badDrain := ParseDrain(ip.Drain)
		isValid := badAddress == nil && badPorts == nil && badDrain == nil
		if isValid && s.Agreed().ServiceOf(ip.ID).wantsRunning(ip.ID) {
			out = append(out, Balancer{ip.ID, ip.Link, ip.Serves, prefix.Addr(), ports, drain})
		}
	}
	return out
}

// BackendState is what a node does with the packets of a balancer.
type BackendState string

const (
	BackendIdle      BackendState = "idle" // it has no instance, and only forwards
	BackendServing   BackendState = "serving"
	BackendDraining  BackendState = "draining"  // it keeps its connections, and takes no new ones
	BackendUnhealthy BackendState = "unhealthy" // likewise
	BackendBroken    BackendState = "broken"    // it cannot forward
	// BackendUnreachable is shown for an isolated node. It is never reported.
	BackendUnreachable BackendState = "unreachable"
)

// HasConnections reports whether packets must visit a node in this state.
func (s BackendState) HasConnections() bool {
	return s == BackendServing || s == BackendDraining || s == BackendUnhealthy
}

// Backend is one node's part in a balancer.
type Backend struct {
	State   BackendState
	MAC     string     // on the clients' network
	Address netip.Addr // its own on that network
	// Unreached are the nodes that do not answer on that network, separated by blanks.
	Unreached string
	Closed    string // the balanced ports on which its instance does not listen, likewise
	Gone      bool   // it is lost or silent; the reader decides that, it is never reported

	Connections int       // that a drain still waits for
	Until       time.Time // the end of the drain
	Reason      string    // why it is broken
}

var backendCodec = reportCodec[Backend]{Backend.encode, parseBackend}

func (b Backend) encode() string {
	if b.State == BackendBroken {
		return fmt.Sprint(b.State, " ", b.Reason)
	}
	return fmt.Sprintf("%s %s %v %d %d", b.State, b.MAC, b.Address, b.Connections, b.Until.Unix())
}

func parseBackend(text string) (b Backend) {
	state, rest, _ := strings.Cut(text, " ")
	if b.State = BackendState(state); b.State == BackendBroken {
		b.Reason = rest
		return b
	}
	var address string
	var until int64
	_, err := fmt.Sscan(rest, &b.MAC, &address, &b.Connections, &until)
	if b.Address, _ = netip.ParseAddr(address); err != nil || !b.Address.IsValid() {
		return Backend{}
	}
	b.Until = time.Unix(until, 0).UTC()
	return b
}

// Backend returns what m has reported for a virtual IP. Its State is empty if there is nothing.
func (m *Member) Backend(id string) (b Backend) {
	b = backendReport.Get(m, id)
	if b.Address.IsValid() {
		b.Unreached = unreachedReport.Get(m, id)
		b.Closed = closedReport.Get(m, id)
	}
	return b
}

// SetBackends returns the commands after which m has reported these, by virtual IP, and no others.
func (m *Member) SetBackends(backends map[string]Backend) []Command {
	unreached, closed := map[string]string{}, map[string]string{}
	for id, b := range backends {
		unreached[id] = b.Unreached
		closed[id] = b.Closed
	}
	return slices.Concat(
		backendReport.replace(m, backends),
		unreachedReport.replace(m, unreached),
		closedReport.replace(m, closed),
	)
}

// IsolatedBy returns how many nodes do not reach m on the network of a balanced virtual IP, or 0 if
// any does. A single one may just as well be cut off itself.
func (s *State) IsolatedBy(m *Member, id string) (n int) {
	for i := range s.Members {
		switch other := &s.Members[i]; {
		case other.Name == m.Name || other.State != NodeOnline || other.Detached || s.IsWitness(other):
		case slices.Contains(strings.Fields(unreachedReport.Get(other, id)), m.Name):
			n++
		case other.Backend(id).State != BackendBroken: // which probes nothing
			return 0
		}
	}
	return n
}

// BalancersSkip reports whether a balancer of a clone may give m no share, whatever its health.
func (s *State) BalancersSkip(m *Member, clone string) bool {
	return slices.ContainsFunc(s.Balancers(), func(b Balancer) bool {
		return b.Serves == clone && (m.Backend(b.ID).State == BackendBroken || s.IsolatedBy(m, b.ID) > 0)
	})
}

// StopIsPlanned reports whether an administrator has asked for the stop of a primitive on a node.
func (s *State) StopIsPlanned(node, id string) bool {
	if s.Vacates(node, id) {
		return true
	}
	x := s.RestartOf(s.Agreed().ServiceOf(id))
	if x == nil || x.Step != RestartStopping {
		return false
	}
	return x.Rolling == nil || x.Node == node
}
