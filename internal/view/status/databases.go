package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
)

// The log says which copy is the primary and which ones confirm. Lag and progress come from the
// nodes' reports, which may be a second older.

// database holds what is known of one replicated primitive.
type database struct {
	*View
	Primitive *Primitive
	record    replication.Record
	context   replication.Context
	reports   map[string]event.Replica // by node
	heldUp    string                   // the reason for Primitive.Writes
}

func (v *View) databases() (out []client.Database) {
	for _, id := range v.State.Agreed().Replicated() {
		p := v.Primitive(id)
		if p == nil {
			continue
		}
		d := &database{View: v, Primitive: p, record: v.State.Replicated(id), context: v.State.ReplicationContext(id), reports: map[string]event.Replica{}}
		for _, r := range v.Local.Replicas {
			if cluster.ConfiguredID(r.Resource) == id {
				d.reports[r.Node] = r
			}
		}
		p.Writes, d.heldUp = d.writes()
		p.OwnWrites, p.haltsUnmanaged = d.ownWrites(), d.haltsUnmanaged()
		out = append(out, d.describe())
	}
	return out
}

func (d *database) describe() client.Database {
	x := client.Database{ID: d.Primitive.Service, Resource: d.Primitive.ID, Epoch: d.record.Epoch, Timeline: d.record.History.Timeline(), Copies: []client.Copy{}}
	if x.State, x.Why, x.Needs = d.state(); d.record.IsOpen() {
		x.Primary, x.Confirmations = d.record.Primary.Node, d.record.Set().K
		for _, set := range d.record.Sets { // during a change, the weakest may be in force
			x.Confirmations = min(x.Confirmations, set.K)
		}
		confirmed := x.State == client.DatabaseServing || x.State == client.DatabaseWaiting && d.Primitive.Writes.Fails()
		x.Protected = confirmed && !d.unsealable() && d.record.Forecast(x.Primary, d.context).Safe()
	}
	x.PromoteAfter = string(d.State.Agreed().PromoteAfter(x.Resource))
	if address := d.addConnection(&x); x.State == client.DatabaseServing && address != nil && !address.Up() {
		x.AddressDown = address.ID
	}
	x.Writable = x.State == client.DatabaseServing && x.AddressDown == ""
	for _, node := range d.context.Nodes {
		x.Copies = append(x.Copies, d.copyOn(node))
	}
	return x
}

func (d *database) state() (state client.DatabaseState, why string, needs []string) {
	primary, verdict := d.record.Primary.Node, d.record.Verdict(d.context)
	promoted := d.record.Phase == replication.Serving && RunsOn(d.Primitive.Resource, primary, "promoted")
	switch {
	case !d.Quorate && slices.Contains(d.Local.ClosedGates, d.Primitive.ID):
		return client.DatabaseUnknown, "this node has no quorum, so its server is cut off from the network", nil
	case !d.Quorate:
		return client.DatabaseUnknown, "this node has no quorum", nil
	case d.Behind:
		return client.DatabaseUnknown, "this node's state is outdated", nil
	case d.record.IsOpen() && (d.Primitive.Maintenance || !d.Primitive.Managed):
		return client.DatabaseUnknown, "it is unmanaged or in maintenance", nil
	case promoted && d.Primitive.Writes != replication.WritesWork:
		return client.DatabaseWaiting, d.heldUp, nil
	case promoted:
		return client.DatabaseServing, "", nil
	case !d.Primitive.WantsPrimary:
		return client.DatabaseStopped, "", nil
	case d.record.Phase == replication.Granted:
		return client.DatabasePromoting, primary + " is being promoted", nil
	case d.record.IsOpen():
		return client.DatabasePromoting, "the primary on " + primary + " is unreachable or being demoted", nil
	}
	if failed := d.State.Database(d.Primitive.ID); verdict.Safe() && cluster.PromotionKeepsFailing(failed, primary) {
		return client.DatabasePromoting, "promotions have failed repeatedly, last on " + primary + ", and are retried after a pause", nil
	}
	if cluster.AwaitedPrimary(d.State, d.Primitive.ID, d.Time) != "" {
		why = "the server on " + primary + " has crashed and is being recovered there, because too few replicas are current for a failover"
		return client.DatabasePromoting, why, nil
	}
	if replication.OnlyWaits(d.record, d.context) {
		why = fmt.Sprintf("waiting up to %v for %s to report its copy", replication.AnswerWait, strings.Join(verdict.Needed, ", "))
		return client.DatabasePromoting, why, verdict.Needed
	}
	expected := verdict.Safe() || slices.ContainsFunc(d.context.Nodes, d.willAnswer)
	switch {
	case !expected:
		return client.DatabaseBlocked, verdict.String(), verdict.Needed
	case d.record.System == "":
		return client.DatabaseCreating, verdict.String(), verdict.Needed
	}
	return client.DatabasePromoting, verdict.String(), verdict.Needed
}

// unsealable reports whether a failover would wait for a replica that refuses the agent.
func (d *database) unsealable() bool {
	return slices.ContainsFunc(d.record.Set().Members, func(m replication.Member) bool {
		return d.reports[m.Node].Report.Found(replication.RefusesAgent) != nil
	})
}

// willAnswer reports whether a node is about to say where its copy ends, which may change the verdict.
func (d *database) willAnswer(node string) bool {
	if _, answered := d.record.Answers[node]; answered || d.reports[node].Problem != "" || slices.Contains(d.context.Unmanaged, node) {
		return false
	}
	return d.context.Presence[node] == replication.Up || d.context.Presence[node] == replication.Idle && d.Primitive.FailCounts[node] == 0
}

// streamOf returns a copy's connection to the primary, or nil. The primary notices a dead peer late.
func (d *database) streamOf(m replication.Member) *replication.Stream {
	streams := d.reports[d.record.Primary.Node].Report.Streams
	i := slices.IndexFunc(streams, func(s replication.Stream) bool { return s.Name == m.Name(d.record.Epoch) })
	if i < 0 || streams[i].Stalled || !d.record.IsOpen() || !RunsOn(d.Primitive.Resource, m.Node, "") {
		return nil
	}
	return &streams[i]
}

var jobStates = map[replication.OrderKind]client.CopyState{
	replication.Create: client.CopyCreating, replication.Rewind: client.CopyRewinding, replication.Rebuild: client.CopyRebuilding,
	replication.Restore: client.CopyRestoring,
}

func (d *database) copyOn(node string) client.Copy {
	member, reported := d.record.Member(node), d.reports[node]
	c, report := client.Copy{Node: node, Problem: cmp.Or(reported.Report.Problem, reported.Problem), RestartDue: reported.Report.RestartDue}, reported.Report
	c.Unarchived, c.DiskUsed = report.Unarchived, report.DiskUsed
	for _, f := range report.Findings {
		c.Findings = append(c.Findings, client.CopyFinding{Kind: string(f.Kind), Text: f.Text, Hint: f.Hint})
	}
	for _, slot := range report.Slots {
		c.Slots = append(c.Slots, client.Slot(slot))
	}
	switch presence, stream := d.context.Presence[node], d.streamOf(member); {
	case d.Current() && d.State.Member(node).Revoked(d.Primitive.ID):
		return client.Copy{Node: node, State: client.CopyRevoked}
	case !d.Current() || presence == replication.Lost && d.Member(node).State != "online": // else it is in maintenance
		return client.Copy{Node: node, State: client.CopyUnknown}
	case d.Primitive.Maintenance && presence != replication.Off:
		return client.Copy{Node: node, State: client.CopyUnknown}
	case presence == replication.Off:
		return client.Copy{Node: node, State: client.CopyOffline}
	case slices.Contains(d.Primitive.Starting, node):
		return client.Copy{Node: node, State: client.CopyStarting}
	case !RunsOn(d.Primitive.Resource, node, ""):
		return client.Copy{Node: node, State: client.CopyStopped}
	case d.record.Phase == replication.Serving && node == d.record.Primary.Node:
		c.State = client.CopyPrimary
	case report.Job != nil:
		c.State, c.Done, c.Total = jobStates[report.Job.Kind], report.Job.Done, report.Job.Total
	case stream != nil:
		written := d.reports[d.record.Primary.Node].Report.Position.Offset
		c.State, c.Lag = client.CopyStreaming, written-min(written, stream.Replayed)
		c.Confirms = d.record.Confirms(node)
	case report.Data == "":
		c.State = client.CopyUnknown
	case d.record.Supersedes(node, report):
		c.State, c.Problem = client.CopySuperseded, cmp.Or(reported.Problem, c.Problem)
	case report.Data == replication.Empty || report.Data == replication.Partial:
		c.State = client.CopyEmpty
	case report.Data == replication.Unusable || d.record.System != "" && report.System != d.record.System:
		c.State = client.CopyUnusable
	case report.Full:
		c.State = client.CopyFull
	case report.Found(replication.RefusesAgent) != nil, report.Source != "" && d.reports[report.Source].Report.Role == replication.Starting:
		c.State = client.CopyUnknown // only an inspection of the primary shows whether it streams
	case report.Source != "":
		c.State = client.CopyConnecting
	case report.Sealed:
		c.State = client.CopySealed
	default:
		c.State = client.CopyStarting
	}
	return c
}

// markDatabases corrects the services whose primary runs, but takes no commits or lacks replicas.
func (v *View) markDatabases() {
	for _, d := range v.Databases {
		isHeldUp := d.State == client.DatabaseWaiting || d.State == client.DatabasePromoting
		switch x := v.Service(d.ID); {
		case x == nil || len(x.On) == 0:
		case !v.Current(): // the primary cannot drop a lost replica, so its commits may wait
			x.State = client.ServiceUnknown
		case isHeldUp || v.Primitive(d.Resource).haltsUnmanaged:
			x.State = client.ServiceDown
		case d.State == client.DatabaseServing && !d.Protected && len(d.Copies) > 1:
			x.State = client.ServiceDegraded
		}
	}
}
