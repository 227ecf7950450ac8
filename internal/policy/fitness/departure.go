package fitness

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/portprobe"
	"linuxha/internal/policy/traffic"
)

// departure has what the rules of MayStop need to know: which instances a stop takes off its node,
// and which others replace them.
type departure struct {
	*Table
	Stop
	before, after outcome
}

// outcome is a plan by primitive: the nodes on which each runs afterwards, and those where it stops.
type outcome struct{ placed, promoted, stopped map[string][]string }

func newDeparture(t *Table, x Stop) departure {
	return departure{t, x, outcomeOf(x.Before), outcomeOf(x.After)}
}

func outcomeOf(plan *cluster.Plan) outcome {
	o := outcome{map[string][]string{}, map[string][]string{}, map[string][]string{}}
	for _, p := range plan.Placements {
		nodes := cluster.NodesAfter(p)
		o.placed[p.Resource] = append(o.placed[p.Resource], nodes...)
		if p.Blocked || p.Role == settings.RolePromoted.String() {
			o.promoted[p.Resource] = append(o.promoted[p.Resource], nodes...)
		}
	}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; a.Kind == cluster.ActionStop {
			id := cluster.ConfiguredID(a.Resource)
			o.stopped[id] = append(o.stopped[id], a.Node)
		}
	}
	return o
}

// rolls reports whether it is a primitive's turn in a rolling restart.
func (d departure) rolls(id string) bool {
	return d.Purpose == ToRoll && d.s.Agreed().ServiceOf(id) == d.Service
}

// leaves reports whether it is this stop that takes a primitive, or its primary role, off the node.
// A turn counts even if the plan cannot carry it out yet.
func (d departure) leaves(id string) bool {
	loses := func(before, after []string) bool {
		return slices.Contains(before, d.Node) && !slices.Contains(after, d.Node)
	}
	return d.rolls(id) || loses(d.before.placed[id], d.after.placed[id]) || loses(d.before.promoted[id], d.after.promoted[id])
}

func (d departure) isPrimary(id string) bool {
	m := d.s.Member(d.Node)
	return m != nil && d.s.Presence(m, id) == cluster.Primary
}

// hasFailures reports whether any of some primitives has a failed operation or a fail count on m.
func hasFailures(m *cluster.Member, ids ...string) bool {
	return slices.ContainsFunc(cluster.FailingOn(m), func(instance string) bool {
		return slices.Contains(ids, cluster.ConfiguredID(instance))
	})
}

// peers lists the other nodes that have an instance, get one without the stop, or are expected to.
func (d departure) peers(id string) []string {
	nodes := slices.Concat(d.before.placed[id], d.s.ActiveOn(d.s.Config.FindResource(id)))
	if d.s.Agreed().ServiceOf(id) == d.Service {
		nodes = append(nodes, d.Expected...)
	}
	return d.others(nodes)
}

func (d departure) others(nodes []string) []string {
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	return slices.DeleteFunc(nodes, func(node string) bool { return node == d.Node })
}

func (d departure) replacedOnOneOf(nodes []string, ids ...string) bool {
	return slices.ContainsFunc(nodes, func(node string) bool { return d.replacedOn(node, ids...) })
}

// replacedOn reports whether primitives work on a node, stay there, and are no worse than those that stop.
func (d departure) replacedOn(node string, ids ...string) bool {
	m := d.s.Member(node)
	if m == nil {
		return false
	}
	for _, id := range ids {
		plansKeepIt := slices.Contains(d.after.placed[id], node) && !slices.Contains(d.before.stopped[id], node)
		if !plansKeepIt || !d.staysUp(m, id) {
			return false
		}
		isReady := d.s.ServesAll(m, []string{id}) || d.failsNoWorse(id, m)
		if !isReady || d.isWorse(id, node) {
			return false
		}
	}
	return true
}

// failsNoWorse reports whether a primitive fails checks both on the departing node and on another one,
// and the other instance still replaces the one that stops.
func (d departure) failsNoWorse(id string, other *cluster.Member) bool {
	own := d.s.Member(d.Node)
	if own == nil {
		return false
	}
	if !cluster.InstanceOn(d.s, own, id).FailsChecks() || !cluster.InstanceOn(d.s, other, id).FailsChecks() {
		return false
	}
	v := d.s.Agreed().ServiceOf(id)
	return traffic.Replaces(d.standing(v, other), d.standing(v, own))
}

// isWorse ignores a fault that both nodes have, because the stop may be its repair.
func (d departure) isWorse(id, node string) bool {
	v := d.s.Agreed().ServiceOf(id)
	own := d.Faults(v, d.Node)
	for _, e := range d.Faults(v, node) {
		if e.disqualifies() && !own.Refutes(e) {
			return true
		}
	}
	if d.s.Agreed().IsReplicated(id) && slices.Contains(d.s.ReplicationContext(id).NeverPrimary, node) {
		return true
	}
	here, there := portprobe.Node(d.s, v, d.Node), portprobe.Node(d.s, v, node)
	if there.Verdict == portprobe.Closed {
		return slices.ContainsFunc(here.Answering, func(port uint16) bool { return !slices.Contains(there.Answering, port) })
	}
	return d.CanWait && there.Verdict == portprobe.Pending && here.Verdict == portprobe.Open
}
