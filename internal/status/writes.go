package status

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/replication"
)

// Writes is what happens to the commits of a database's primary. Every output that says whether a
// database serves derives that from here.
type Writes int

const (
	// WritesWork means that nothing is known to hold them up. Other resources have this value too.
	WritesWork Writes = iota
	// WritesPause means that they wait until the cluster has dropped a lost replica from the set,
	// or a replica has connected. If that takes seconds, the value becomes WritesWait.
	WritesPause
	// WritesWait means that they wait until a server or a replica is back.
	WritesWait
)

// Serves reports whether a primitive is up and, if it is a database, takes commits.
func (p Primitive) Serves() bool { return p.Up() && p.Writes == WritesWork }

// Unserved returns why a load balancer should avoid a resource that runs on a node in a role, or "".
// A primary's pause is no reason: no other node could serve, and the balancer would close the waiting sessions.
func (v *View) Unserved(id, node, role string) string {
	d := v.Database(id)
	if d == nil {
		return ""
	}
	closed := func(r event.Replica) bool {
		return r.Node == node && cluster.ConfiguredID(r.Resource) == d.Resource && r.Report.Data != "" &&
			r.Report.Role != replication.Primary && r.Report.Role != replication.Replica
	}
	switch {
	case slices.ContainsFunc(v.Local.Replicas, closed): // as during a rebuild
		return "its server accepts no connections"
	case role == "promoted" && v.Primitive(d.Resource).Writes > WritesPause:
		return "it takes no commits"
	}
	return ""
}

// Primitive returns the primitive called id, or nil.
func (v *View) Primitive(id string) *Primitive {
	if i := slices.IndexFunc(v.Primitives, func(p Primitive) bool { return p.ID == id }); i >= 0 {
		return &v.Primitives[i]
	}
	return nil
}

// writes returns what happens to a commit, and why it is held up.
func (d *database) writes() (Writes, string) {
	primary := d.record.Primary.Node
	report := d.reports[primary].Report
	switch {
	case !d.record.IsOpen() && d.Primitive.WantsPrimary: // the replicas are sealed, whatever the former primary does
		return WritesWait, "it has no primary"
	case !d.record.IsOpen():
		return WritesWork, ""
	case report.Role == replication.Starting:
		return WritesWait, "the server on " + primary + " does not respond"
	case report.Stalled:
		return WritesWait, "commits have been waiting for a replica's confirmation for several seconds"
	}
	sets := d.record.Sets // during a change, any of them may be in force
	if i := slices.IndexFunc(sets, func(s replication.Set) bool { return s.Serial == report.Enforced }); i >= 0 {
		sets = sets[i:][:1]
	}
	for _, set := range sets {
		connected := slices.DeleteFunc(slices.Clone(set.Members), func(m replication.Member) bool {
			return !RunsOn(d.Primitive.Resource, m.Node, "") || report.Role != "" && d.streamOf(m) == nil // without a report, the log decides
		})
		if len(connected) >= set.K {
			continue
		}
		why := fmt.Sprintf("each commit needs the confirmation of %d of the replicas, and %d can give it", set.K, len(connected))
		if len(connected) < d.context.SynchronousMin {
			return WritesWait, why
		}
		return WritesPause, why
	}
	return WritesWork, ""
}
