package fitness

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// databaseOutlook counts the copies that a layout keeps. Those that confirm commits at this instant
// would be too many while an earlier change is under way, and none during a switchover.
func (t *Table) databaseOutlook(id string, l Layout, primaries, replicas []string) Outlook {
	record, context := t.s.Replicated(id), t.s.ReplicationContext(id)
	// A copy that may never be the primary confirms no commits.
	running := slices.DeleteFunc(slices.Concat(primaries, replicas), func(node string) bool {
		return slices.Contains(context.NeverPrimary, node)
	})
	if len(running) == 0 {
		return Outlook{Prospect: Down}
	}
	o := Outlook{Prospect: Up}
	if len(primaries) == 0 {
		o = t.succession(id, l, running)
	}
	if o.Fails() {
		return o
	}
	if len(running) <= context.SynchronousMin {
		return Outlook{CommitsWait, "commits would wait, because fewer replicas are left than synchronous_min"}
	}
	behind := slices.DeleteFunc(slices.Clone(running), func(node string) bool {
		return slices.Contains(primaries, node) || keepsUp(record, node)
	})
	tooFewConfirm := context.SynchronousMin > 0 && len(running)-len(behind) <= context.SynchronousMin
	if tooFewConfirm && !isBeingFounded(record) {
		return Outlook{CatchingUp, fmt.Sprintf("commits would wait until the replica on %s has caught up", strings.Join(behind, " or "))}
	}
	return o
}

// keepsUp reports whether a node's copy is the newest primary, or confirms its commits. The order to
// rebuild a copy ends that at once.
func keepsUp(record replication.Record, node string) bool {
	own := record.Member(node)
	return own == record.Primary || slices.Contains(record.Set().Members, own)
}

func isBeingFounded(record replication.Record) bool {
	return record.System == "" || record.Adopting != ""
}

// succession tells whether a database gets a primary, if a layout has none. running are the nodes
// whose copies may become that.
func (t *Table) succession(id string, l Layout, running []string) Outlook {
	record, context := t.s.Replicated(id), t.s.ReplicationContext(id)
	primary := t.s.Member(record.Primary.Node)
	switch {
	case isBeingFounded(record):
		return Outlook{Prospect: Starting}
	case record.IsOpen() && l.lost != nil:
		return failover(record, context, l.lost, running)
	case record.IsOpen() && primary != nil && t.s.Presence(primary, id) == cluster.Primary:
		return demotion(record, running)
	}
	for _, node := range context.Nodes {
		if l.Presence(t.s.Member(node), id) != cluster.Absent {
			context.Presence[node] = replication.Up
		} else if context.Presence[node] != replication.Lost {
			delete(context.Presence, node)
		}
	}
	return election(record.Close().Observe(context), context, running)
}

// demotion is the outlook of a plan that takes the role from a working primary, and gives it to no replica.
func demotion(record replication.Record, running []string) Outlook {
	isSuccessor := func(node string) bool { return node != record.Primary.Node && keepsUp(record, node) }
	if slices.ContainsFunc(running, isSuccessor) { // The constraints exclude it, or another replica is missing.
		return Outlook{Prospect: Down}
	}
	return Outlook{Down, "no replica that may be the primary is known to have every commit"}
}

// failover is the outlook of a database whose primary is among some lost nodes.
func failover(record replication.Record, context replication.Context, lost, running []string) Outlook {
	primary := record.Primary.Node
	for _, node := range lost {
		if node != primary {
			delete(context.Presence, node)
		}
	}
	// Another node than the record's is the primary in the layout of a switchover that has yet to happen.
	if verdict := record.Forecast(primary, context); slices.Contains(lost, primary) && !verdict.Safe() {
		return Outlook{Down, possibleLoss + verdict.String()}
	}
	if !slices.ContainsFunc(running, func(node string) bool { return keepsUp(record, node) }) {
		return Outlook{Down, possibleLoss + "none that is left confirms commits"}
	}
	return Outlook{Prospect: Starting}
}

const possibleLoss = "no replica could be promoted without a possible loss: "

// election is the outlook of a database whose epoch is closed.
func election(record replication.Record, context replication.Context, running []string) Outlook {
	verdict := record.Verdict(context)
	hasYetToAnswer := func(node string) bool {
		_, answered := record.Answers[node]
		return !answered
	}
	keepsEveryCommit := slices.Contains(running, record.Primary.Node) || record.HasSuccessor(context)
	if verdict.Safe() || keepsEveryCommit && slices.ContainsFunc(running, hasYetToAnswer) {
		return Outlook{Prospect: Starting}
	}
	return Outlook{Down, possibleLoss + verdict.String()}
}
