package cluster

import (
	"reflect"
	"slices"
)

// Rollout is a change of a container's parameters that is not in effect on every node yet
// (FormatGuests). Until the new image is pulled, the scheduler gets the former parameters, so the
// container keeps running and can fail over. A clone then goes through a rolling restart, in which
// each node gets the new parameters between its stop and its start.
type Rollout struct {
	Resource string        `json:"resource"`
	New      bool          `json:"new,omitempty"` // the container has yet to start for the first time
	Held     []HeldVersion `json:"held,omitempty"`

	// Interrupted are the nodes on which a new container waits for no other node's pull.
	Interrupted []string `json:"interrupted,omitempty"`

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
}

// Rollout returns that of a container, or nil.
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

// sameVersion reports whether a container needs no restart to get from some parameters to others.
func sameVersion(a, b []AttrSet) bool {
	type value struct {
		NVPair
		rule *Rule
	}
	values := func(sets []AttrSet) map[string][]value {
		out := map[string][]value{}
		for _, set := range sets {
			for _, p := range set.Pairs {
				if p.ID = ""; !slices.Contains(ContainerReloads, p.Name) {
					out[p.Name] = append(out[p.Name], value{p, set.Rule})
				}
			}
		}
		return out
	}
	return reflect.DeepEqual(values(a), values(b))
}

// ChangesContainer reports whether a container of c is new, or needs a restart to get there from before.
func (c *Config) ChangesContainer(before *Config, id string) bool {
	old := before.FindResource(id)
	return old == nil || old.Agent != ContainerAgent || !sameVersion(old.Params, c.FindResource(id).Params)
}

// InterruptedBy returns the nodes on which a service may be down until a new container of c starts:
// they run its group, or a resource that it may replace.
func (s *State) InterruptedBy(c *Config, id string) (nodes []string) {
	service := PathTo(c.Resources, id)[0]
	for i := range s.Members {
		if slices.ContainsFunc(s.Members[i].History, func(h ResourceHistory) bool {
			other := ConfiguredID(h.ID)
			return h.Active() && (service.Contains(other) || c.FindResource(other) == nil)
		}) {
			nodes = append(nodes, s.Members[i].Name)
		}
	}
	return nodes
}

// wants reports whether a primitive is meant to run.
func (a *Agreed) wants(id string) bool {
	v := a.ServiceOf(id)
	return v != nil && !v.Stopped && slices.Contains(v.Parts, id)
}

// beginRollouts follows a change of the configuration.
func (a *applier) beginRollouts(old *Config, agreed *Agreed) {
	var rollouts []Rollout
	var superseded []Restart
	for _, r := range a.s.Config.Containers() {
		was, x := old.FindResource(r.ID), a.s.Rollout(r.ID)
		switch {
		case was == nil || was.Agent != ContainerAgent:
			rollouts = append(rollouts, Rollout{Resource: r.ID, New: true, Interrupted: a.s.InterruptedBy(&a.s.Config, r.ID)})
		case a.s.Config.ChangesContainer(old, r.ID):
			if agreed.wants(r.ID) && a.s.Agreed().wants(r.ID) { // what is stopped for an update must not start in its former version
				rollouts = append(rollouts, a.s.nextRollout(r, x, was.Params))
			}
			for _, restart := range a.s.Restarts {
				if restart.Rolling != nil && a.s.covers(restart, r.ID) && !slices.ContainsFunc(superseded, restart.is) {
					superseded = append(superseded, restart)
				}
			}
		case x != nil:
			rollouts = append(rollouts, *x)
		}
	}
	a.s.Rollouts = rollouts
	for _, restart := range superseded {
		a.endRestart(restart, "its configuration was changed meanwhile")
		a.changeRollouts(restart, func(x *Rollout) { x.Halted = "" })
	}
}

// nextRollout holds each node at the parameters that it uses now. Where a clone's instance has
// failed to start there is nothing to protect, and the new parameters may be the repair.
func (s *State) nextRollout(r *Resource, last *Rollout, former []AttrSet) Rollout {
	x, active, cloned := Rollout{Resource: r.ID}, s.ActiveOn(r), s.Agreed().ServiceOf(r.ID).Kind == Clone
	if last != nil {
		x = *last
		x.Held, x.Halted = nil, ""
	}
	x.New = x.New && !s.mayRunAnywhere(r)
	for i := range s.Members {
		m := &s.Members[i]
		held := HeldVersion{Node: m.Name, Params: former}
		if older := last.heldOn(m.Name); older != nil {
			held = *older
		}
		broken := cloned && (m.Name == x.First || m.failedToStart(r.ID)) && !slices.Contains(active, m.Name) && !m.unsureOf(r)
		if !x.New && !broken && !sameVersion(held.Params, r.Params) {
			x.Held = append(x.Held, held)
		}
	}
	return x
}

func (m *Member) failedToStart(id string) bool {
	h := m.HistoryOf(id)
	return h != nil && slices.ContainsFunc(h.Operations, func(e HistoryEntry) bool { return e.Operation == "start" && e.Failed() })
}

// covers reports whether a restart includes a primitive.
func (s *State) covers(restart Restart, id string) bool {
	r := s.Config.FindResource(restart.Resource)
	return r != nil && r.Contains(id)
}

// changeRollouts edits the rollouts of the containers that a restart includes.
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
		if restart.Rolling != nil && restart.Step != RestartStopping {
			a.changeRollouts(restart, func(x *Rollout) { a.s.release(x, restart.Node) })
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
	image := s.Config.FindResource(x.Resource).Image()
	x.Held = slices.DeleteFunc(slices.Clone(x.Held), func(held HeldVersion) bool {
		m := s.Member(held.Node)
		return m == nil || (node == "" || m.Name == node) && m.Image(x.Resource, image).Present
	})
}

// advanceRollout begins the rolling restart of a rollout when that is due. It reports whether the
// rollout is over, which leaves any remaining restart to the scheduler.
func (a *applier) advanceRollout(x *Rollout) (over bool) {
	s := a.s
	r, v := s.Config.FindResource(x.Resource), s.Agreed().ServiceOf(x.Resource)
	switch {
	case slices.ContainsFunc(s.Members, func(m Member) bool { return x.Holds(m.Name) && m.unsureOf(r) }):
		return false // its probe would record the new parameters for the former version
	case !s.Agreed().wants(r.ID):
		x.Halted, x.First = "", ""
		s.release(x, "")
		return len(x.Held) == 0
	case s.RestartOf(v) != nil:
		return false
	case x.Halted != "":
		return len(x.Held) == 0
	case x.New:
		_, reports := s.ImageReports(r)
		return !slices.ContainsFunc(reports, ImageReport.Pending)
	case len(x.Held) == 0:
		return true
	case slices.ContainsFunc(v.Parts, func(id string) bool { return s.Rollout(id) != nil && !s.pulled(id) }):
		return false // the containers of a group change together
	case s.UpdatePaused(r):
		return false
	case len(s.ActiveOn(r)) == 0: // a node without the new image may be the only one that can start it
		s.release(x, "")
		return len(x.Held) == 0
	}
	restart, rolls := s.rollingUpdate(v, s.RecoversFirst(x))
	if rolls && (restart.Step == RestartStarting || !s.stopsTheLast(restart)) {
		restart.ID, restart.By, restart.Limit = s.Index, "the cluster", s.RestartStepLimit(v.ID, RestartLimit)
		restart.Until = a.time.Add(restart.Limit)
		s.Restarts = append(slices.Clip(s.Restarts), restart)
		a.event(Event{Kind: "resource", Resource: v.ID, Text: "the rolling update of " + v.ID + " begins"})
	}
	return !rolls
}

// UpdatePaused reports whether a maintenance keeps the cluster from restarting a container.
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
	nodes, reports := s.ImageReports(r)
	active := s.ActiveOn(r)
	for i, report := range reports {
		if report.Pending() || !report.Present && slices.Contains(active, nodes[i]) {
			return false
		}
	}
	return slices.ContainsFunc(reports, func(r ImageReport) bool { return r.Present })
}

// rollingUpdate returns the restart that updates a clone, and false if there is nothing to roll.
// The instances that are up to date count as restarted already.
func (s *State) rollingUpdate(v *Service, first string) (Restart, bool) {
	restart, no := s.NewRestart(v.ID)
	if no != nil || !s.rolls(v) {
		return restart, false
	}
	var done, due []string
	for _, node := range s.ailingFirst(s.ActiveOn(s.Config.FindResource(v.ID)), v.Parts) {
		if slices.ContainsFunc(v.Parts, func(id string) bool { return s.Rollout(id).Holds(node) }) {
			due = append(due, node)
		} else if node != first {
			done = append(done, node)
		}
	}
	if len(due) == 0 {
		return restart, false
	}
	if first != "" && !slices.Contains(due, first) {
		due, restart.Step = slices.Insert(due, 0, first), RestartStarting
	}
	restart.Rolling, restart.Node = append(done, due...), due[0]
	return restart, len(restart.Rolling) > 1
}

// sameRollouts reports whether two states ask the same of the scheduler by their rollouts.
func sameRollouts(a, b *State) bool {
	return slices.EqualFunc(a.Rollouts, b.Rollouts, func(x, y Rollout) bool { return x.is(y) && x.New == y.New && len(x.Held) == len(y.Held) })
}
