package cluster

import (
	"cmp"
	"slices"
)

// Rollout is a change of parameters that is not in effect on every node yet: those of a container
// (FormatGuests), or of a front end (FormatGuard). The scheduler gets the former ones
// meanwhile, so the service keeps running and can fail over. Once any new image is pulled, a clone goes
// through a rolling restart, in which each node gets the new parameters between its stop and its start.
type Rollout struct {
	Resource string        `json:"resource"`
	New      bool          `json:"new,omitempty"` // the container has yet to start for the first time
	Held     []HeldVersion `json:"held,omitempty"`

	// Interrupted are the nodes on which a new container waits for no other node's pull.
	Interrupted []string `json:"interrupted,omitempty"`

	// Waits is why no instance may stop for it now (FormatGuard).
	Waits string `json:"waits,omitempty"`
	// Halted is why the rolling restart has failed. Another change or a restart resumes the rollout.
	Halted string `json:"halted,omitempty"`
	// First is the node at which a rolling restart ended early. Its instance must recover before
	// another one is stopped, unless the other nodes run as many Instances as that restart had.
	First     string `json:"first,omitempty"`
	Instances int    `json:"instances,omitempty"`
}

// HeldVersion is the former parameters that a node still uses.
type HeldVersion struct {
	Node   string    `json:"node"`
	Params []AttrSet `json:"params"`
	// Checks are the former ones, if they have changed with the parameters (FormatGuard).
	Checks []Check `json:"checks,omitzero"`
}

// Rollout returns that of a primitive, or nil.
func (s *State) Rollout(id string) *Rollout {
	if i := slices.IndexFunc(s.Rollouts, Rollout{Resource: id}.is); i >= 0 {
		return &s.Rollouts[i]
	}
	return nil
}

func (x Rollout) is(other Rollout) bool { return x.Resource == other.Resource }

func (x *Rollout) heldOn(node string) *HeldVersion {
	for i := 0; x != nil && i < len(x.Held); i++ {
		if x.Held[i].Node == node {
			return &x.Held[i]
		}
	}
	return nil
}

// Holds reports whether a node still uses former parameters.
func (x *Rollout) Holds(node string) bool { return x.heldOn(node) != nil }

// HoldsFormer reports whether a node still uses former parameters for any part of a service.
func HoldsFormer(s *State, v *Service, node string) bool {
	return slices.ContainsFunc(v.Parts, func(id string) bool { return s.Rollout(id).Holds(node) })
}

// wants reports whether a primitive is meant to run.
func (a *Agreed) wants(id string) bool {
	v := a.ServiceOf(id)
	return v != nil && !v.Stopped && slices.Contains(v.Parts, id)
}

// covers reports whether a restart includes a primitive.
func (s *State) covers(restart Restart, id string) bool {
	r := s.Config.FindResource(restart.Resource)
	return r != nil && r.Contains(id)
}

// changeRollouts edits the rollouts of the primitives that a restart includes.
func (a *applier) changeRollouts(restart Restart, change func(*Rollout)) {
	a.s.Rollouts = slices.Clone(a.s.Rollouts)
	for i := range a.s.Rollouts {
		if x := &a.s.Rollouts[i]; a.s.covers(restart, x.Resource) {
			change(x)
		}
	}
}

// noteRestartEnd halts the rollouts of a rolling restart that has failed, and resumes those of any
// restart that has succeeded.
func (a *applier) noteRestartEnd(restart Restart, failure string) {
	a.changeRollouts(restart, func(x *Rollout) {
		switch rolling := restart.Rolling != nil; {
		case failure == "" && rolling:
			x.Halted, x.First = "", ""
		case failure == "":
			x.Halted = ""
		case rolling:
			x.Halted, x.First, x.Instances = failure, restart.Node, len(restart.Rolling)
		}
	})
}

// followRollouts advances the rollouts by what an entry has done.
func (a *applier) followRollouts() {
	if len(a.s.Rollouts) == 0 {
		return
	}
	for _, restart := range a.s.Restarts {
		if restart.hasStopped() && (restart.Rolling != nil || !a.s.decidesStopsInLog()) {
			a.changeRollouts(restart, func(x *Rollout) { a.s.releaseStopped(x, restart) })
		}
	}
	var open []Rollout
	for _, x := range a.s.Rollouts {
		if over := a.advanceRollout(&x); !over {
			open = append(open, x)
		}
	}
	a.s.Rollouts = open
}

// release gives the new parameters to a node, or with "" to each one, if it has the image.
func (s *State) release(x *Rollout, node string) {
	r := s.Config.FindResource(x.Resource)
	hasImage := func(m *Member) bool { return r.Agent != ContainerAgent || m.Image(r.ID, r.Image()).Present }
	x.Held = slices.DeleteFunc(slices.Clone(x.Held), func(held HeldVersion) bool {
		m := s.Member(held.Node)
		if m == nil {
			return true
		}
		isMeant := node == "" || m.Name == node
		return isMeant && hasImage(m)
	})
}

// releaseStopped gives the new parameters to the nodes that a restart has stopped. One that has started
// again before its image arrived keeps the former ones, or it would stop once more without the guard.
func (s *State) releaseStopped(x *Rollout, restart Restart) {
	if s.decidesStopsInLog() {
		s.release(x, restart.Node)
		return
	}
	for i := range s.Members {
		m := &s.Members[i]
		hasTurn := restart.Rolling == nil || restart.Node == m.Name
		if hasTurn && !m.MayRun(x.Resource) {
			s.release(x, m.Name)
		}
	}
}

// releaseFailed gives the new parameters to the nodes on which the former ones have failed. Such a
// node may never get a turn, while the others wait for its instance. The last instance with the former
// ones keeps them for as long as they start.
func (s *State) releaseFailed(x *Rollout) {
	runsFormer := func(m Member) bool { return x.Holds(m.Name) && s.Presence(&m, x.Resource) != Absent }
	for i := range s.Members {
		m := &s.Members[i]
		first := s.RecoversFirst(x)
		anotherTries := first != "" && first != m.Name
		if anotherTries || !x.Holds(m.Name) || !m.isDownAfterFailure(x.Resource) {
			continue
		}
		if m.lastStartFailed(x.Resource) || slices.ContainsFunc(s.Members, runsFormer) {
			s.release(x, m.Name)
			x.First = cmp.Or(x.First, m.Name)
		}
	}
}

func (m *Member) isDownAfterFailure(id string) bool {
	return m.HistoryOf(id).presence() == Absent && slices.Contains(FailingOn(m), id)
}

func (m *Member) lastStartFailed(id string) bool {
	var last HistoryEntry
	for _, e := range cmp.Or(m.HistoryOf(id), &ResourceHistory{}).Operations {
		if e.Operation == "start" && e.CallID >= last.CallID {
			last = e
		}
	}
	return last.Operation != "" && last.Failed()
}

// rolloutPhase is what a rollout needs next.
type rolloutPhase int

const (
	rolloutPaused   rolloutPhase = iota
	rolloutUnwanted              // its service is told to stop
	rolloutIdle                  // no instance runs
	rolloutDue                   // an instance has to stop
	rolloutOver
)

func (s *State) phaseOf(x *Rollout) rolloutPhase {
	r, v := s.Config.FindResource(x.Resource), s.Agreed().ServiceOf(x.Resource)
	switch {
	case slices.ContainsFunc(s.Members, func(m Member) bool { return x.Holds(m.Name) && s.awaitsProbe(&m, r) }):
		return rolloutPaused // its probe would record the new parameters for the former version
	case !s.Agreed().wants(r.ID):
		return rolloutUnwanted
	case s.RestartOf(v) != nil:
		return rolloutPaused
	case x.New && x.Halted == "":
		if _, reports := s.ImageReports(r); slices.ContainsFunc(reports, ImageReport.Pending) {
			return rolloutPaused
		}
		return rolloutOver
	case len(x.Held) == 0:
		return rolloutOver
	case x.Halted != "", s.UpdatePaused(r):
		return rolloutPaused
	case slices.ContainsFunc(v.Parts, func(id string) bool { return s.Rollout(id) != nil && !s.pulled(id) }):
		return rolloutPaused // the members of a group change together
	case len(s.ActiveOn(r)) == 0:
		return rolloutIdle
	}
	return rolloutDue
}

// DueRollouts returns those that wait only for the leader to allow a stop.
func DueRollouts(s *State) []Rollout {
	if s.decidesStopsInLog() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Rollouts), func(x Rollout) bool { return s.phaseOf(&x) != rolloutDue })
}

// rollsByGuard reports whether the leader updates the instances of a rollout one at a time.
func (s *State) rollsByGuard(x *Rollout) bool {
	return !s.decidesStopsInLog() && s.rolls(s.Agreed().ServiceOf(x.Resource))
}

// advanceRollout takes the steps that stop nothing, and reports whether the rollout is over.
func (a *applier) advanceRollout(x *Rollout) (over bool) {
	phase := a.s.phaseOf(x)
	if phase == rolloutDue && a.s.decidesStopsInLog() {
		return a.legacyRollout(x)
	}
	if phase != rolloutDue {
		x.Waits = ""
	}
	if (phase == rolloutDue || phase == rolloutIdle) && a.s.rollsByGuard(x) {
		a.s.releaseFailed(x)
		return len(x.Held) == 0
	}
	switch phase {
	case rolloutUnwanted:
		x.Halted, x.First = "", ""
		fallthrough
	case rolloutIdle: // a node without the new image may be the only one that can start it
		a.s.release(x, "")
		return len(x.Held) == 0
	}
	return phase == rolloutOver
}

func (a *applier) beginUpdate(x Restart) {
	x.ID, x.By, x.Limit = a.s.Index, "the cluster", a.s.RestartStepLimit(x.Resource, RestartLimit)
	x.Until = a.time.Add(x.Limit)
	a.s.Restarts = append(slices.Clip(a.s.Restarts), x)
	a.event(Event{Kind: "resource", Resource: x.Resource, Text: "the rolling update of " + x.Resource + " begins"})
}

// UpdatePaused reports whether a maintenance keeps the cluster from restarting a primitive.
func (s *State) UpdatePaused(r *Resource) bool {
	v := s.Agreed().ServiceOf(r.ID)
	return v != nil && slices.ContainsFunc(v.Parts, func(id string) bool { return !s.Agreed().resources[id].managed }) ||
		slices.ContainsFunc(s.ActiveOn(r), func(node string) bool { return s.InMode(node, HoldMaintenance) })
}

// RecoversFirst returns the node whose instance must be healthy before a rollout stops another one, or "".
func (s *State) RecoversFirst(x *Rollout) string {
	m := s.Member(x.First)
	if m == nil || m.State != NodeOnline || s.Vacates(m.Name, x.Resource) {
		return ""
	}
	if active := s.ActiveOn(s.Config.FindResource(x.Resource)); len(active) >= x.Instances && !slices.Contains(active, m.Name) {
		return ""
	}
	return m.Name
}

// pulled reports whether every node has tried to pull a container's image, and the nodes that run
// the container have it.
func (s *State) pulled(id string) bool {
	r := s.Config.FindResource(id)
	if r.Agent != ContainerAgent {
		return true
	}
	nodes, reports := s.ImageReports(r)
	active := s.ActiveOn(r)
	for i, report := range reports {
		if report.Pending() || !report.Present && slices.Contains(active, nodes[i]) {
			return false
		}
	}
	return slices.ContainsFunc(reports, func(r ImageReport) bool { return r.Present })
}

// RollingUpdate returns the restart that updates the instances of a service in an order. It is not
// rolling if there is nothing to roll. The instances that are up to date count as restarted already.
func RollingUpdate(s *State, v *Service, order []string, first string) Restart {
	restart, no := s.NewRestart(v.ID)
	if no != nil || !s.rolls(v) {
		return restart
	}
	var done, due []string
	for _, node := range order {
		if HoldsFormer(s, v, node) {
			due = append(due, node)
		} else if node != first {
			done = append(done, node)
		}
	}
	if len(due) == 0 {
		return restart
	}
	if first != "" && !slices.Contains(due, first) {
		due, restart.Step = slices.Insert(due, 0, first), RestartStarting
	}
	restart.Rolling, restart.Node = append(done, due...), due[0]
	return restart
}

// sameRollouts reports whether two states ask the same of the scheduler by their rollouts.
func sameRollouts(a, b *State) bool {
	return slices.EqualFunc(a.Rollouts, b.Rollouts, func(x, y Rollout) bool { return x.is(y) && x.New == y.New && len(x.Held) == len(y.Held) })
}
