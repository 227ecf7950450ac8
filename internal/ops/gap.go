package ops

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
)

// leavesNoGap refuses an order that takes clients off a node before another one can serve them.
func (c *Change) leavesNoGap(node, override string) error {
	gap, err := c.gap(node)
	if gap == "" {
		return err
	}
	return refusal(cluster.RefusedUnsafe, "nothing was changed: %s; see 'ha status', and run 'ha wait' if a start is pending%s", gap, override)
}

// movesWithoutGap leaves a move for which no plan can be made to the log, as wouldMove does.
func movesWithoutGap(c *Change) error {
	if _, _, err := c.outcome(); err != nil {
		return nil
	}
	for _, node := range c.Result.From {
		if err := c.leavesNoGap(node, ""); err != nil {
			return err
		}
	}
	return nil
}

// restartsWithoutGap checks the first step of a restart behind a virtual IP. Other restarts are
// expected to cause downtime.
func restartsWithoutGap(c *Change) error {
	switch r := &c.Result; {
	case c.frontEnd() == nil:
	case r.Rolling != nil:
		return c.leavesNoGap(r.Rolling[0], "")
	case len(r.From) == 1:
		return c.leavesNoGap(r.From[0], "")
	}
	return nil
}

// gap names an instance that has to serve the clients of a node after the order and does not work
// now, as just after 'ha node online', or returns "". A plan counts on its start, which can be slow or fail.
func (c *Change) gap(node string) (string, error) {
	s := c.env.State
	if s.Member(node) == nil || !slices.ContainsFunc(s.Agreed().Services(), hasInstances) && len(s.Agreed().ClaimedAddresses()) == 0 {
		return "", nil
	}
	_, after, err := c.outcome()
	if err != nil {
		return "", err
	}
	before, err := c.baseline()
	if err != nil {
		return "", err
	}
	d := departure{s, fitness.In(s), node, before, after, c.Restarts()}
	return cmp.Or(d.lastInstance(), d.unservedAddress(), d.unclaimableAddress()), nil
}

func hasInstances(v *cluster.Service) bool { return v.Kind == cluster.Clone || v.VRRP }

// departure compares what a node runs in the plans without and with an order.
type departure struct {
	s             *cluster.State
	table         *fitness.Table
	node          string
	before, after *cluster.Plan
	restart       bool // after is only the first step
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
			if peers := d.peers(id); len(peers) > 0 && !d.worksOnOneOf(peers, id) {
				return fmt.Sprintf("%s works only on %s, and is not ready on %s", id, d.node, someOf(peers))
			}
		}
	}
	return ""
}

// unservedAddress finds a virtual IP that is left without a node on which the clone behind it works.
func (d departure) unservedAddress() string {
	for _, ip := range d.s.Config.VirtualIPs() {
		served, balanced := d.s.Behind(ip.ID)
		if !served.IsPlainClone() || !d.endsServing(ip.ID, served.Parts) {
			continue
		}
		holders, peers, needs := d.others(plannedOn(d.after, ip.ID)), d.peers(served.Parts[0]), served.Parts
		awaited := slices.ContainsFunc(peers, func(node string) bool { return !d.worksOn(node, served.Parts...) })
		reached := func(node string) bool {
			return d.worksOn(node, served.Parts...) && !d.s.BalancersSkip(d.s.Member(node), served.ID)
		}
		if ip.VRRP {
			needs = append(slices.Clip(needs), ip.ID)
		}
		switch {
		case d.restart && (len(peers) == 0 || len(holders) == 0 && !awaited): // waiting would not avoid this downtime
		case len(holders) == 0:
			return "no other node can hold " + ip.ID
		case d.movesAlone(served.Parts[0], holders):
		case !d.worksOnOneOf(holders, needs...):
			return fmt.Sprintf("%s would move to %s, which is not ready to serve %s", ip.ID, strings.Join(holders, " or "), served.ID)
		case balanced && !d.leaves(ip.ID) && !slices.ContainsFunc(peers, reached):
			return fmt.Sprintf("the balancer of %s reaches no other instance of %s", ip.ID, served.ID)
		}
	}
	return ""
}

// unclaimableAddress finds a virtual IP whose next holder may have no access to the provider.
func (d departure) unclaimableAddress() string {
	for _, id := range d.s.Agreed().ClaimedAddresses() {
		if d.s.Undelivered(id, d.node) || !d.leaves(id) {
			continue
		}
		for _, node := range d.others(plannedOn(d.after, id)) {
			if m := d.s.Member(node); m != nil && m.Claim(id).Unverified != "" {
				return fmt.Sprintf("%s would move to %s, which may be unable to claim it (%s)", id, node, m.Claim(id).Unverified)
			}
		}
	}
	return ""
}

// endsServing reports whether the node can serve the clients of an address, and the order ends that.
func (d departure) endsServing(address string, parts []string) bool {
	all := append(slices.Clip(parts), address)
	return d.worksOn(d.node, all...) && slices.ContainsFunc(all, d.leaves)
}

// leaves reports whether it is the order that takes a working primitive off the node.
func (d departure) leaves(id string) bool {
	return d.s.Presence(d.s.Member(d.node), id) != cluster.Absent &&
		slices.Contains(plannedOn(d.before, id), d.node) && !slices.Contains(plannedOn(d.after, id), d.node)
}

// movesAlone reports whether a primitive has a single instance, which goes to one of the nodes.
func (d departure) movesAlone(id string, nodes []string) bool {
	return len(d.peers(id)) == 0 && slices.ContainsFunc(plannedOn(d.after, id), func(node string) bool { return slices.Contains(nodes, node) })
}

// peers lists the other nodes that have an instance, or get one without the order.
func (d departure) peers(id string) []string {
	return d.others(append(plannedOn(d.before, id), d.s.ActiveOn(d.s.Config.FindResource(id))...))
}

func (d departure) others(nodes []string) []string {
	slices.Sort(nodes)
	return slices.DeleteFunc(slices.Compact(nodes), func(node string) bool { return node == d.node })
}

func (d departure) worksOnOneOf(nodes []string, ids ...string) bool {
	return slices.ContainsFunc(nodes, func(node string) bool { return d.worksOn(node, ids...) })
}

func (d departure) worksOn(node string, ids ...string) bool {
	return !slices.ContainsFunc(ids, func(id string) bool { return !d.keepsWorking(node, id) })
}

// keepsWorking reports whether a primitive is known to work on a node, and is not about to stop or restart there.
func (d departure) keepsWorking(node, id string) bool {
	s, m := d.s, d.s.Member(node)
	stops := func(a cluster.Action) bool {
		return a.Kind == cluster.ActionStop && a.Node == node && cluster.ConfiguredID(a.Resource) == id
	}
	return slices.Contains(s.ActiveOn(s.Config.FindResource(id)), node) && s.Presence(m, id) != cluster.Absent &&
		!d.table.Faults(s.Agreed().ServiceOf(id), node).Unfit() && !s.Vacates(node, id) && !slices.ContainsFunc(d.before.Actions, stops)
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
	return nodes
}
