package cluster

import (
	"reflect"
	"slices"
	"strings"
)

// This file decides which changes of the configuration get a rollout.

// ParamSets returns the parameters of a primitive and of its templates, in the scheduler's order.
func ParamSets(c *Config, r *Resource) []AttrSet {
	sets := r.Params
	for range c.Templates { // which bounds a cycle
		i := slices.IndexFunc(c.Templates, func(t Resource) bool { return t.ID == r.Template })
		if i < 0 {
			break
		}
		r = &c.Templates[i]
		sets = slices.Concat(r.Params, sets)
	}
	return sets
}

// rolledOut returns the primitives whose parameters change by a rollout when s follows the
// configuration old: the containers, and from FormatGuard on those of front ends.
func rolledOut(s *State, old *Config) []*Resource {
	found := s.Config.Containers()
	if s.FormatInUse() < FormatGuard {
		return found
	}
	for _, v := range s.Agreed().Services() {
		if !s.rolls(v) || !IsFrontEnd(s, v) {
			continue
		}
		for _, r := range s.Config.FindResource(v.ID).Primitives() {
			if r.Agent != ContainerAgent && canCoexist(old, &s.Config, r) {
				found = append(found, r)
			}
		}
	}
	return found
}

// Updated returns those of them that old has with other parameters.
func Updated(s *State, old *Config) (ids []string) {
	for _, r := range rolledOut(s, old) {
		if canCoexist(old, &s.Config, r) && s.changesVersion(old, r) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// canCoexist reports whether some nodes can run a primitive as it was, while others run it as it is.
func canCoexist(old, next *Config, r *Resource) bool {
	was := old.FindResource(r.ID)
	if was == nil || was.Agent != r.Agent || was.Template != r.Template {
		return false
	}
	if !next.UsesVRRP(r) {
		return true
	}
	bothOrNeitherClaim := (old.Param(was, ClaimParam) == "") == (next.Param(r, ClaimParam) == "")
	mustMatch := func(name string) bool {
		return slices.Contains(sharedBySpeakers, name) || name == "vrrp_interval" && next.Param(r, "vrrp_version") == "2"
	}
	return bothOrNeitherClaim && sameParams(ParamSets(old, was), ParamSets(next, r), mustMatch)
}

// sharedBySpeakers are the parameters on which the speakers of a VRRP address must agree. Otherwise
// they ignore each other, and each takes the address.
var sharedBySpeakers = []string{
	"address", "link", TakeoverParam, BalanceParam, SyncGroupParam,
	"vrrp_id", "vrrp_version", "vrrp_password", "vrrp_peers", "vrrp_source", "vrrp_link", "vrrp_addresses",
}

// changesVersion reports whether one of rolledOut is new, or needs a restart to get there from old.
func (s *State) changesVersion(old *Config, r *Resource) bool {
	if r.Agent == ContainerAgent {
		return s.Config.ChangesContainer(old, r.ID)
	}
	return !s.isVersionOf(r, ParamSets(old, old.FindResource(r.ID)))
}

// isVersionOf reports whether a primitive gets from some parameters to its own without a restart.
func (s *State) isVersionOf(r *Resource, params []AttrSet) bool {
	if r.Agent == ContainerAgent {
		return sameParams(params, r.Params, restartsContainer)
	}
	return sameParams(params, ParamSets(&s.Config, r), func(name string) bool { return !s.reloads(r.ID, name) })
}

func restartsContainer(param string) bool { return !slices.Contains(ContainerReloads, param) }

// reloads reports whether every instance of a primitive is known to reload a parameter. Like the
// scheduler, it goes by what their starts have recorded.
func (s *State) reloads(id, param string) bool {
	allows := func(e HistoryEntry) bool {
		return e.ForceRestart != "" && !slices.Contains(strings.Fields(e.ForceRestart), param)
	}
	known := false
	for i := range s.Members {
		m := &s.Members[i]
		if !m.MayRun(id) {
			continue
		}
		h := m.HistoryOf(id)
		if h == nil || !slices.ContainsFunc(h.Operations, allows) {
			return false
		}
		known = true
	}
	return known
}

// sameParams compares the parameters whose names count.
func sameParams(a, b []AttrSet, counts func(name string) bool) bool {
	type value struct {
		NVPair
		rule *Rule
	}
	values := func(sets []AttrSet) map[string][]value {
		out := map[string][]value{}
		for _, set := range sets {
			for _, p := range set.Pairs {
				p.ID = ""
				if counts(p.Name) {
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
	return old == nil || old.Agent != ContainerAgent || !sameParams(old.Params, c.FindResource(id).Params, restartsContainer)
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

// beginRollouts follows a change of the configuration.
func (a *applier) beginRollouts(old *Config, agreed *Agreed) {
	var rollouts []Rollout
	var superseded []Restart
	for _, r := range rolledOut(a.s, old) {
		was, x := old.FindResource(r.ID), a.s.Rollout(r.ID)
		switch {
		case was == nil || was.Agent != r.Agent:
			rollouts = append(rollouts, Rollout{Resource: r.ID, New: true, Interrupted: a.s.InterruptedBy(&a.s.Config, r.ID)})
		case a.s.changesVersion(old, r):
			if agreed.wants(r.ID) && a.s.Agreed().wants(r.ID) { // what is stopped for an update must not start in its former version
				rollouts = append(rollouts, a.s.nextRollout(r, x, old))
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
// failed to start, or none is up, there is nothing to protect, and the new parameters may be the repair.
func (s *State) nextRollout(r *Resource, last *Rollout, old *Config) Rollout {
	was := old.FindResource(r.ID)
	checksChange := !s.decidesStopsInLog() && !reflect.DeepEqual(old.ChecksOf(was), s.Config.ChecksOf(r))
	x, active, v := Rollout{Resource: r.ID}, s.ActiveOn(r), s.Agreed().ServiceOf(r.ID)
	if last != nil {
		x = *last
		x.Held, x.Halted, x.Waits = nil, "", ""
	}
	x.New = x.New && !s.mayRunAnywhere(r)
	mayServe := func(m Member) bool { return m.HistoryOf(r.ID).presence() != Absent || m.unsureOf(r) }
	if s.rollsByGuard(&x) && !slices.ContainsFunc(s.Members, mayServe) {
		return x
	}
	for i := range s.Members {
		m := &s.Members[i]
		held := HeldVersion{Node: m.Name, Params: ParamSets(old, was)}
		if older := last.heldOn(m.Name); older != nil {
			held = *older
		}
		if checksChange && held.Checks == nil {
			held.Checks = append([]Check{}, old.ChecksOf(was)...)
		}
		down := (m.Name == x.First || m.failedToStart(r.ID)) && !slices.Contains(active, m.Name)
		broken := v.Kind == Clone && down && !m.unsureOf(r)
		if !x.New && !broken && !s.isVersionOf(r, held.Params) {
			x.Held = append(x.Held, held)
		}
	}
	return x
}

func (m *Member) failedToStart(id string) bool {
	h := m.HistoryOf(id)
	return h != nil && slices.ContainsFunc(h.Operations, func(e HistoryEntry) bool { return e.Operation == "start" && e.Failed() })
}
