package ops

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// recordOf returns the record of a database, by the name of its block or of its server, or nil.
func recordOf(s *cluster.State, name string) *cluster.Database {
	for _, id := range []string{name, config.ServerOf(name)} {
		if i := slices.IndexFunc(s.Databases, func(d cluster.Database) bool { return d.Resource == id }); i >= 0 {
			return &s.Databases[i]
		}
	}
	return nil
}

func forgetDatabase(c *Change) error {
	d := recordOf(c.env.State, c.order.Resource)
	if d == nil {
		return refusal(cluster.RefusedNotFound, "the cluster has no record of a database %s", c.order.Resource)
	}
	if r := c.env.State.RefusesToForget(d.Resource); r != nil {
		return refusal(r.Kind, "%s", r.Text)
	}
	c.add(cluster.Command{Replication: &cluster.ReplicationChange{Resource: d.Resource, Forget: true}})
	c.Result.Loss = fmt.Sprintf("the cluster will no longer know which copy of %s is the newest", c.order.Resource)
	if primary := d.Record.Primary.Node; primary != "" {
		c.Result.Loss += "; its last primary was " + primary
	}
	return nil
}
