package ops

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/config"
)

// adoptDatabase replaces a stopped database with the data on one node, and starts it.
func adoptDatabase(c *Change) error {
	s := c.env.State
	if id := c.database(); id != "" {
		c.order.Resource = s.Agreed().ServiceOf(id).ID
		if no := s.UnlessStopped(id); no != nil {
			return unchanged(no.Kind, "%s ('ha resource stop %s', then 'ha wait')", no.Text, c.order.Resource)
		}
	}
	if err := changeRecord(replication.Record.Adopt)(c); err != nil {
		return err
	}
	c.Result.Loss = fmt.Sprintf("%s loses every commit that the data on %s lacks; the other copies stay untouched, and give no failover, until you rebuild them", c.order.Resource, c.order.Node)
	// The failures of the former data would pass for those of the new.
	c.add(cluster.Command{Forget: &cluster.HistoryForget{Resource: c.database(), Node: c.order.Node, Failcount: true}})
	return start(c)
}

// hasDataToAdopt asks the node first, because the adoption erases the record of which copy is the newest.
func hasDataToAdopt(c *Change) error {
	s, id, node := c.env.State, c.database(), c.order.Node
	refuse := func(format string, args ...any) error {
		return unchanged(cluster.RefusedConflict, format, args...)
	}
	next, _, err := c.outcome()
	if err != nil {
		return err
	}
	if next.ReplicationContext(id).Presence[node] != replication.Idle || !next.Steers(node, id) {
		return refuse("%s cannot be started on %s: the node must be online, without a standby, maintenance or ban", c.order.Resource, node)
	}
	uses := config.Uses(&s.Config)
	use := uses[slices.IndexFunc(uses, func(u config.Use) bool { return u.Resource == id })].AgentUse
	use.Adopt = true
	problems, err := c.env.Ask(node, use)
	if err != nil {
		return refuse("%s does not respond: %v", node, err)
	}
	for _, p := range problems {
		text := strings.TrimSuffix(p.Text+"; "+p.Hint, "; ")
		if !p.Remark {
			return refuse("on %s, %s", node, text)
		}
		c.Result.Loss += "\n  " + text
	}
	return nil
}
