package status

import (
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// Serves reports whether a primitive is up and of use to clients: a database takes commits, and a
// virtual IP is not unserved.
func (p Primitive) Serves() bool {
	return p.Up() && p.Unserved == "" && p.Writes == replication.WritesWork
}

// Unserved returns why a load balancer should avoid a resource that runs on a node in a role, or "".
func (v *View) Unserved(id, node, role string) string {
	d := v.Database(id)
	if d == nil {
		return v.unservedAddress(id)
	}
	own := v.replicaOn(d, node)
	switch {
	case acceptsNone(own.Report): // as during a rebuild
		return "its server accepts no connections"
	case role == "promoted" && v.Primitive(d.Resource).Writes.Halts():
		return "it takes no commits"
	case role == "unpromoted" && own.Report.Found(replication.Lags) != nil:
		return "it is further behind than max_lag"
	case role == "unpromoted" && own.Report.Sealed && own.Problem != "" && v.State.Replicated(d.Resource).IsOpen():
		return "it cannot follow the primary"
	case role == "unpromoted" && (own.Report.Found(replication.ReplayStuck) != nil || v.State.OwnCopyFault(v.State.Member(node), d.Resource) != ""):
		return "its copy is unfit"
	}
	return ""
}

// acceptsNone reports whether a copy is known to take no connections. One that refuses the agent may take its clients.
func acceptsNone(r replication.Report) bool {
	switch r.Role {
	case replication.Primary:
		return false
	case replication.Replica:
		return r.Unresponsive
	case replication.Starting:
		return r.DiskDown || r.Data != "" && r.Found(replication.RefusesAgent) == nil
	}
	return r.Data != ""
}

// Primitive returns the primitive called id, or nil.
func (v *View) Primitive(id string) *Primitive {
	if i := slices.IndexFunc(v.Primitives, func(p Primitive) bool { return p.ID == id }); i >= 0 {
		return &v.Primitives[i]
	}
	return nil
}

// writes returns what happens to a commit, and why it is held up.
func (d *database) writes() (replication.Writes, string) {
	switch {
	case d.record.IsOpen():
		return d.record.Writes(d.context.Policy, d.reports[d.record.Primary.Node].Report, d.mayConfirm)
	case d.Primitive.WantsPrimary: // the replicas are sealed, whatever the former primary does
		return replication.WritesWait, "it has no primary"
	}
	return replication.WritesWork, ""
}

// mayConfirm reports whether a node's server works. One whose stop has begun confirms commits until its
// stream ends.
func (d *database) mayConfirm(node string) bool {
	isStopping := func(i client.Instance) bool { return i.Node == node && Describe(i).Phase == cluster.InstanceStopping }
	return RunsOn(d.Primitive.Resource, node, "") || slices.ContainsFunc(d.Primitive.On, isStopping) || d.mayOutliveDaemon(node)
}

// daemonReturn is for how long after its loss a node's daemon may only be on its way back from a crash.
const daemonReturn = time.Second

// mayOutliveDaemon reports whether a node may have lost only its daemon. Its server then still confirms commits,
// so the primary's report decides.
func (d *database) mayOutliveDaemon(node string) bool {
	m := d.State.Member(node)
	hasReport := d.reports[d.record.Primary.Node].Report.Role == replication.Primary
	if m == nil || m.State != cluster.NodeLost || !hasReport {
		return false
	}
	return d.Peer(node).Heard || d.Time.Sub(m.Since).Abs() < daemonReturn
}

// haltsUnmanaged goes only by the primary's report, because the log does not follow unmanaged replicas.
func (d *database) haltsUnmanaged() bool {
	if !d.record.IsOpen() || !d.Primitive.Maintenance && d.Primitive.Managed {
		return false
	}
	writes, _ := replication.ReportedWrites(d.record, d.context.Policy, d.reports[d.record.Primary.Node].Report)
	return writes.Halts()
}

// OwnWrites is what a primary knows of its commits while it cannot drop a lost replica.
type OwnWrites struct {
	Halted      string // why they wait or fail, by the server's own report
	Unconfirmed bool   // They are slow, or need replicas that still seem to stream although their nodes are not heard.
}

func (d *database) ownWrites() *OwnWrites {
	if d.Current() || !d.record.IsOpen() || d.record.Primary.Node != d.Node {
		return nil
	}
	report := d.reports[d.Node].Report
	writes, why := replication.ReportedWrites(d.record, d.context.Policy, report)
	if writes.Halts() || writes == replication.WritesPause { // Only the cluster could end that pause.
		return &OwnWrites{Halted: why}
	}
	isHeard := func(node string) bool { return d.Peer(node).Heard || d.Peer(node).Restarting }
	writes, _ = d.record.Writes(d.context.Policy, report, isHeard)
	return &OwnWrites{Unconfirmed: writes != replication.WritesWork}
}
