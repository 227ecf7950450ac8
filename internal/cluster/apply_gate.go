package cluster

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster/volume"
)

// GateChange changes the state of a member's gate, unless that has changed since Index (FormatRevocation).
// Only the leader asks for GateRevoked. The node itself reports GateLoaded, or GateWanted with a Problem,
// and ends its revocation with GateWanted.
type GateChange struct {
	Incarnation Incarnation `json:"incarnation"`
	Resource    string      `json:"resource"`
	Index       uint64      `json:"index"`
	State       GateState   `json:"state"`
	Problem     string      `json:"problem,omitempty"`
}

// Change returns the command that takes a gate of m to another state.
func (g *Gate) Change(m *Member, to GateState, problem string) Command {
	return Command{Gate: &GateChange{Incarnation: m.Incarnation, Resource: g.Resource, Index: g.Index, State: to, Problem: problem}}
}

func (a *applier) gate(c *GateChange) *Rejection {
	m := a.member(c.Incarnation.Node)
	g := m.Gate(c.Resource)
	switch {
	case g == nil || m.Incarnation != c.Incarnation || g.Index != c.Index:
		return reject(RefusedConflict, "the gate of %s on %s has changed in the meantime", c.Resource, c.Incarnation.Node)
	case c.State == GateRevoked:
		return a.revoke(m, g)
	case c.State == GateWanted && g.State == GateRevoked:
		return a.endRevocation(m, g)
	case g.Barred(), c.State != GateWanted && c.State != GateLoaded:
		return reject(RefusedConflict, "the gate of %s on %s is %s: it cannot become %s", c.Resource, m.Name, g.State, c.State)
	}
	a.setGate(m, g.Resource, c.State, c.Problem)
	return nil
}

func (a *applier) setGate(m *Member, id string, state GateState, problem string) {
	m.Gates = slices.Clone(m.Gates)
	g := m.Gate(id)
	g.State, g.Index, g.Problem = state, a.s.Index, problem
	g.Deposed = state == GateRevoked && a.s.Replicated(id).Primary.Node == m.Name
}

// revoke ends a member's promoted role and its grants of the block's other parts (S1). It keeps the grant
// of its server or its copy, which may still be running.
func (a *applier) revoke(m *Member, g *Gate) *Rejection {
	if !a.s.mayRevoke(m, g) {
		return reject(RefusedUnsafe, "%s cannot be revoked from %s now", g.Resource, m.Name)
	}
	a.setGate(m, g.Resource, GateRevoked, "")
	a.dropHolders(func(x *Grant, h Incarnation) bool {
		return h.Node == m.Name && x.Resource != g.Resource && slices.Contains(g.Parts, x.Resource)
	})
	grants := a.grants()
	for i := range grants {
		if grants[i].Resource == g.Resource && grants[i].HeldBy(m.Name) {
			grants[i].Role = GrantStarted
		}
	}
	slices.SortStableFunc(grants, compareGrants)
	e, why := Event{Kind: "resource", Severity: "warning", Node: m.Name, Resource: g.Resource}, "where it does not stop"
	if m.State == NodeLost {
		e.Stage, e.Cause, why = "revoke", m.Incarnation.Cause(), "which is lost"
	}
	e.Text = fmt.Sprintf("%s is revoked from %s, %s: the database continues without fencing", g.Resource, m.Name, why)
	if g.Volume {
		m.Silent = false // A volume's services cannot stop while their writes are frozen, so the node cannot be readmitted.
		e.Text = fmt.Sprintf("%s is revoked from %s, %s: its services move now, and that node has to reset itself", g.Resource, m.Name, why)
	}
	a.event(e)
	return nil
}

// endRevocation lets a member take part again once it has stopped the whole block (S4).
func (a *applier) endRevocation(m *Member, g *Gate) *Rejection {
	if !a.s.HasYielded(m, g) {
		return reject(RefusedUnsafe, "%s has not reported %s and its addresses stopped", m.Name, g.Resource)
	}
	a.setGate(m, g.Resource, GateWanted, "")
	for _, id := range g.Parts { // or a stop that failed earlier would still get the node fenced
		a.forget(&HistoryForget{Node: m.Name, Resource: id, Failcount: true})
	}
	if d := a.s.Database(g.Resource); g.Deposed && a.s.databaseIndex(g.Resource) >= 0 {
		d.Returned = a.time
		a.putDatabase(d, d.Record)
	}
	a.event(Event{Kind: "resource", Node: m.Name, Resource: g.Resource, Text: fmt.Sprintf("%s has stopped the revoked %s, and may run it again", m.Name, g.Resource)})
	return nil
}

// closeGate takes a failed stop, and reports whether a gate contains it in place of a fencing. That
// begins only for a last primary that others can succeed: otherwise a reboot is the way to its data.
func (a *applier) closeGate(m *Member, part string) bool {
	g := m.Gate(part)
	if g != nil && g.State == GateLoaded && a.s.Replicated(part).Primary.Node == m.Name && a.s.hasSuccessor(part) {
		a.setGate(m, part, GateClosing, "")
		return true
	}
	return g != nil && g.Barred()
}

// followGates gives each member the gates that it should have after a command. A node removes a gate
// only after it has applied the entry from which the others no longer count on it (S2).
func (a *applier) followGates() {
	same := func(x, y Gate) bool { return x.Index == y.Index && x.Lease == y.Lease && x.coversSame(&y) }
	for i := range a.s.Members {
		m := &a.s.Members[i]
		if gates := a.s.gatesOf(m); !slices.EqualFunc(gates, m.Gates, same) {
			a.member(m.Name).Gates = gates
		}
	}
}

func (s *State) gatesOf(m *Member) (gates []Gate) {
	for _, g := range m.Gates {
		mayStillRun := !m.Off() || m.Cut || m.Detached
		if g.Barred() && mayStillRun { // A revocation outlasts any change of the configuration.
			gates = append(gates, g)
		}
	}
	if m.Off() {
		return gates
	}
	for _, id := range s.Agreed().revocable {
		b, old := s.Agreed().blocks[id], m.Gate(id)
		if old != nil && old.Barred() {
			continue
		}
		isConfigured := !s.IsWitness(m) && (len(b.nodes) == 0 || slices.Contains(b.nodes, m.Name))
		if b.gate.Volume {
			isConfigured = volume.MayStart(VolumeRecord(s, id), m.Name)
		}
		hasCopy := isConfigured || s.GrantFor(id, m.Name) != nil
		if !hasCopy || !s.steersBlock(m.Name, id) {
			continue
		}
		g := b.gate
		if g.State, g.Index = GateWanted, s.Index; old != nil && old.coversSame(&g) {
			g = *old
		}
		g.Lease = max(g.Lease, m.Lease, s.Lease()) // a daemon that is joining has not reported its own
		gates = append(gates, g)
	}
	return gates
}
