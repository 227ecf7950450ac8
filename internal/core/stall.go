package core

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/heartbeat"
)

// A slow or stalled state disk delays decisions and costs the lead. Heartbeats and leases go on,
// since they write nothing (SAFETY.md#stalled-disks).

const (
	diskStall = event.DiskStall
	// diskLimit is after how long a stalled disk counts as down.
	diskLimit = 20 * time.Second
	// diskProbe is how often an idle disk is written to, so that a stall shows before a failover needs it.
	diskProbe = 10 * time.Second
	// diskRetry is after how long a daemon whose disk has failed restarts to try it again.
	diskRetry = 10 * time.Second

	cannotWrite = "it cannot write its state to disk"
)

// diskOf returns how the state disk of a node does, by its heartbeats if it is another one.
func (c *Core) diskOf(name string) event.Disk {
	if d := &c.disk; name == c.self.Node {
		if !d.out {
			return event.Disk{}
		}
		return event.Disk{Writing: c.now.Mono - d.since, Failed: d.failed != nil}
	}
	v, _ := c.detector.Peer(c.now.Mono, name)
	if v.Heard {
		return event.Disk{Writing: v.Packet.SyncAge, Failed: v.Packet.DiskFailed}
	}
	// A daemon cannot start on a failed disk, so silence is no sign of a repair.
	return event.Disk{Failed: v.Packet.DiskFailed}
}

// diskIsDown tells whether a disk has failed, or has stalled for too long. Time in which this
// node's own disk stalled as well does not count: both may be on the same storage.
func (c *Core) diskIsDown(d event.Disk) bool {
	if d.Failed {
		return true
	}
	limit := max(diskLimit, c.detector.Times().Stall)
	return d.Writing > limit && c.now.Mono-c.disk.recovered > limit
}

// disksWork tells whether a majority of the voters could write an entry now.
func (c *Core) disksWork() bool {
	return c.majorityWrites(func(d event.Disk) bool { return !d.Stalled() })
}

// disksBlockCommits tells whether the reachable voters are a majority, but too many cannot write.
func (c *Core) disksBlockCommits() bool {
	return !c.majorityWrites(func(d event.Disk) bool { return !d.Failed }) && c.hearsMajority()
}

// majorityWrites reports whether the reachable voters whose disks pass a test are a majority.
func (c *Core) majorityWrites(canWrite func(event.Disk) bool) bool {
	return c.raft.HasQuorum(func(id uint64) bool {
		name := c.nodeOf(id)
		return c.reaches(name) && canWrite(c.diskOf(name))
	})
}

// reaches reports whether a node is this one, or is reachable.
func (c *Core) reaches(name string) bool { return name == c.self.Node || c.peer(name).Reachable }

// lostToItsDisk tells whether the other one of two voters counts as lost although it is heard.
// Nothing can be committed without its disk, so its services cannot be moved gracefully.
func (c *Core) lostToItsDisk(name string, d event.Disk) bool {
	if !c.diskIsDown(d) || c.diskOf(c.self.Node).Stalled() {
		return false
	}
	if d.Failed && c.isWithin(diskLimit, c.disk.wasFull) {
		return false // This node could not continue alone either, or space is being freed on both.
	}
	m := c.other()
	return m != nil && m.Name == name && fencing.TakesOverFromStalled(c.state, c.self.Node, name)
}

// writesLast tells whether this leader's disk stalls while the others have committed without it.
// It cannot apply those entries, so another voter has to lead.
func (c *Core) writesLast() bool {
	return c.diskOf(c.self.Node).Stalled() && c.raft.Commit() > c.raft.Applied()
}

// fallsBehind tells whether this node's disk stalls while another node has committed more.
func (c *Core) fallsBehind() bool {
	return c.diskOf(c.self.Node).Stalled() && c.hearsOfNewerCommits()
}

// hearsOfNewerCommits reports whether a peer's heartbeat names a commit that this node has not applied.
func (c *Core) hearsOfNewerCommits() bool {
	ahead := func(v heartbeat.View) bool {
		return v.Heard && v.Packet.Lineage == c.identity.Lineage.ID && v.Packet.Commit > c.state.Index
	}
	return slices.ContainsFunc(c.detector.Peers(c.now.Mono), ahead)
}

// diskFailed takes a write error. The batch stays unanswered, as if the disk had stalled, so that
// the others can move the services away. A node that no other one could relieve ends at once,
// unless the driver retries.
func (c *Core) diskFailed(err error, retries bool) {
	isBeyondHelp := c.soleVoter() && !retries
	if c.disk.first() || c.disk.forced != nil || isBeyondHelp {
		c.exit(diskExit(err))
		return
	}
	c.disk.failed, c.disk.failedAt, c.disk.retries = err, c.now.Mono, retries
	c.trace("ALARM: the disk failed: %v", err)
}

// retryDisk ends a daemon whose disk has failed, once no service is being moved: only a new
// daemon can open the state again. While the driver retries, a restart would only interrupt VRRP.
func (c *Core) retryDisk() {
	d := &c.disk
	if d.failed == nil || c.over || c.now.Mono-d.failedAt < diskRetry {
		return
	}
	if d.retries && !c.leave.asked {
		return
	}
	if slices.ContainsFunc(c.executor.Active(), func(r cluster.Running) bool { return r.InFlight != "" }) {
		return
	}
	for _, name := range c.appendPeers(nil) {
		c.send(name, event.Message{Leave: &event.Leave{Restart: true}})
	}
	c.exit(diskExit(d.failed))
}

func diskExit(err error) event.Exit {
	return event.Exit{Code: 1, DiskFailed: true, Reason: fmt.Sprintf("the disk failed: %v", err)}
}
