// Package revocation takes a database or a volume from a node without fencing it (SAFETY.md#revocation). Gates is each
// node's side, and Timer the leader's. Package cluster has the conditions that the log enforces.
package revocation

import (
	"math"
	"net/netip"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// proposeWait is how long a commit may take before the same change is proposed again.
const proposeWait = time.Second

// Gates keeps a node's gates in line with the log and with its lease. The zero value is ready for use.
type Gates struct {
	gates   []*gate
	steered bool // the driver has had a list from this daemon

	answered time.Duration // when the newest lease was asked for
	barred   []string      // the gates that this lease does not open
}

type gate struct {
	event.Gate
	addresses []string // as the log has them
	reported  bool     // by the driver
	problem   string

	announced  uint64 // the Index from which GateLoaded was last proposed
	proposed   cluster.GateChange
	proposedAt time.Duration
}

// Leased takes the leader's answer to a lease request. A node may get that before it has applied its
// revocation, so the answer names the gates that stay closed (S4).
func (k *Gates) Leased(askedAt time.Duration, barred []string) {
	if askedAt >= k.answered {
		k.answered, k.barred = askedAt, barred
	}
}

// Steer returns the driver's list for a lease that lasts until a time, or nil if it is unchanged.
func (k *Gates) Steer(wanted []cluster.Gate, until time.Duration) *[]event.Gate {
	changed := !k.steered || len(wanted) != len(k.gates)
	var gates []*gate
	for i := range wanted {
		w := &wanted[i]
		g, deadline := k.find(w), until
		if g == nil {
			g, changed = newGate(w), true
		}
		if g.withdrawn(w) {
			deadline = math.MaxInt64 // on the interfaces that it does cover, closing would only add an outage
		}
		if w.Barred() || slices.Contains(k.barred, w.Resource) {
			deadline = 0
		}
		changed = changed || g.Until != deadline
		g.Until, gates = deadline, append(gates, g)
	}
	if k.gates, k.steered = gates, true; !changed {
		return nil
	}
	list := make([]event.Gate, len(gates))
	for i, g := range gates {
		list[i] = g.Gate
	}
	return &list
}

// withdrawn reports whether the log knows that the gate does not work, and no proposal to the contrary is pending.
func (g *gate) withdrawn(w *cluster.Gate) bool {
	return g.problem != "" && w.State == cluster.GateWanted && w.Problem == g.problem && g.announced != w.Index
}

func newGate(w *cluster.Gate) *gate {
	g := &gate{Gate: event.Gate{Resource: w.Resource, Port: w.Port}, addresses: w.Addresses}
	for _, text := range w.Addresses {
		if address, err := netip.ParseAddr(text); err == nil { // Apply stores no others
			g.Addresses = append(g.Addresses, address)
		}
	}
	return g
}

func (k *Gates) find(w *cluster.Gate) *gate {
	for _, g := range k.gates {
		if g.Resource == w.Resource && g.Port == w.Port && slices.Equal(g.addresses, w.Addresses) {
			return g
		}
	}
	return nil
}

// Changed takes the driver's report.
func (k *Gates) Changed(e event.GateState) {
	for _, g := range k.gates {
		if g.Resource == e.Resource && g.Port == e.Port && slices.Equal(g.Addresses, e.Addresses) {
			if g.reported, g.problem = true, ""; e.Err != nil {
				g.problem = cluster.Shortened(e.Err.Error())
			}
		}
	}
}

// Closed returns the resources whose gates are closed at a time on the boot clock.
func (k *Gates) Closed(now time.Duration) (ids []string) {
	for _, g := range k.gates {
		if now >= g.Until {
			ids = append(ids, g.Resource)
		}
	}
	return ids
}

// Proposals returns what the log has yet to learn about the gates of m, which is this node. yielded
// reports whether all that a gate covers has stopped.
func (k *Gates) Proposals(now time.Duration, m *cluster.Member, yielded func(*cluster.Gate) bool) (commands []cluster.Command) {
	for i := range m.Gates {
		w := &m.Gates[i]
		g, state := k.find(w), cluster.GateWanted
		switch {
		case g == nil:
			continue
		case w.State == cluster.GateRevoked && yielded(w):
		case w.Barred() || !g.reported:
			continue
		case g.problem == "":
			state, g.announced = cluster.GateLoaded, w.Index
		}
		if state == w.State && g.problem == w.Problem {
			continue
		}
		if c := w.Change(m, state, g.problem); *c.Gate != g.proposed || now >= g.proposedAt+proposeWait {
			g.proposed, g.proposedAt, commands = *c.Gate, now, append(commands, c)
		}
	}
	return commands
}

// Parts returns the primitives that a member has to stop by itself. Those of a volume end with its reset.
func Parts(m *cluster.Member) (ids []string) {
	for _, g := range m.Gates {
		if g.State == cluster.GateRevoked && !g.Volume {
			ids = append(ids, g.Parts...)
		}
	}
	return ids
}
