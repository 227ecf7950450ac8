package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// databaseBehind returns the database that a primitive is, or whose address it is; or nil.
func (f *facts) databaseBehind(p status.Primitive) *client.Database {
	if len(f.Databases) == 0 {
		return nil
	}
	if served, _ := f.State.Behind(p.ID); served != nil {
		return f.Database(served.ID)
	}
	return f.Database(p.ID)
}

func findBlockedDatabases(f *facts) (out []problem) {
	for _, d := range f.Databases {
		if !f.active() || d.State != client.DatabaseBlocked {
			continue
		}
		p := problem{object: d.ID, resource: d.Resource, text: d.ID + " has no primary: " + d.Why}
		var hints []string
		record, context := f.State.Replicated(d.Resource), f.State.ReplicationContext(d.Resource)
		for _, node := range d.Needs {
			if hint := f.toHearFrom(node, d, context.Presence[node]); hint != "" && !slices.Contains(hints, hint) {
				hints = append(hints, hint)
			}
		}
		reason := record.Verdict(context).Reason
		if reason == replication.Diverged { // the amount of WAL does not show which commits matter
			hints = append(hints, "choose the node whose commits to keep, and run: ha postgres promote "+d.ID+" NODE --accept-loss")
		} else if node, loss := status.LeastLoss(record, context); node != "" {
			hints = append(hints, fmt.Sprintf("to continue without waiting, which %s: ha postgres promote %s %s --accept-loss", status.LossText(loss), d.ID, node))
		}
		if hints == nil && reason == replication.CopiesLost {
			hints = append(hints, "restore a backup, and run: ha postgres adopt "+d.ID+" NODE")
		}
		p.hint = strings.Join(hints, "; ")
		out = append(out, p)
	}
	return out
}

// toHearFrom says what makes a node report the copy that a promotion waits for.
func (f *facts) toHearFrom(node string, d client.Database, presence replication.Presence) string {
	record := f.State.Replicated(d.Resource)
	switch n := f.Member(node); {
	case n == nil:
		return "join " + node + " to the cluster again"
	case record.Answers[node].Foreign:
		return "stop the server on " + node + " with pg_ctl; the cluster then continues by itself"
	case n.State != "online" && n.State != "pending":
		return "bring back " + node
	case n.Maintenance:
		return "end the maintenance of " + node + ": ha node ready " + node
	case !cluster.ManagesCopy(f.State, node, d.Resource):
		return "end the maintenance, or manage " + d.ID + " again"
	case n.Standby:
		return "end the standby of " + node + ": ha node online " + node
	case !slices.ContainsFunc(d.Copies, func(c client.Copy) bool { return c.Node == node }):
		return "add " + node + " to the option nodes again"
	case presence == replication.Lost:
		return "wait until " + node + " has joined, or has been fenced"
	case presence == replication.Excluded:
		return "allow the server to run on " + node + " (see 'ha explain " + d.ID + "')"
	case presence == replication.Idle:
		return "find out why the server does not start on " + node
	case record.System != "" && record.Answers[node].Data == replication.Empty:
		return "the data directory on " + node + " is empty: check its mount, and the options data and version"
	}
	return ""
}

func findWaitingCommits(f *facts) (out []problem) {
	for _, d := range f.Databases {
		if f.active() && d.State == client.DatabaseWaiting {
			p := problem{
				object: d.ID, resource: d.Resource, text: d.ID + " is not writable: " + d.Why,
				hint: "check the servers and their logs",
			}
			if f.State.ReplicationContext(d.Resource).SynchronousMin > 0 {
				p.hint += "; the primary does not continue with fewer replicas than synchronous_min"
			}
			switch writes := f.Primitive(d.Resource).Writes; {
			case writes == replication.WritesLackRoom:
				p.text, p.hint = d.ID+" is out of disk space: "+d.Why, "writes that need more space fail; free some space on "+d.Primary
				p.causedBy = databaseDiskFills
			case writes == replication.WritesSlow:
				p.text, p.hint = d.ID+" keeps clients waiting: "+d.Why, "check the load and the storage of "+d.Primary
			case writes == replication.WritesFail:
				p.hint = "turn default_transaction_read_only off; commits then resume"
			case f.hasNewPrimary(d):
				p.severity = warning
			case f.buildsReplica(d):
				p.cause = &diagnosis{reason: "commits wait for a replica that is being built"}
			case f.State.Restarting(d.Resource) && !f.primaryHoldsUp(d):
				p.cause = &diagnosis{reason: "commits wait for a replica that is being restarted"}
			}
			if f.primaryHangs(d) {
				p.cause = &diagnosis{reason: d.Why + ", and is replaced if its monitor times out"}
			}
			out = append(out, p)
		}
	}
	return out
}

// connectTime is how long the replicas of a new primary may take to connect before an administrator is needed.
const connectTime = 10 * time.Second

// hasNewPrimary reports whether a database has just changed its primary, or has just been started.
func (f *facts) hasNewPrimary(d client.Database) bool { return f.sinceElection(d) < connectTime }

func (f *facts) sinceElection(d client.Database) time.Duration {
	stored := f.State.Database(d.Resource)
	return min(f.Time.Sub(stored.Closed).Abs(), f.Time.Sub(stored.Answered).Abs())
}

// primaryHoldsUp reports whether a database's own server or disk keeps commits from succeeding.
func (f *facts) primaryHoldsUp(d client.Database) bool {
	report, _ := f.primaryReport(d)
	report.Stalled = false // That is a wait for a replica.
	writes, _ := replication.ReportedWrites(f.State.Replicated(d.Resource), replication.Policy{}, report)
	return writes.Lasts()
}

// longestPause is for how long commits may wait for the restart of a replica before the database counts as down.
// The primary reports the replica's return up to a second late.
const longestPause = 2 * time.Second

// pausesForRestart reports whether all that a database lacks is a replica whose restart has only just begun.
func (f *facts) pausesForRestart(s *service) bool {
	d := f.Database(s.Main.ID)
	if d == nil || d.State != client.DatabaseWaiting || !slices.ContainsFunc(d.Copies, f.isRestarting) {
		return false
	}
	report, _ := f.primaryReport(*d)
	continuesOutage := f.sinceElection(*d) < 2*longestPause
	if report.Stalled || f.primaryHoldsUp(*d) || continuesOutage {
		return false
	}
	return f.lengthOfWait(s, *d) < longestPause && !f.lacksAddress(s)
}

// lengthOfWait returns for how long the commits of a database have waited for a replica.
func (f *facts) lengthOfWait(s *service, d client.Database) time.Duration {
	if halt := f.State.Chronicle.HaltsOf(s.Main).Now(); halt.Away() {
		return f.Time.Sub(halt.From).Abs()
	}
	// The primary sees the wait before the log does, and the log may see the replica's stop before both.
	isBeingReported := d.Primary == f.Node && f.Local.CanCommit() && f.State.Database(d.Resource).Halted == ""
	if isBeingReported && f.Primitive(d.Resource).Writes.Lasts() {
		return 0
	}
	return f.Time.Sub(f.State.LastOperation(d.Resource)).Abs()
}

// isRestarting reports whether a replica is between two streams, on a node that is to run it.
func (f *facts) isRestarting(c client.Copy) bool {
	steps := []client.CopyState{client.CopyStopped, client.CopyStarting, client.CopySealed, client.CopyConnecting}
	return slices.Contains(steps, c.State) && status.Usable(f.Member(c.Node))
}

// servesByHand reports whether an administrator has replaced the primary's server during a maintenance.
func (f *facts) servesByHand(s *service) bool {
	d := f.Database(s.Main.ID)
	if d == nil || !f.Current() || !f.Primitive(d.Resource).Maintenance {
		return false
	}
	report, _ := f.primaryReport(*d)
	return report.Foreign && !f.lacksAddress(s)
}

// lacksAddress reports whether an address of a service does not run, whatever is behind it.
func (f *facts) lacksAddress(s *service) bool {
	isDown := func(id string) bool { return !f.Primitive(id).Up() }
	return slices.ContainsFunc(s.addresses, func(x *client.ServiceStatus) bool { return slices.ContainsFunc(x.Members, isDown) })
}

// buildsReplica reports whether a database lacks a replica, and the cluster is making one without an error.
func (f *facts) buildsReplica(d client.Database) bool {
	report, _ := f.primaryReport(d)
	steps := []client.CopyState{client.CopyRebuilding, client.CopyRewinding}
	if isNew := f.State.Chronicle.HaltsOf(f.State.Agreed().ServiceOf(d.Resource)) == nil; isNew {
		steps = append(steps, client.CopyEmpty, client.CopyStarting, client.CopyConnecting)
	}
	isBeingBuilt := func(c client.Copy) bool {
		return c.Problem == "" && slices.Contains(steps, c.State) && !f.Peer(c.Node).Late
	}
	return !report.DiskDown && slices.ContainsFunc(d.Copies, isBeingBuilt)
}

// primaryHangs reports whether a database's server does not answer, for no reason that its monitor would excuse.
func (f *facts) primaryHangs(d client.Database) bool {
	report, known := f.primaryReport(d)
	isSilent := report.Unresponsive || report.Role == replication.Starting
	isExcused := report.Found(replication.DiskHangs) != nil || report.Found(replication.RefusesAgent) != nil
	return known && isSilent && !isExcused
}

// primaryReport returns what the primary of a database has last reported of its copy.
func (f *facts) primaryReport(d client.Database) (report replication.Report, known bool) {
	for _, r := range f.Local.Replicas {
		if r.Node == d.Primary && cluster.ConfiguredID(r.Resource) == d.Resource {
			return r.Report, true
		}
	}
	return report, false
}

func findUnreplicated(f *facts) (out []problem) {
	for _, d := range f.Databases {
		if !f.active() || d.State != client.DatabaseServing || d.Confirmations > 0 {
			continue
		}
		context := f.State.ReplicationContext(d.Resource)
		candidates := slices.DeleteFunc(slices.Clone(d.Copies), func(c client.Copy) bool {
			return c.Node == d.Primary || slices.Contains(context.NeverPrimary, c.Node)
		})
		if len(candidates) == 0 { // as configured
			continue
		}
		p := problem{
			object: d.ID, resource: d.Resource, text: fmt.Sprintf("no replica confirms the commits of %s: only %s is sure to have them", d.ID, d.Primary),
			hint: "there is no failover until a replica has caught up",
		}
		if !slices.ContainsFunc(candidates, func(c client.Copy) bool {
			return context.Presence[c.Node] != replication.Excluded && !f.Member(c.Node).Maintenance
		}) {
			p.severity = warning
		}
		out = append(out, p)
	}
	return out
}

// findUnfitCopies leaves out stopped instances and absent nodes, which are problems of their own.
func findUnfitCopies(f *facts) (out []problem) {
	for _, d := range f.Databases {
		for _, c := range d.Copies {
			idle := d.State != client.DatabaseServing && d.State != client.DatabaseWaiting ||
				slices.Contains([]client.CopyState{client.CopyPrimary, client.CopyStreaming, client.CopyStopped, client.CopyOffline, client.CopyRevoked}, c.State) ||
				c.State == client.CopyUnknown && (uninspected(d) || f.Member(c.Node).State != "online" || f.Member(c.Node).Maintenance)
			if !f.active() || idle && c.Problem == "" {
				continue
			}
			p := problem{
				object: d.ID + "@" + c.Node, resource: d.Resource,
				text: fmt.Sprintf("%s on %s: %s", d.ID, c.Node, cmp.Or(c.Problem, "the replica does not stream yet ("+string(c.State)+")")),
			}
			if _, fills := copyProblem(d, c, replication.DiskFills); fills {
				p.causedBy = databaseDiskFills
			}
			rebuild := fmt.Sprintf("ha postgres rebuild %s %s", d.ID, c.Node)
			switch {
			case c.State == client.CopySuperseded:
				p.hint = "once you no longer need it, run: " + rebuild
			case f.returnedAhead(d, c.Node):
				p.severity, p.hint = critical, "save what you need from its read-only server, then run: "+rebuild
			}
			out = append(out, p)
		}
	}
	return out
}

// returnedAhead reports whether a node has WAL that was unknown when the database continued without it.
func (f *facts) returnedAhead(d client.Database, node string) bool {
	record := f.State.Replicated(d.Resource)
	return record.IsOpen() && slices.ContainsFunc(f.Local.Replicas, func(r event.Replica) bool {
		byHand := r.Report.ByHand || record.Copies[node].Disputed != 0
		keptWorkByHand := byHand && r.Problem != "" // one that has not diverged follows at once
		ahead := keptWorkByHand || replication.ReturnedAhead(record, node, r.Report)
		return r.Node == node && r.Resource == d.Resource && ahead
	})
}

// uninspected reports whether the primary's streams may be unknown, for a cause that is a problem of its own.
func uninspected(d client.Database) bool {
	return d.State == client.DatabaseWaiting || slices.ContainsFunc(d.Copies, func(c client.Copy) bool {
		_, refuses := copyProblem(d, c, replication.RefusesAgent)
		return refuses && c.Node == d.Primary
	})
}

func findDueRestarts(f *facts) (out []problem) {
	for _, d := range f.Databases {
		var nodes, settings []string
		for _, c := range d.Copies {
			if len(c.RestartDue) > 0 {
				nodes, settings = append(nodes, c.Node), append(settings, c.RestartDue...)
			}
		}
		if slices.Sort(settings); f.active() && nodes != nil {
			restart := &client.Mend{Command: "ha resource restart " + d.ID, Order: "restart", Resource: d.ID}
			out = append(out, problem{
				object: d.ID, resource: d.Resource, fix: restart, hint: "for a rolling restart, run: " + restart.Command,
				text: fmt.Sprintf("%s needs a restart on %s to apply %s", d.ID, readiness.List(nodes), readiness.List(slices.Compact(settings))),
			})
		}
	}
	return out
}
