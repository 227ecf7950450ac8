package ops

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
)

// warnOfSlots names the replication slots whose consumers could not continue after the order,
// and the unlogged tables that it would empty.
func (c *Change) warnOfSlots() {
	if len(c.Request.Commands) == 0 {
		return
	}
	for _, id := range c.env.State.Agreed().Replicated() {
		primary := c.env.State.Replicated(id).Primary.Node
		if name := c.env.report(id, primary).Unlogged; name != "" && c.stopsPrimary(id, primary) {
			c.Result.SlotWarnings = append(c.Result.SlotWarnings, unloggedWarning(builtin.PostgresName(id), name))
		}
		if c.env.hasSlots(id) { // finding the successors takes a plan
			c.Result.SlotWarnings = append(c.Result.SlotWarnings, c.env.slotWarnings(id, primary, c.successors(id, primary))...)
		}
	}
}

// DrillSlotWarnings names the replication slots whose consumers a drill would harm.
func DrillSlotWarnings(s *cluster.State, replicas []event.Replica, effects []report.Effect) (warnings []string) {
	env := Env{State: s, Replicas: replicas}
	for _, id := range s.Agreed().Replicated() {
		for _, e := range effects {
			if e.Service == s.Agreed().ServiceOf(id).ID && e.Outcome == report.Moves {
				warnings = append(warnings, env.slotWarnings(id, s.Replicated(id).Primary.Node, e.To)...)
			}
		}
	}
	return warnings
}

func (e Env) hasSlots(id string) bool {
	return slices.ContainsFunc(e.Replicas, func(r event.Replica) bool { return r.Resource == id && len(r.Report.Slots) > 0 })
}

// slotWarnings names each slot that one of the successors lacks, and each stale one that it would put to use.
func (e Env) slotWarnings(id, primary string, successors []string) (warnings []string) {
	database, named := builtin.PostgresName(id), map[string]bool{}
	for _, node := range successors {
		successor := e.report(id, node)
		for _, slot := range replication.LostSlots(e.report(id, primary), successor) {
			if !named[slot.Name] {
				warnings = append(warnings, slotWarning(database, slot, primary, node))
			}
			named[slot.Name] = true
		}
		for _, slot := range successor.Slots {
			if slot.Stale {
				warnings = append(warnings, staleSlotWarning(database, slot, node))
			}
		}
	}
	return warnings
}

func (e Env) report(id, node string) replication.Report {
	for _, r := range e.Replicas {
		if r.Resource == id && r.Node == node {
			return r.Report
		}
	}
	return replication.Report{}
}

// stopsPrimary reports whether the order ends the server of a database's primary.
func (c *Change) stopsPrimary(id, primary string) bool {
	if c.Restarts() && c.database() == id {
		return len(c.Result.Rolling) == 0 || slices.Contains(c.Result.Rolling, primary)
	}
	_, plan, err := c.outcome()
	return err == nil && slices.ContainsFunc(plan.Actions, func(a cluster.Action) bool {
		return a.Kind == cluster.ActionDemote && a.Resource == id
	})
}

func unloggedWarning(block, database string) string {
	return fmt.Sprintf("%s has unlogged tables or sequences in database %q, which a stop or switchover empties; "+
		"ALTER TABLE ... SET LOGGED keeps them, and discard_unlogged = true ends this warning", block, database)
}

// successors returns the nodes to which the order may move a database's primary.
func (c *Change) successors(id, primary string) (nodes []string) {
	never := c.env.State.ReplicationContext(id).NeverPrimary
	eligible := func(nodes []string) []string {
		return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return node == primary || slices.Contains(never, node) })
	}
	if c.Restarts() && c.database() == id {
		return eligible(c.Result.Rolling)
	}
	_, plan, err := c.outcome()
	if err != nil { // the commit reports it
		return nil
	}
	for _, p := range plan.Placements {
		if p.Resource == id && p.Role == string(cluster.GrantPromoted) && p.Node != primary {
			nodes = append(nodes, p.Node)
		}
	}
	if nodes == nil && c.stopsPrimary(id, primary) { // the next start may promote any copy
		return eligible(c.env.State.ReplicationContext(id).Nodes)
	}
	return nodes
}

func slotWarning(database string, slot replication.Slot, from, to string) string {
	cause, cure := "stays on "+from, replication.HowSlotsFollow(slot.Logical)
	if slot.Follows {
		cause, cure = "is not usable on "+to+" yet", "a copy becomes usable when the slot advances"
	}
	return fmt.Sprintf("slot %s of %s %s, so its consumer cannot continue after the switchover; %s", slot.Name, database, cause, cure)
}

func staleSlotWarning(database string, slot replication.Slot, node string) string {
	return fmt.Sprintf("slot %s of %s on %s is stale, so its consumer may skip changes after the switchover; "+
		"drop it first, and initialise the consumer again", slot.Name, database, node)
}
