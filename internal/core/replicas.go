package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/core/replica"
)

// This file connects the replicated resources to the core.

func (c *Core) keepReplicas() {
	admitted := c.online() || c.isRecordedAs(cluster.NodeLeaving)
	c.replicas.Tick(c.now.Mono, replica.View{State: c.state, Member: admitted && c.quorate(), AtRest: c.executor.AtRest})
	c.takeReplicas()
}

func (c *Core) takeReplicas() {
	out := c.replicas.Take()
	c.out.Operations = append(c.out.Operations, out.Operations...)
	c.out.Replicas = append(c.out.Replicas, out.Calls...)
	c.out.Cancels = append(c.out.Cancels, out.Cancels...)
	c.out.Trace = append(c.out.Trace, out.Trace...)
	for _, result := range out.Refused {
		c.executor.Done(c.now, result)
	}
	for _, command := range out.Proposals {
		c.requested(event.Requested{Request: event.Request{Commands: []cluster.Command{command}}})
	}
}

// promptBulletin is how often leases, and with them the reports, are exchanged while commits are held up.
// At the usual interval, other nodes would show a database as down long after its recovery.
const promptBulletin = 500 * time.Millisecond

// awaitsCommits reports whether this node knows a primary's report by which commits are held up.
func (c *Core) awaitsCommits() bool {
	holdsUp := func(r event.Replica) bool {
		record := c.state.Replicated(cluster.ConfiguredID(r.Resource))
		if !record.IsOpen() || record.Primary.Node != r.Node {
			return false
		}
		writes, _ := replication.ReportedWrites(record, replication.Policy{}, r.Report)
		return writes != replication.WritesWork
	}
	return slices.ContainsFunc(c.board.Current().Replicas, holdsUp) || slices.ContainsFunc(c.replicas.Reports(), holdsUp)
}

// doubts returns the commands which say that the records may be out of date for a cause.
func (c *Core) doubts(cause string) (commands []cluster.Command) {
	for _, id := range c.state.Agreed().Replicated() {
		if c.state.Database(id).DoubtCause != cause {
			commands = append(commands, cluster.Command{Replication: &cluster.ReplicationChange{Resource: id, Doubt: cause}})
		}
	}
	return commands
}

// reviewDoubts keeps a node that leads only because its peer has no power from promoting a copy
// by its own log: the peer may have served since (SAFETY.md#boot).
func (c *Core) reviewDoubts() {
	if c.identity.Unheard == "" {
		return
	}
	if commands := c.doubts(c.self.Boot); commands != nil {
		c.want("doubt", commands...)
	}
}
