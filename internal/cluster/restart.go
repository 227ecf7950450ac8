package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Restart is the restart of a resource that is under way (FormatRestarts). Applying the log
// advances it, so it needs neither its client nor its leader to end. It never changes the
// configuration: however it ends, the resource may run again.
type Restart struct {
	ID       uint64        `json:"id,omitempty"` // index of the entry that began it
	Resource string        `json:"resource"`
	By       string        `json:"by,omitempty"`
	Limit    time.Duration `json:"limit,omitempty"` // of each step

	Step     RestartStep `json:"step,omitempty"`
	Until    time.Time   `json:"until,omitzero"`     // when the step times out
	Node     string      `json:"node,omitempty"`     // where it ran, if that was one node
	Parts    []string    `json:"parts,omitempty"`    // the primitives that ran
	Promoted bool        `json:"promoted,omitempty"` // an instance was promoted

	// Rolling are the nodes of a rolling restart, in its order (FormatBalancer). Node is the current one.
	Rolling []string `json:"rolling,omitempty"`
	Waits   string   `json:"waits,omitempty"` // why the instance on Node may not stop yet (FormatGuard)
	Turn    uint64   `json:"turn,omitempty"`  // index of the entry that ended the last wait
}

// RestartStep is what a restart waits for.
type RestartStep string

const (
	RestartStopping RestartStep = "stopping"
	RestartStarting RestartStep = "starting"
	RestartSettling RestartStep = "settling" // only in a rolling restart
	RestartWaiting  RestartStep = "waiting"  // likewise: for the leader to allow the next stop (FormatGuard)
)

// Details of the event that ends a restart.
const (
	RestartEnded    = "restart"     // its ID
	RestartFailedIn = "failed_step" // absent if it has succeeded
)

// RestartSkipped is the detail with the ID of a rolling restart, in the event by which that leaves out a node.
const RestartSkipped = "skipped_by_restart"

// RestartLimit is how long each step of a restart may take, unless its request specifies a limit.
const RestartLimit = 2 * time.Minute

// RestartStepLimit adds to a limit the time for which balancers drain an instance of a resource, and
// that in which its guests may shut down.
func (s *State) RestartStepLimit(id string, limit time.Duration) time.Duration {
	for _, vm := range s.Agreed().VMs() {
		if s.Agreed().ServiceOf(vm) == s.Agreed().ServiceOf(id) {
			limit += s.Config.VMTimeout(s.Config.FindResource(vm), "stop")
		}
	}
	drain := s.HealthPortDrain(s.Agreed().ServiceOf(id))
	for _, b := range s.Balancers() {
		if s.Agreed().ServiceOf(b.Serves) == s.Agreed().ServiceOf(id) {
			drain = max(drain, b.Drain)
		}
	}
	return limit + drain
}

// Restarting reports whether a restart is under way in the service that a resource belongs to.
func (s *State) Restarting(id string) bool { return s.RestartOf(s.Agreed().ServiceOf(id)) != nil }

// RestartOf returns the restart that is under way in a service, or nil.
func (s *State) RestartOf(v *Service) *Restart {
	for i := range s.Restarts {
		if v != nil && s.Agreed().ServiceOf(s.Restarts[i].Resource) == v {
			return &s.Restarts[i]
		}
	}
	return nil
}

// restart begins a restart. With an ID it ends one that has timed out, or that an administrator cancels.
func (a *applier) restart(c *Restart) *Rejection {
	if c.ID != 0 {
		// One entry can begin several restarts. The commands of older formats name no resource, and mean the first.
		meansAnyResource := c.Resource == "" || a.s.FormatInUse() < FormatRestartResource
		i := slices.IndexFunc(a.s.Restarts, func(x Restart) bool {
			isOfResource := meansAnyResource || x.Resource == c.Resource
			return x.ID == c.ID && x.Step == c.Step && isOfResource
		})
		if i < 0 {
			return reject(RefusedNotFound, "restart %d is not %s any more", c.ID, c.Step)
		}
		if c.Step == RestartSettling && c.By == "" {
			a.rollOn(a.s.Restarts[i])
			return nil
		}
		failure := fmt.Sprintf("it was still %s after %v", c.Step, a.s.Restarts[i].Limit)
		if cause := cmp.Or(a.s.Restarts[i].Waits, a.s.stillUnhealthy(a.s.Restarts[i])); cause != "" {
			failure += "; " + cause
		}
		if c.By != "" {
			failure = c.By + " has cancelled it"
		}
		a.abandonRestart(a.s.Restarts[i], failure)
		return nil
	}
	x, no := a.s.NewRestart(c.Resource)
	if no != nil {
		return no
	}
	if c.Limit <= 0 || c.Limit > MaxDeadline {
		return reject(RefusedInvalid, "the time limit of a restart must be positive and at most %d days", MaxDeadline/(24*time.Hour))
	}
	if a.s.instancesChanged(c) {
		return reject(RefusedConflict, "the instances of %s have changed meanwhile: repeat the command", c.Resource)
	}
	x = x.Roll(c.Rolling)
	if a.s.decidesStopsInLog() && x.Rolling != nil && a.s.stopsTheLast(x) {
		return reject(RefusedConflict, "%s has the only instance of %s that serves clients; see 'ha status'", x.Node, c.Resource)
	}
	x.ID, x.By, x.Limit, x.Until = a.s.Index, c.By, c.Limit, a.time.Add(c.Limit)
	a.s.Restarts = append(slices.Clip(a.s.Restarts), x)
	a.event(Event{Kind: "resource", Resource: x.Resource, Node: x.Node, Text: x.By + " restarts " + x.Resource})
	return nil
}

// instancesChanged reports whether a restart was requested for other instances than run now. The
// restart of a sole instance does not roll, and would stop all that have started since at once.
func (s *State) instancesChanged(c *Restart) bool {
	if c.Rolling == nil {
		return s.FormatInUse() >= FormatSoleRestarts && s.RollingOrder(c.Resource) != nil
	}
	active := s.ActiveOn(s.Config.FindResource(c.Resource))
	return !slices.Equal(slices.Sorted(slices.Values(c.Rolling)), slices.Sorted(slices.Values(active)))
}

// NewRestart returns what a restart of a resource would have to stop and start now.
func (s *State) NewRestart(id string) (Restart, *Rejection) {
	x, r := Restart{Resource: id, Step: RestartStopping}, s.Config.FindResource(id)
	if r == nil {
		return x, reject(RefusedNotFound, "there is no resource %s", id)
	}
	for _, open := range s.Restarts {
		if other := s.Config.FindResource(open.Resource); r.Contains(open.Resource) || other != nil && other.Contains(id) {
			return x, reject(RefusedConflict, "a restart of %s is under way: wait for its end with 'ha wait'", open.Resource)
		}
	}
	for _, part := range r.Primitives() {
		if len(s.ActiveOn(part)) > 0 {
			x.Parts = append(x.Parts, part.ID)
		}
	}
	if x.Parts == nil {
		return x, reject(RefusedConflict, "%s does not run; see 'ha status'", id)
	}
	if on := s.ActiveOn(r); len(on) == 1 {
		x.Node = on[0]
	}
	x.Promoted = len(s.PromotedOn(r)) > 0
	return x, nil
}

// followRestarts advances the restarts by what an entry has done.
func (a *applier) followRestarts(before *State, e *Entry, rejections []*Rejection) {
	for _, x := range a.s.Restarts {
		r := a.s.Config.FindResource(x.Resource)
		switch failure := x.failureIn(a.s, e, rejections); {
		case r == nil:
			a.endRestart(x, "it was removed meanwhile")
		case a.s.Stop != nil:
			a.endRestart(x, "the whole cluster was stopped meanwhile")
		case failure != "":
			a.endRestart(x, failure)
		case x.Rolling != nil:
			a.followRolling(x, r, x.failedCheckIn(before, a.s, e))
		case x.Step == RestartStopping && !a.s.mayRunAnywhere(r):
			a.setStep(x, RestartStarting, x.Limit)
		case x.Step == RestartStarting:
			a.followStart(x)
		}
	}
}

func (a *applier) setStep(x Restart, step RestartStep, limit time.Duration) {
	x.Step, x.Until = step, a.time.Add(limit)
	a.putRestart(x)
}

func (a *applier) putRestart(x Restart) {
	a.s.Restarts = slices.Clone(a.s.Restarts)
	a.s.Restarts[slices.IndexFunc(a.s.Restarts, x.is)] = x
}

// followStart ends a restart when every part runs again that is still meant to.
func (a *applier) followStart(x Restart) {
	wanted := slices.DeleteFunc(slices.Clone(x.Parts), func(id string) bool {
		v := a.s.Agreed().ServiceOf(id)
		isToldToStop := v != nil && !v.wantsRunning(id)
		return a.s.Config.FindResource(id) == nil || isToldToStop
	})
	if len(wanted) == 0 {
		a.endRestart(x, "it was told to stop meanwhile")
		return
	}
	least := Present
	if x.Promoted {
		least = Primary
	}
	for _, id := range wanted {
		if !slices.ContainsFunc(a.s.Members, func(m Member) bool { return a.s.Presence(&m, id) >= least }) {
			return
		}
	}
	a.endRestart(x, "")
}

func (x Restart) is(other Restart) bool { return x.ID == other.ID && x.Resource == other.Resource }

// failureIn describes an operation of the present step that has failed in an entry. The
// resource's on_fail decides what follows, so the restart has nothing left to do.
func (x Restart) failureIn(s *State, e *Entry, rejections []*Rejection) string {
	operations := []string{"start", "promote"}
	if x.Step == RestartStopping {
		operations = []string{"stop"}
	}
	for i := range e.Commands {
		h := e.Commands[i].History
		if h == nil || rejections[i] != nil || !h.Entry.Failed() || !slices.Contains(operations, h.Entry.Operation) {
			continue
		}
		id, node := ConfiguredID(h.Resource), h.Incarnation.Node
		// The update may be the repair of a former version that does not start.
		awaitsUpdate := !s.decidesStopsInLog() && h.Entry.Operation == "start" && s.Rollout(id).Holds(node)
		if slices.Contains(x.Parts, id) && !awaitsUpdate {
			return fmt.Sprintf("%s of %s failed on %s", h.Entry.Operation, h.Resource, h.Incarnation.Node)
		}
	}
	return ""
}

// abandonRestart ends a restart that cannot go on. If it was only waiting, nothing speaks against
// the new version, so its rollouts do not halt.
func (a *applier) abandonRestart(x Restart, why string) {
	if x.Step == RestartWaiting {
		a.removeRestart(x, why)
		return
	}
	a.endRestart(x, why)
}

func (a *applier) endRestart(x Restart, failure string) {
	a.noteRestartEnd(x, failure)
	a.removeRestart(x, failure)
}

func (a *applier) removeRestart(x Restart, failure string) {
	a.s.Restarts = slices.DeleteFunc(slices.Clone(a.s.Restarts), x.is)
	e := Event{Kind: "resource", Resource: x.Resource, Text: "the restart of " + x.Resource + " is complete", Details: map[string]string{RestartEnded: strconv.FormatUint(x.ID, 10)}}
	if failure != "" {
		e.Severity, e.Text = "warning", fmt.Sprintf("the restart of %s has failed: %s", x.Resource, failure)
		e.Details[RestartFailedIn] = string(x.Step)
	}
	a.event(e)
}

// mayRunAnywhere also counts a lost node that the resource waits for, and a node whose history was erased.
func (s *State) mayRunAnywhere(r *Resource) bool {
	return len(s.ActiveOn(r)) > 0 || slices.ContainsFunc(s.Members, func(m Member) bool { return s.awaitsProbe(&m, r) })
}

// awaitsProbe reports whether a restart or an update has to wait until it is known what m runs of a resource.
func (s *State) awaitsProbe(m *Member, r *Resource) bool {
	if !m.unsureOf(r) {
		return false
	}
	counts := func(part *Resource) bool { return !s.Bypasses(m, part.ID) }
	return s.FormatInUse() < FormatLostInstances || slices.ContainsFunc(r.Primitives(), counts)
}

func (m *Member) unsureOf(r *Resource) bool {
	return slices.ContainsFunc(m.Unsure, func(name string) bool { return r.Contains(ConfiguredID(name)) }) ||
		slices.ContainsFunc(m.Arriving, func(x Arrival) bool { return r.Contains(ConfiguredID(x.Resource)) })
}

// SameRestarts reports whether two states ask the same of the scheduler by their restarts, rollouts
// and rolling reboots.
func SameRestarts(a, b *State) bool {
	return sameRollouts(a, b) && a.Reboot.UnfitNode() == b.Reboot.UnfitNode() &&
		slices.EqualFunc(a.Restarts, b.Restarts, func(x, y Restart) bool { return x.is(y) && x.Step == y.Step && x.Node == y.Node })
}

// hasStopped reports whether the instance on x.Node has had its stop.
func (x Restart) hasStopped() bool { return x.Step == RestartStarting || x.Step == RestartSettling }
