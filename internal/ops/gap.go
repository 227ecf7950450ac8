package ops

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// leavesNoGap refuses an order that takes clients off a node before another one can serve them.
func (c *Change) leavesNoGap(node, override string) error {
	gap, err := c.gap(node)
	if gap == "" {
		return err
	}
	return refusal(cluster.RefusedUnsafe, "nothing was changed: %s; run 'ha wait' and try again, or see 'ha status'%s", gap, override)
}

// keepsClients refuses a move or restart that leaves a gap. These orders have no --force and usually
// cause downtime, so it does that only for a virtual IP and the service behind it.
func keepsClients(c *Change) error {
	s := c.env.State
	v := s.Agreed().ServiceOf(c.order.Resource)
	if v == nil || v.Promotable || len(c.Result.From) != 1 || !slices.ContainsFunc(s.Config.VirtualIPs(), func(ip cluster.VirtualIP) bool {
		return ip.Serves != "" && (s.Agreed().ServiceOf(ip.ID) == v || s.Agreed().ServiceOf(ip.Serves) == v)
	}) {
		return nil
	}
	return c.leavesNoGap(c.Result.From[0], "")
}

// gap names an instance that has to serve the clients of a node after the order and does not work
// now, as just after 'ha node online', or returns "". A plan counts on its start, which can be slow or fail.
func (c *Change) gap(node string) (string, error) {
	s := c.env.State
	if s.Member(node) == nil || !slices.ContainsFunc(s.Agreed().Services(), hasInstances) {
		return "", nil
	}
	_, after, err := c.outcome()
	if err != nil {
		return "", err
	}
	before, err := c.env.Schedule(s)
	if err != nil {
		return "", err
	}
	d := departure{s, node, before, after}
	return cmp.Or(d.lastInstance(), d.unservedAddress()), nil
}

func hasInstances(v *cluster.Service) bool { return v.Kind == cluster.Clone || v.VRRP }

// departure compares what a node runs in the plans without and with an order.
type departure struct {
	s             *cluster.State
	node          string
	before, after *cluster.Plan
}

// lastInstance finds a clone that loses its only working instance. One that has no second instance
// moves like a primitive, with the downtime that users expect of that.
func (d departure) lastInstance() string {
	for _, v := range d.s.Agreed().Services() {
		for _, id := range v.Parts {
			// Clients of a promotable clone use its primary.
			if !hasInstances(v) || !d.leaves(id) || v.Promotable && d.s.Presence(d.s.Member(d.node), id) != cluster.Primary {
				continue
			}
			if peers := d.peers(d.before, id); len(peers) > 0 && !d.worksOnOneOf(peers, id) {
				return fmt.Sprintf("%s works only on %s, and is not ready on %s", id, d.node, someOf(peers))
			}
		}
	}
	return ""
}

// unservedAddress finds a virtual IP that goes to a node on which the service behind it does not work.
func (d departure) unservedAddress() string {
	for _, ip := range d.s.Config.VirtualIPs() {
		served, balanced := d.s.Behind(ip.ID)
		if served == nil || served.Promotable || balanced || !d.leaves(ip.ID) || !d.s.ServesAll(d.s.Member(d.node), served.Parts) {
			continue
		}
		holders, needs := d.peers(d.after, ip.ID), served.Parts
		if ip.VRRP {
			needs = append(slices.Clip(needs), ip.ID)
		}
		if len(holders) > 0 && !d.movesToOneOf(holders, served.Parts[0]) && !d.worksOnOneOf(holders, needs...) {
			return fmt.Sprintf("%s would move to %s, where %s is not ready", ip.ID, someOf(holders), served.ID)
		}
	}
	return ""
}

// leaves reports whether it is the order that takes a working primitive off the node.
func (d departure) leaves(id string) bool {
	return d.s.Presence(d.s.Member(d.node), id) != cluster.Absent &&
		slices.Contains(plannedOn(d.before, id), d.node) && !slices.Contains(plannedOn(d.after, id), d.node)
}

// movesToOneOf reports whether the order gives a primitive a new place among some nodes.
func (d departure) movesToOneOf(nodes []string, id string) bool {
	return slices.ContainsFunc(plannedOn(d.after, id), func(node string) bool {
		return slices.Contains(nodes, node) && !slices.Contains(plannedOn(d.before, id), node)
	})
}

func (d departure) peers(plan *cluster.Plan, id string) []string {
	return slices.DeleteFunc(plannedOn(plan, id), func(node string) bool { return node == d.node })
}

func (d departure) worksOnOneOf(nodes []string, ids ...string) bool {
	return slices.ContainsFunc(nodes, func(node string) bool {
		return !slices.ContainsFunc(ids, func(id string) bool { return !d.keepsWorking(node, id) })
	})
}

// keepsWorking reports whether a primitive is known to work on a node, and is not about to stop or restart there.
func (d departure) keepsWorking(node, id string) bool {
	s, m := d.s, d.s.Member(node)
	stops := func(a cluster.Action) bool {
		return a.Kind == cluster.ActionStop && a.Node == node && cluster.ConfiguredID(a.Resource) == id
	}
	return slices.Contains(s.ActiveOn(s.Config.FindResource(id)), node) && s.Presence(m, id) != cluster.Absent &&
		!s.Finding(m, id).Withdrawn() && !s.Vacates(node, id) && !slices.ContainsFunc(d.before.Actions, stops)
}

// plannedOn lists the nodes on which a primitive runs once a plan is carried out.
func plannedOn(plan *cluster.Plan, id string) (nodes []string) {
	for _, p := range plan.Placements {
		switch {
		case p.Resource != id:
		case p.Blocked:
			nodes = append(nodes, p.Current...)
		case p.Node != "":
			nodes = append(nodes, p.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
