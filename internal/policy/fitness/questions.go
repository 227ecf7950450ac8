package fitness

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// The questions that other packages ask. Only this package decides which sources answer them.

// Serves reports whether a node's instance of a service works, is meant to stay, and has no known fault.
func (t *Table) Serves(v *cluster.Service, node string) bool {
	m := t.s.Member(node)
	if v == nil || m == nil {
		return false
	}
	for _, id := range v.Parts {
		if !t.staysUp(m, id) {
			return false
		}
	}
	return t.s.ServesAll(m, v.Parts) && !t.Faults(v, node).Unfit()
}

// ServesBesides reports whether any other node Serves.
func (t *Table) ServesBesides(v *cluster.Service, node string) bool {
	return slices.ContainsFunc(t.s.Members, func(m cluster.Member) bool { return m.Name != node && t.Serves(v, m.Name) })
}

// staysUp reports whether a decision about another node may count on the instance on m, as far as its
// operations go. A presumed instance is not enough, because the probe may find it stopped.
func (t *Table) staysUp(m *cluster.Member, id string) bool {
	if m.State != cluster.NodeOnline || t.s.StopIsPlanned(m.Name, id) {
		return false
	}
	return cluster.InstanceOn(t.s, m, id).Phase == cluster.InstanceStarted
}

// hasClients reports whether the stop of a primitive on a node may interrupt clients. That is less than
// Serves: an instance that fails a check keeps its clients unless another one is better.
func (t *Table) hasClients(id, node string) bool {
	m, v := t.s.Member(node), t.s.Agreed().ServiceOf(id)
	if m == nil || t.Faults(v, node).only(Gateway, Probe).Diverts() {
		return false
	}
	instance := cluster.InstanceOn(t.s, m, id)
	if !instance.Runs() {
		return false
	}
	return instance.Healthy() || !t.isSuperseded(v, m)
}

// isSuperseded reports whether a node that Serves is better than m, and has its clients.
func (t *Table) isSuperseded(v *cluster.Service, m *cluster.Member) bool {
	if v.IsPlainClone() && !t.Yields(v, "", m) {
		return false
	}
	return t.ServesBesides(v, m.Name)
}

// FailsOnlySomeSites reports whether a node has these faults, and still serves a page.
func (t *Table) FailsOnlySomeSites(node string, faults Fitness) bool {
	endsAll := func(e Evidence) bool {
		return e.Source != Check || !cluster.InstanceOn(t.s, t.s.Member(node), e.Resource).InPart
	}
	return len(faults) > 0 && !slices.ContainsFunc(faults, endsAll)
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

// ConcernsStart reports whether the evidence is about an earlier start on the node, or the lack of one.
func (e Evidence) ConcernsStart() bool { return e.Source == Start }
