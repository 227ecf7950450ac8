package ops

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/replication"
)

// warnOfSlots names the replication slots whose consumers could not continue after the order,
// and the unlogged tables that it would empty.
func (c *Change) warnOfSlots() {
	if len(c.Request.Commands) == 0 {
		return
	}
	for _, id := range c.env.State.Agreed().Replicated() {
		primary := c.env.State.Replicated(id).Primary.Node
		report := c.env.report(id, primary)
		if name := report.Unlogged; name != "" && c.stopsPrimary(id, primary) {
			c.Result.SlotWarnings = append(c.Result.SlotWarnings, unloggedWarning(builtin.PostgresName(id), name))
		}
		slots := report.Slots
		if len(slots) == 0 {
			continue
		}
		successors := c.successors(id, primary)
		for _, slot := range slots {
			i := slices.IndexFunc(successors, func(node string) bool {
				return !slices.ContainsFunc(c.env.report(id, node).Slots, func(x replication.Slot) bool { return x.Name == slot.Name && x.Usable })
			})
			if i >= 0 && slot.Usable {
				c.Result.SlotWarnings = append(c.Result.SlotWarnings, slotWarning(builtin.PostgresName(id), slot, primary, successors[i]))
			}
		}
	}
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
	if c.Restarts() && c.database() == id {
		never := c.env.State.ReplicationContext(id).NeverPrimary
		return slices.DeleteFunc(slices.Clone(c.Result.Rolling), func(node string) bool { return node == primary || slices.Contains(never, node) })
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
	return nodes
}

func slotWarning(database string, slot replication.Slot, from, to string) string {
	cause, cure := "stays on "+from, "physical slots follow the primary if the option 'slots' names them"
	if slot.Follows {
		cause, cure = "is not usable on "+to+" yet", "a copy becomes usable when the slot advances"
	} else if slot.Logical {
		cure = "logical slots follow the primary with failover = true, from PostgreSQL 17 on"
	}
	return fmt.Sprintf("slot %s of %s %s, so its consumer cannot continue after the switchover; %s", slot.Name, database, cause, cure)
}
