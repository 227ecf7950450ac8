package fitness

import (
	"slices"

	"linuxha/internal/cluster/replication"
	"linuxha/internal/policy/portprobe"
)

// Deposed reports whether a database's primary should hand over its role, because its port has been
// closed and a replica without any fault can take it. That lasts until the next epoch opens.
func (t *Table) Deposed(id, node string) bool {
	r, v := t.s.Replicated(id), t.s.Agreed().ServiceOf(id)
	if r.Primary.Node != node || !portprobe.Deposes(t.s, v, node, r.Epoch) {
		return false
	}
	ctx := t.s.ReplicationContext(id)
	return slices.ContainsFunc(ctx.Nodes, func(other string) bool {
		return other != node && r.Fitness(other, ctx) >= replication.Expected && t.Serves(v, other)
	})
}
