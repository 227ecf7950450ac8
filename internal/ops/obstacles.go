package ops

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/policy/placement"
	"linuxha/internal/view/health"
)

// An order can be valid and still have no effect. These functions say why, so that the dry run
// and the command give the same reason.

// stuckOn says why the cluster would not move r, or with nil everything, off a node; "" if it would.
func (c *Change) stuckOn(node string, r *cluster.Resource, next *cluster.State, plan *cluster.Plan) string {
	if why := c.leftAlone(next, node, r); why != "" {
		return why
	}
	if r == nil && slices.ContainsFunc(placement.Undrainable(next), next.Member(node).MayRun) {
		return "a service in maintenance needs a disk that is mounted there; first end that maintenance"
	}
	for _, p := range plan.Placements {
		if p.Blocked && slices.Contains(p.Current, node) && (r == nil || r.Contains(p.Resource)) && hasFailed(next, p.Resource) {
			remedy := health.BlockedRemedy(next, p.Resource, node)
			return fmt.Sprintf("%s is blocked on %s; %s, then run 'ha resource cleanup %[1]s'", p.Resource, node, remedy)
		}
	}
	m := next.Member(node)
	if why := lostWithExclusives(next, m); r == nil && why != "" {
		return why
	}
	if n := outcomeOf(plan, node); m.State == cluster.NodeOnline && n.State == "unclean" &&
		!slices.ContainsFunc(plan.Actions, func(a cluster.Action) bool { return a.Kind == cluster.ActionFence && a.Node == node }) {
		return fmt.Sprintf("a failure on %s requires fencing, which is not possible; see 'ha status', and then run 'ha resource cleanup --node %[1]s'", node)
	}
	return ""
}

// leftAlone names an instance on a node that is unmanaged or in maintenance, and how to end that.
func (c *Change) leftAlone(s *cluster.State, node string, r *cluster.Resource) string {
	alone := s.LeftAlone(node, c.env.Now)
	i := slices.IndexFunc(alone.Instances, func(id string) bool { return r == nil || r.Contains(cluster.ConfiguredID(id)) })
	if i < 0 {
		return ""
	}
	return fmt.Sprintf("%s is unmanaged or in maintenance on %s; first run: %s", alone.Instances[i], node, strings.Join(alone.Undo, ", "))
}

func outcomeOf(plan *cluster.Plan, node string) cluster.NodeOutcome {
	if i := slices.IndexFunc(plan.Nodes, func(n cluster.NodeOutcome) bool { return n.Name == node }); i >= 0 {
		return plan.Nodes[i]
	}
	return cluster.NodeOutcome{}
}

// wouldMove notes why a move has no effect.
func wouldMove(c *Change) error {
	r, to, from := c.resource(), c.order.Node, c.Result.From
	if slices.Contains(from, to) {
		return nil
	}
	next, plan, err := c.outcome()
	if err != nil { // the log decides
		return nil
	}
	kinds := []cluster.ActionKind{cluster.ActionStart, cluster.ActionPromote, cluster.ActionMigrateFrom}
	if c.database() != "" {
		kinds = []cluster.ActionKind{cluster.ActionPromote}
	}
	arrives := func(a cluster.Action) bool {
		return slices.Contains(kinds, a.Kind) &&
			r.Contains(cluster.ConfiguredID(a.Resource)) && (a.Node == to || to == "" && !slices.Contains(from, a.Node))
	}
	if slices.ContainsFunc(plan.Actions, arrives) {
		return nil
	}
	why := ""
	for _, node := range from {
		why = cmp.Or(why, c.stuckOn(node, r, next, plan))
	}
	if state := outcomeOf(plan, to).State; state != "" && state != "online" {
		why = cmp.Or(why, fmt.Sprintf("the state of %s is %s", to, state))
	}
	c.Result.Problem = fmt.Sprintf("%s cannot move: %s", r.ID, cmp.Or(why, forbids(next, plan, r, to), "see 'ha explain "+r.ID+"'"))
	return nil
}

// forbids names what keeps a resource, or its promoted role, off a node.
func forbids(s *cluster.State, plan *cluster.Plan, r *cluster.Resource, node string) string {
	reasons := reasonsOf(plan, r)
	for _, reason := range reasons {
		concernsNode := node == "" || node == reason.Node
		if concernsNode && staysUnpromoted(plan, reason) {
			return fmt.Sprintf("on %s it is %s", reason.Node, reason.Promotion)
		}
	}
	for _, v := range cluster.MovesWith(s, s.Agreed().ServiceOf(r.ID)) {
		reasons = append(reasons, reasonsOf(plan, s.Config.FindResource(v.ID))...)
	}
	inherited := ""
	for _, reason := range reasons {
		for _, f := range reason.Because {
			switch text := reason.Instance + ": " + f.Text; {
			case f.Score != "-INFINITY" || f.Node != node && f.Node != "":
			case passesBanOn(&s.Config, f.Constraint):
				inherited = cmp.Or(inherited, text)
			default:
				return text
			}
		}
	}
	return inherited
}

// staysUnpromoted reports whether a reason explains why the plan does not promote its instance.
func staysUnpromoted(plan *cluster.Plan, reason cluster.Reason) bool {
	if reason.Promotion == "" { // The instance is not promotable, or runs nowhere.
		return false
	}
	return slices.ContainsFunc(plan.Placements, func(p cluster.Placement) bool {
		return p.Instance == reason.Instance && p.Role != settings.RolePromoted.String()
	})
}

// passesBanOn reports whether a constraint only extends the ban of one resource to those that run with it.
func passesBanOn(cfg *cluster.Config, constraint string) bool {
	attracts := func(c cluster.Colocation) bool { return c.ID == constraint && !strings.HasPrefix(c.Score, "-") }
	return strings.HasPrefix(constraint, "group ") || slices.ContainsFunc(cfg.Colocations, attracts)
}

func reasonsOf(plan *cluster.Plan, r *cluster.Resource) []cluster.Reason {
	return slices.DeleteFunc(slices.Clone(plan.Reasons), func(x cluster.Reason) bool { return !r.Contains(cluster.ConfiguredID(x.Instance)) })
}

// nowhere returns the reasons of the primitives of r of which the plan runs no instance.
func nowhere(plan *cluster.Plan, r *cluster.Resource) (out []cluster.Reason) {
	for _, part := range r.Primitives() {
		reasons := reasonsOf(plan, part)
		if len(reasons) > 0 && !slices.ContainsFunc(reasons, func(x cluster.Reason) bool {
			return x.Decision != cluster.DecisionStopped && x.Decision != cluster.DecisionUnplaced
		}) {
			out = append(out, reasons[0])
		}
	}
	return out
}

// hasFailed reports whether a primitive has a failure on record.
func hasFailed(s *cluster.State, instance string) bool {
	return slices.ContainsFunc(failing(s), func(name string) bool { return cluster.ConfiguredID(name) == cluster.ConfiguredID(instance) })
}

// wouldStart notes why a part of the resource stays stopped.
func wouldStart(c *Change) error {
	next, plan, err := c.outcome()
	if err != nil { // the log decides
		return nil
	}
	idle := nowhere(plan, c.resource())
	if len(idle) == 0 {
		c.Result.Problem = stoppedAddress(next, c.order.Resource)
		return nil
	}
	id := cluster.ConfiguredID(idle[0].Instance)
	fix := "ha explain " + id
	if hasFailed(next, id) {
		fix = "ha resource cleanup " + id
	}
	if stopped := stoppedBefore(next.Config.Resources, id); stopped != "" {
		fix = "ha resource start " + stopped
	}
	c.Result.Problem = fmt.Sprintf("%s will not start (%s); run '%s'", id, idle[0].Summary, fix)
	return nil
}

// stoppedAddress warns if id is the name of a service whose virtual IP was stopped separately.
func stoppedAddress(s *cluster.State, id string) string {
	n := cluster.NamedServiceOf(s, id)
	if n == nil || n.Name != id {
		return ""
	}
	for _, v := range n.Addresses {
		if v.Stopped {
			return fmt.Sprintf("the virtual IP %s stays stopped; run 'ha resource start %[1]s'", v.ID)
		}
	}
	return ""
}

// stoppedBefore returns a resource with the target role Stopped that contains a primitive, or
// precedes it in its group.
func stoppedBefore(siblings []cluster.Resource, id string) string {
	stopped := func(r cluster.Resource) bool {
		return strings.EqualFold(cluster.Value(r.Meta, config.TargetRole), "stopped")
	}
	for _, r := range siblings {
		if !r.Contains(id) {
			continue
		}
		if stopped(r) {
			return r.ID
		}
		own := slices.IndexFunc(r.Children, func(x cluster.Resource) bool { return x.Contains(id) })
		if i := slices.IndexFunc(r.Children[:own+1], stopped); i >= 0 {
			return r.Children[i].ID
		}
		return stoppedBefore(r.Children, id)
	}
	return ""
}
