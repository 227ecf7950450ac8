package fitness

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// The questions that other packages ask. Only this package decides which sources answer them.

// Serves reports whether a node's instance of a service works, is meant to stay, and has no known fault.
func (t *Table) Serves(v *cluster.Service, node string) bool {
	fails := func(id string) bool { return !t.works(id, node) }
	return v != nil && !slices.ContainsFunc(v.Parts, fails) && !t.Faults(v, node).Unfit()
}

// ServesBesides reports whether any other node Serves.
func (t *Table) ServesBesides(v *cluster.Service, node string) bool {
	return slices.ContainsFunc(t.s.Members, func(m cluster.Member) bool { return m.Name != node && t.Serves(v, m.Name) })
}

// works reports whether a primitive is known to run on a node and to pass its checks, and is meant to stay.
func (t *Table) works(id, node string) bool {
	m := t.s.Member(node)
	if m == nil || m.State != cluster.NodeOnline || t.s.StopIsPlanned(node, id) {
		return false
	}
	return t.s.ServesAll(m, []string{id}) && slices.Contains(t.s.ActiveOn(t.s.Config.FindResource(id)), node)
}

// servesNothing reports whether a primitive is shown to have no clients on a node. That is not the
// opposite of Serves: an instance that fails a check keeps its clients unless another one is better.
func (t *Table) servesNothing(id, node string) bool {
	m, v := t.s.Member(node), t.s.Agreed().ServiceOf(id)
	switch {
	case m == nil, t.Faults(v, node).only(Gateway, Probe).Diverts():
		return true
	case isStarted(m, id) && t.s.Finding(m, id).Withdrawn():
		return t.isSuperseded(v, m)
	}
	return !t.runs(m, id)
}

// isSuperseded reports whether a node that Serves is better than m, and has its clients.
func (t *Table) isSuperseded(v *cluster.Service, m *cluster.Member) bool {
	if v.IsPlainClone() && !t.Yields(v, "", m) {
		return false
	}
	return t.ServesBesides(v, m.Name)
}

// failsOnlyChecks reports whether a primitive runs on an online node, and is unhealthy there. It may
// still serve the sites of its other checks.
func (t *Table) failsOnlyChecks(id, node string) bool {
	m := t.s.Member(node)
	return m != nil && m.State == cluster.NodeOnline && t.s.Finding(m, id).State == cluster.CheckFailed && isStarted(m, id)
}

// FailsOnlySomeSites reports whether a node has these faults, and still serves a page.
func (t *Table) FailsOnlySomeSites(node string, faults Fitness) bool {
	endsAll := func(e Evidence) bool {
		return e.Source != Check || !cluster.ServesInPart(t.s, t.s.Member(node), e.Resource)
	}
	return len(faults) > 0 && !slices.ContainsFunc(faults, endsAll)
}

// isStarted goes by the operations alone, whatever the checks report.
func isStarted(m *cluster.Member, id string) bool {
	return slices.ContainsFunc(m.History, func(h cluster.ResourceHistory) bool {
		return cluster.ConfiguredID(h.ID) == id && h.Active() && !h.Newest().Failed()
	})
}

// shareClients reports whether a resource belongs to v, to a virtual IP of v, or to the service behind v.
func (t *Table) shareClients(v *cluster.Service, id string) bool {
	other := t.s.Agreed().ServiceOf(id)
	return v == other || slices.Contains(t.behind[v], other) || slices.Contains(t.behind[other], v)
}

// CanStart is false if the last start of a primitive on a node has failed, or validate does.
func (t *Table) CanStart(id, node string) bool {
	m := t.s.Member(node)
	return m == nil || t.s.Agreed().ServiceOf(id) == nil || len(t.startFaults(m, id).only(Validate, Start)) == 0
}

// Invalid describes how validate fails for a primitive on a node, or returns "".
func (t *Table) Invalid(id, node string) string {
	for _, e := range t.Faults(t.s.Agreed().ServiceOf(id), node).only(Validate) {
		if e.Resource == id {
			return fmt.Sprintf("on %s, %s; it would not start again, so correct its configuration first", node, e.Text)
		}
	}
	return ""
}

// Disconnected reports whether the node has lost the clients' network.
func (f Fitness) Disconnected() bool { return f.only(Gateway).Unfit() }

// Firewalled reports whether the Reason is a closed port.
func (f Fitness) Firewalled() bool { return f.Unfit() && f.only(Probe).Reason() == f.Reason() }

// MissingPrerequisites returns the faults that not even a forced move overcomes.
func (f Fitness) MissingPrerequisites() Fitness { return f.only(Prepare) }

// Unmodelled returns the faults that a forecast does not derive from its own model.
func (f Fitness) Unmodelled() Fitness { return f.only(Validate, Start, Check, Claim, Probe, Files) }

// Refutes reports whether the source of e makes this node unfit.
func (f Fitness) Refutes(e Evidence) bool { return f.only(e.Source).Unfit() }

// Obstacle is how a fault keeps a service with a single instance off a node.
type Obstacle int

const (
	NoObstacle  Obstacle = iota // recovery or replication deals with it
	Unprepared                  // the node lacks a prerequisite
	Unstartable                 // a start is expected to fail
	Outdated                    // it would start with former files
	FailedStart
	Unreachable // clients would not arrive
)

// Obstacle classifies a fault.
func (e Evidence) Obstacle() Obstacle {
	if e.Verdict != Unfit {
		return NoObstacle
	}
	switch e.Source {
	case Prepare:
		return Unprepared
	case Validate, Update:
		return Unstartable
	case Files:
		return Outdated
	case Start:
		return FailedStart
	case Gateway, Probe, Claim:
		return Unreachable
	}
	return NoObstacle
}

// MissingPrerequisite is such a fault that a forecast has found by asking the node.
func MissingPrerequisite(id, why string) Evidence { return fault(Prepare, id, "%s", why) }

// DeadLink is the fault of a node that a forecast finds to be off the network of a virtual IP.
func DeadLink(id, why string) Evidence { return fault(Gateway, id, "%s", why) }
