// Package replication decides which copy of a replicated database may become the primary, and what
// every other copy does, so that no acknowledged commit is lost. It is pure: it has no clock and no
// I/O. Its rules are those of PostgreSQL: they assume WAL positions and timelines.
//
// The cluster's log holds one [Record] for each database, with this invariant:
//
//	Each acknowledged commit lies at or below the floor, or is flushed on K members of a recorded set.
//
// An epoch is the term of one primary. A failover closes the epoch; every copy is sealed and answers
// with its position; copies that are behind fetch from the furthest one; and the entry that grants
// the promoted role opens the next epoch. A cold start and a switchover are failovers too.
//
// No leader drives this. Each node inspects its own copy and passes the [Report] to its [Driver],
// which returns an [Order] for the agent, a [Change] to propose, or both. The caller must:
//
//   - call the driver only while the node's own incarnation is admitted and the instance is started
//     and managed, so that the records it sees never go back in time;
//   - carry out one order at a time, the promotion included, and inspect again after each;
//   - take the promotion from the newest record when it begins ([Record.Promotion]);
//   - call [Record.Open] in the entry that grants the promoted role, and refuse the grant on error;
//   - call [Record.Close] once the primary is demoted, has failed, or is being fenced;
//   - call [Record.Observe] whenever a node's presence or the policy may have changed;
//   - call [Record.Doubt] when the log may have lost entries.
//
// Comments cite the parts of docs/internals/SAFETY.md#databases as R1 to R12.
package replication
