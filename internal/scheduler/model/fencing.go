package model

import (
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// CanFence tells whether n can be fenced (SCHEDULER.md 27).
func (rn *Run) CanFence(n *Node) bool { return rn.canFenceThrough(n, len(rn.Nodes)) }

// canFenceThrough is CanFence for a guest inside so many other guests at most: a
// history may claim that a guest's container runs in that guest itself.
func (rn *Run) canFenceThrough(n *Node, guests int) bool {
	if n.IsGuest() {
		c := n.Container()
		if c == nil || guests == 0 {
			return false
		}
		for _, host := range c.Active {
			if !host.Online && !rn.canFenceThrough(host, guests-1) {
				return false
			}
		}
		return true
	}
	switch {
	case !rn.FencingReady:
		return false
	case rn.Quorate, rn.Options.NoQuorum == settings.QuorumIgnore:
		return true
	case !n.Online:
		return false
	case n.IsRemote() && !rn.Options.FenceRemoteNoQuorum && n.Connection != nil:
		for _, each := range rn.Nodes {
			if s := n.Connection.Allowed.At(each); s != Absent && s > -Infinity && each.IsCluster() && !each.Online {
				return false
			}
		}
	}
	return true
}

// FenceNode marks n as one that must be fenced. With priority, it was lost from
// membership, so that priority-fencing-delay applies.
func (rn *Run) FenceNode(n *Node, reason string, priority bool) {
	switch {
	case n.IsGuest() && n.Container() != nil:
		c := n.Container()
		if c.Failed || !c.Managed {
			return
		}
		// The node is not unclean: its container's recovery makes it usable.
		n.RequiresReset = true
		c.Failed, c.MustStop = true, true
		n.FenceReason = reason
	case n.IsGuest():
		if n.Connection != nil {
			n.Connection.Failed, n.Connection.MustStop = true, true
		}
	case n.IsRemote():
		if c := n.Connection; c == nil || c.Managed {
			n.RequiresReset = true
		}
		n.Unclean = true
		if n.FenceReason == "" {
			n.FenceReason = reason
		}
		rn.FenceAction(n, "", true, reason, false)
	case !n.Unclean:
		n.Unclean = true
		n.FenceReason = reason
		n.FencePrio = priority
		rn.FenceAction(n, "", true, reason, priority)
	}
}

// FenceAction returns the fencing action of that kind for n ("": the cluster's
// fencing-action), creating it optional if need be. It becomes required unless
// optional is asked for, if n can be fenced. With priority, the node was lost
// from membership, and fencing the more important side waits (27).
func (rn *Run) FenceAction(n *Node, kind string, optional bool, reason string, priority bool) *Action {
	if kind == "" {
		kind = string(rn.Options.FenceAction)
	}
	a := rn.NewActionAs(nil, TaskFence+"-"+kind, TaskFence, 0, n, true)
	if kind == "on" && a.Detail == "" && rn.Unfencing {
		if device := rn.changedUnfencer(n); device != nil {
			optional, reason = false, "the definition of "+device.ID+" changed"
		}
	}
	a.Detail = kind
	if delay := rn.Options.PriorityDelay.Milliseconds(); priority && delay > 0 && rn.needsDelay(n) {
		a.delay = max(a.delay, delay)
	}
	if !optional && rn.CanFence(n) {
		a.Optional = false
	}
	if a.Reason == "" {
		a.Reason = reason
	}
	return a
}

// needsDelay tells whether fencing n must wait priority-fencing-delay, so that
// in a split of equals the more important side survives.
func (rn *Run) needsDelay(n *Node) bool {
	if n.BehindConnection() || n.Online {
		return false
	}
	members, online := 0, 0
	highest, lowest := 0, 0
	for _, each := range rn.Nodes {
		if !each.IsCluster() {
			continue
		}
		if members == 0 || each.Priority > highest {
			highest = each.Priority
		}
		if members == 0 || each.Priority < lowest {
			lowest = each.Priority
		}
		members++
		if each.Online {
			online++
		}
	}
	return online <= members/2 && lowest != highest && n.Priority >= highest
}

// changedUnfencer finds a device that n was unfenced by when its parameters were
// others than now, as the summary of that unfencing in n's attributes tells
// (SCHEDULER.md 27); nil if there is none, or no summary.
func (rn *Run) changedUnfencer(n *Node) *Resource {
	all, secure := n.Attrs["#digests-all"], n.Attrs["#digests-secure"]
	if all == "" {
		return nil
	}
	for _, r := range rn.All {
		if !r.IsFence || r.Requires != settings.RequireUnfencing && !r.Options.ProvidesUnfencing {
			continue
		}
		params, _ := rn.OperationParams(r, n, "on", 0)
		known := func(summary string, params []cluster.NVPair) bool {
			return strings.Contains(summary, r.ID+":"+r.Agent.Type+":"+cluster.ParamsDigest(params, nil)+",")
		}
		if !known(all, params) && !known(secure, OpenParams(r, params, []string{"passwd", "password", "user"})) {
			return r
		}
	}
	return nil
}

// TriggerUnfencing requires unfencing of n, or, for a fence device whose
// definition changed, of all nodes that it may run on.
func (rn *Run) TriggerUnfencing(device *Resource, n *Node, reason string, dependent *Action) {
	if !rn.Unfencing || device != nil && !device.IsFence {
		return
	}
	if n == nil {
		for _, each := range rn.AllowedNodes(device) {
			rn.TriggerUnfencing(device, each, reason, dependent)
		}
		return
	}
	if n.Online && !n.Unclean && !n.Shutdown {
		unfence := rn.FenceAction(n, "on", false, reason, false)
		if dependent != nil {
			rn.Relate(unfence, dependent, RelSeq)
		}
	}
}

// AllowedNodes are the nodes that r has any score for.
func (rn *Run) AllowedNodes(r *Resource) []*Node {
	var nodes []*Node
	for _, n := range rn.Nodes {
		if r.Allowed.At(n) != Absent {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// Unfenced tells whether n has been unfenced (or needs none).
func (n *Node) Unfenced() bool {
	v := n.Attrs["#node-unfenced"]
	return v != "" && v != "0"
}
