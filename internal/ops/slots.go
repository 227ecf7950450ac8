package ops

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/replication"
)

// warnOfSlots names the replication slots whose consumers could not continue after the order.
func (c *Change) warnOfSlots() {
	if len(c.Request.Commands) == 0 {
		return
	}
	for _, id := range c.env.State.Agreed().Replicated() {
		primary := c.env.State.Replicated(id).Primary.Node
		slots := c.env.slots(id, primary)
		if len(slots) == 0 {
			continue
		}
		successors := c.successors(id, primary)
		for _, slot := range slots {
			i := slices.IndexFunc(successors, func(node string) bool {
				return !slices.ContainsFunc(c.env.slots(id, node), func(x replication.Slot) bool { return x.Name == slot.Name && x.Usable })
			})
			if i >= 0 && slot.Usable {
				c.Result.SlotWarnings = append(c.Result.SlotWarnings, slotWarning(builtin.PostgresName(id), slot, primary, successors[i]))
			}
		}
	}
}

func (e Env) slots(id, node string) []replication.Slot {
	for _, r := range e.Replicas {
		if r.Resource == id && r.Node == node {
			return r.Report.Slots
		}
	}
	return nil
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
