package model

import (
	"linuxha/internal/cluster/settings"
)

// NewAction returns the action with this identity, creating it if need be.
// Asking for it required (not optional) removes optional; asking for it
// optional never adds it back (SCHEDULER.md 17).
func (rn *Run) NewAction(r *Resource, task string, interval int64, n *Node, optional bool) *Action {
	return rn.NewActionAs(r, task, task, interval, n, optional)
}

// NewActionAs is NewAction for an action whose key differs from its task.
func (rn *Run) NewActionAs(r *Resource, key, task string, interval int64, n *Node, optional bool) *Action {
	k := keyOf(r, key, interval, n)
	a := rn.ActionMap[k]
	if a == nil && r != nil {
		a = rn.adopt(r, key, interval, n)
	}
	if a == nil {
		a = rn.actionSlab.Take()
		*a = Action{ID: len(rn.Actions) + 1, Task: task, Key: key, Resource: r, Node: n, Interval: interval, Requires: settings.RequireNothing}
		a.Optional, a.Runnable = optional, true
		a.OnDC = task == TaskForget
		if r != nil && (task == TaskStart || task == TaskPromote) {
			a.Requires = r.Requires
		}
		if rn.ActionMap == nil {
			rn.ActionMap = make(map[ActionKey]*Action, 2*len(rn.All))
		}
		rn.ActionMap[k] = a
		rn.Actions = append(rn.Actions, a)
		if r != nil {
			r.addAction(a)
			if interval != 0 {
				a.Op = rn.Operation(r, task, interval, n)
			}
		}
	}
	switch {
	case r != nil && n != nil && !r.Managed && interval == 0 && !a.Pseudo:
		a.Optional = true
	case !optional:
		a.Optional = false
	}
	if r != nil {
		rn.updateRunnable(a)
	}
	return a
}

// adopt finds the action that stands for one not found under its exact
// identity: asked for on no node, one on any node; asked for on a node, one
// that was created without and now gets it.
func (rn *Run) adopt(r *Resource, key string, interval int64, n *Node) *Action {
	if n == nil {
		if interval == 0 {
			if all := r.ActionsOf(key); len(all) > 0 {
				return all[0]
			}
			return nil
		}
		for _, a := range r.Actions {
			if a.Key == key && a.Interval == interval {
				return a
			}
		}
		return nil
	}
	nowhere := keyOf(r, key, interval, nil)
	a := rn.ActionMap[nowhere]
	if a != nil {
		a.Node = n
		delete(rn.ActionMap, nowhere)
		rn.ActionMap[keyOf(r, key, interval, n)] = a
	}
	return a
}

// NewPoint creates a synchronisation point of a collective resource.
func (rn *Run) NewPoint(r *Resource, task string, optional, runnable bool) *Action {
	a := rn.NewAction(r, task, 0, nil, optional)
	a.Pseudo = true
	if runnable {
		a.Runnable = true
	}
	return a
}

// GlobalPoint returns the synchronisation point of that name that belongs to no
// resource. It is optional until something requires it.
func (rn *Run) GlobalPoint(name string) *Action {
	a := rn.NewAction(nil, name, 0, nil, true)
	a.Pseudo = true
	return a
}

// StartAction is NewAction for the start of r on n.
func (rn *Run) StartAction(r *Resource, n *Node, optional bool) *Action {
	return rn.NewAction(r, TaskStart, 0, n, optional)
}

// StopAction is NewAction for the stop of r on n.
func (rn *Run) StopAction(r *Resource, n *Node, optional bool) *Action {
	return rn.NewAction(r, TaskStop, 0, n, optional)
}

// ClearFailures schedules that the failures of r on n are forgotten.
func (rn *Run) ClearFailures(r *Resource, n *Node, reason string) *Action {
	a := rn.NewAction(r, TaskClearFail, 0, n, false)
	if a.Reason == "" {
		a.Reason = reason
	}
	return a
}

// Cleanup schedules that n forgets r, between its stop and its start. If that is
// optional, either of those makes it required.
func (rn *Run) Cleanup(r *Resource, n *Node, optional bool) {
	if r.Failed || n.Unclean || !n.Online {
		return
	}
	rn.NewAction(r, TaskDelete, 0, n, optional)
	kind := RelSeq
	if optional {
		kind = RelImply
	}
	rn.Order(Of(r, TaskStop), Of(r, TaskDelete), kind)
	rn.Order(Of(r, TaskDelete), Of(r, TaskStart), kind)
}

// updateRunnable decides whether an action of a resource can be carried out,
// relations aside (SCHEDULER.md 17, "Runnable at creation").
func (rn *Run) updateRunnable(a *Action) {
	if a.Pseudo {
		return
	}
	r, n := a.Resource, a.Node
	switch {
	case n == nil:
		a.Runnable = false
	case !a.OnDC && !n.Online && (!n.IsGuest() || n.RequiresReset):
		a.Runnable = false
		if r.Managed && a.Task == TaskStop && !n.Unclean {
			rn.FenceNode(n, r.ID+" "+a.Task+" is unrunnable", false)
		}
	case !a.OnDC && n.Pending:
		a.Runnable = false
	case a.Requires == settings.RequireNothing:
		a.Runnable = !n.IsGuest() || rn.CanFence(n)
	default:
		switch rn.effectivePolicy(r) {
		case settings.QuorumStop:
			a.Runnable = false
		case settings.QuorumFreeze:
			// What was asked for before it had a node stays unrunnable: a restart for
			// new parameters only stops.
			if len(r.Active) == 0 || r.NextRole > r.Role {
				a.Runnable = false
			}
		default:
			a.Runnable = true
		}
	}
}

// effectivePolicy is what the no-quorum policy means for r: ignore with quorum;
// with policy demote, promotable instances may stay, unpromoted.
func (rn *Run) effectivePolicy(r *Resource) settings.QuorumPolicy {
	policy := rn.Options.NoQuorum
	if rn.Quorate {
		return settings.QuorumIgnore
	}
	if policy == settings.QuorumDemote {
		if r.Role < settings.RoleUnpromoted {
			return settings.QuorumStop
		}
		if r.NextRole > settings.RoleUnpromoted {
			r.NextRole = settings.RoleUnpromoted
		}
		return settings.QuorumIgnore
	}
	return policy
}

// FindAction returns the existing action with this identity, or nil.
func (rn *Run) FindAction(r *Resource, key string, interval int64, n *Node) *Action {
	return rn.ActionMap[keyOf(r, key, interval, n)]
}

func keyOf(r *Resource, key string, interval int64, n *Node) ActionKey {
	k := ActionKey{resource: -1, key: key, interval: interval, node: -1}
	if r != nil {
		k.resource = r.Index
	}
	if n != nil {
		k.node = n.Index
	}
	return k
}

// keyedActions are the one-off actions of one resource with one key, in order of
// creation.
type keyedActions struct {
	key  string
	list []*Action
}

// ActionsOf returns the one-off actions of r with that key, oldest first. The
// list is r's own.
func (r *Resource) ActionsOf(key string) []*Action {
	for i := range r.byKey {
		if r.byKey[i].key == key {
			return r.byKey[i].list
		}
	}
	return nil
}

func (r *Resource) addAction(a *Action) {
	r.Actions = append(r.Actions, a)
	if a.Interval != 0 {
		return
	}
	for i := range r.byKey {
		if r.byKey[i].key == a.Key {
			r.byKey[i].list = append(r.byKey[i].list, a)
			return
		}
	}
	r.byKey = append(r.byKey, keyedActions{a.Key, []*Action{a}})
}

// ActionOn returns the oldest one-off action of r with that key on n, or nil.
func (r *Resource) ActionOn(key string, n *Node) *Action {
	for _, a := range r.ActionsOf(key) {
		if a.Node == n {
			return a
		}
	}
	return nil
}

// Latest returns the newest one-off action of r with that key, on n unless n is
// nil.
func (r *Resource) Latest(key string, n *Node) *Action {
	list := r.ActionsOf(key)
	for i := len(list) - 1; i >= 0; i-- {
		if n == nil || list[i].Node == n {
			return list[i]
		}
	}
	return nil
}

// CancelAction ends a recurring operation: the action that stands for it
// becomes its cancellation.
func (rn *Run) CancelAction(r *Resource, task string, interval int64, n *Node) *Action {
	a := rn.NewActionAs(r, task, TaskCancel, interval, n, false)
	a.Task = TaskCancel
	a.Detail = task
	return a
}
