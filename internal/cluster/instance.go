package cluster

import (
	"slices"
	"strings"
)

// Instance describes a primitive on one node: what its operations show, and what its checks find.
// Guards, recovery, placement and the status all ask it whether a primitive runs or serves there.
//
// It is the best knowledge about an instance, and no proof that the instance has stopped. Grants and
// fencing need that proof, so they ask Member.MayRun.
//
// State.Apply reads Serves, Promoted and DownByChecks, so a change in their answers needs a new format.
type Instance struct {
	Phase    InstancePhase
	Promoted bool

	// Checks is the worst state of its checks, or "" if all pass. That outlasts the restart of an
	// unhealthy instance, so it says nothing about the phase.
	Checks CheckState
	// InPart is set if the instance of a clone does not pass all checks, but still serves some page.
	InPart bool
}

// InstancePhase is what the operations show of an instance.
type InstancePhase uint8

const (
	InstanceStopped InstancePhase = iota
	// InstanceFailed may be active, but its last operation has failed, or an overdue handover keeps it paused.
	InstanceFailed
	// InstanceUnknown is on a lost node, is revoked, or awaits a probe while its service is down.
	InstanceUnknown
	// InstanceStopping is being stopped or demoted. Only the status knows that, because the log has only results.
	InstanceStopping
	// InstancePresumed awaits a probe after its history was erased, and counts as running meanwhile.
	InstancePresumed
	// InstanceStarted is shown to run by its last operation.
	InstanceStarted
)

// Runs reports whether the instance is running, whatever its checks find.
func (i Instance) Runs() bool { return i.Phase == InstanceStarted || i.Phase == InstancePresumed }

// Serves reports whether the instance runs, and its checks have not shown it to be down.
func (i Instance) Serves() bool { return i.Runs() && !i.DownByChecks() }

// Healthy reports whether the instance runs and passes all its checks.
func (i Instance) Healthy() bool { return i.Runs() && i.passesChecks() }

// FailsChecks reports whether the instance runs, but a check has failed. It may still serve other pages.
func (i Instance) FailsChecks() bool { return i.Runs() && i.Checks == CheckFailed }

// Broken reports whether the instance has failed as a whole, or may have.
func (i Instance) Broken() bool {
	return i.Phase == InstanceFailed || i.Phase == InstanceUnknown || i.DownByChecks()
}

// DownByChecks reports whether a check has failed, and the instance serves no page.
func (i Instance) DownByChecks() bool { return i.Checks == CheckFailed && !i.InPart }

// PassesNoPage is DownByChecks, but also holds while the checks have yet to pass after a start.
// Such an instance is no outage yet, but should get no clients either.
func (i Instance) PassesNoPage() bool { return !i.passesChecks() && !i.InPart }

func (i Instance) passesChecks() bool { return !Finding{State: i.Checks}.Withdrawn() }

func (i Instance) presence() Presence {
	switch {
	case !i.Serves():
		return Absent
	case i.Promoted:
		return Primary
	}
	return Present
}

// InstanceOn describes a primitive on a member. Of several instances of a clone, the best counts.
func InstanceOn(s *State, m *Member, id string) Instance {
	var i Instance
	switch {
	case m.State == NodeLost || m.Revoked(id):
		i.Phase = InstanceUnknown
	case slices.ContainsFunc(m.Unsure, func(name string) bool { return matchesResource(name, id) }):
		i = presumedInstance(s, m, id)
	default:
		i = recordedInstance(s, m, id)
	}
	if i.Runs() && s.Frozen(id) { // Frozen comes last, because it visits every member.
		i.Phase = InstanceFailed
	}
	i.Checks = s.Finding(m, id).State
	i.InPart = !i.passesChecks() && ServesInPart(s, m, id)
	return i
}

// presumedInstance takes an instance without a history for what it was granted.
func presumedInstance(s *State, m *Member, id string) Instance {
	// A cleanup repairs nothing by itself, so a service that was down stays down until the probe answers.
	if f := s.Facts.Service(s.Agreed().ServiceOf(id)); f.Name != "" && !f.Serving() {
		return Instance{Phase: InstanceUnknown}
	}
	promotes := func(g Grant) bool { return g.Resource == id && g.Role == GrantPromoted && g.HeldBy(m.Name) }
	return Instance{Phase: InstancePresumed, Promoted: slices.ContainsFunc(s.Grants, promotes)}
}

// recordedInstance reads the histories of a primitive, which in a clone may have numbered names.
func recordedInstance(s *State, m *Member, id string) Instance {
	best := Instance{}.withHistory(m.HistoryOf(id))
	if v := s.Agreed().ServiceOf(id); v == nil || v.Kind != Clone {
		return best
	}
	numbered := id + ":"
	n, _ := slices.BinarySearchFunc(m.History, numbered, func(h ResourceHistory, id string) int { return compareText(h.ID, id) })
	for ; n < len(m.History) && strings.HasPrefix(m.History[n].ID, numbered); n++ {
		best = best.withHistory(&m.History[n])
	}
	return best
}

// withHistory returns the better of i and of what a history, which may be nil, shows.
func (i Instance) withHistory(h *ResourceHistory) Instance {
	if h == nil || !h.Active() {
		return i
	}
	if !h.Newest().Failed() {
		i.Phase = InstanceStarted
		i.Promoted = i.Promoted || h.promoted()
	} else if i.Phase == InstanceStopped {
		i.Phase = InstanceFailed
	}
	return i
}
