package replication

import (
	"fmt"
	"slices"
	"time"
)

// Writes is what happens to the commits of a primary. Every output that says whether a database
// serves derives that from here. No safety rule reads it.
type Writes int

const (
	// WritesWork means that nothing is known to hold them up.
	WritesWork Writes = iota
	// WritesPause means that they wait until the primary has dropped a lost replica from the set,
	// or a replica has connected. If that takes seconds, the value becomes WritesWait.
	WritesPause
	// WritesSlow means that the primary or one of its disks is late to respond. Some may still succeed.
	WritesSlow
	// WritesWait means that they wait until a server or a replica is back.
	WritesWait
	// WritesFail means that the primary refuses them.
	WritesFail
	// WritesLackRoom means that the primary's disk is full or nearly so. Small commits may still succeed.
	WritesLackRoom
)

// Fails reports whether commits end with an error instead of waiting.
func (w Writes) Fails() bool { return w >= WritesFail }

// Lasts reports whether commits are held up for more than a moment.
func (w Writes) Lasts() bool { return w > WritesPause }

// Halts reports whether a load balancer should avoid the primary. A pause or slowness is no reason: no
// other node could serve, and the balancer would close the waiting sessions.
func (w Writes) Halts() bool { return w >= WritesWait }

// Writes returns what happens to a commit in an open epoch, and why it is held up. The report is
// the primary's, and may be empty. alive is false for a node that is known to be gone, which the
// primary notices late.
func (r Record) Writes(p Policy, rep Report, alive func(node string) bool) (Writes, string) {
	refuses := rep.Role == Starting && rep.Found(RefusesAgent) != nil
	uninspected := rep.Role == Starting && rep.Data == "" && !refuses // the agent itself waits for a disk
	if refuses || uninspected {
		rep.Role, rep.Stalled = "", false // it may serve, but its streams are unknown, also to Starved
	}
	writes, why := r.inspectedWrites(p, rep, alive)
	switch {
	case writes.Halts():
	case writes == WritesPause && refuses: // no order can drop the lost replica
		return WritesWait, why
	case rep.Found(DiskHangs) != nil:
		return WritesSlow, "a disk of the primary on " + r.Primary.Node + " is slow or fails"
	case rep.Unresponsive || uninspected:
		return WritesSlow, "the server on " + r.Primary.Node + " does not respond"
	}
	return writes, why
}

// ReportedWrites is Writes by the primary's report alone, whatever else is known of the replicas' nodes.
func ReportedWrites(r Record, p Policy, rep Report) (Writes, string) {
	return r.Writes(p, rep, func(string) bool { return true })
}

func (r Record) inspectedWrites(p Policy, rep Report, alive func(node string) bool) (Writes, string) {
	switch {
	case rep.DiskDown:
		return WritesWait, "a disk of the primary on " + r.Primary.Node + " completes no writes"
	case rep.Role == Starting:
		return WritesWait, "the server on " + r.Primary.Node + " does not respond"
	case rep.Role == Primary && rep.Full:
		return WritesLackRoom, "the primary's disk on " + r.Primary.Node + " is full or nearly so"
	case rep.NoWrites != "":
		return WritesFail, "the primary on " + r.Primary.Node + " refuses writes: " + rep.NoWrites
	case rep.Stalled:
		return WritesWait, "commits have been waiting for a replica's confirmation for several seconds"
	}
	sets := r.Sets // during a change, any of them may be in force
	if i := slices.IndexFunc(sets, func(s Set) bool { return s.Serial == rep.Enforced }); i >= 0 {
		sets = sets[i:][:1]
	}
	for _, set := range sets {
		connected := slices.DeleteFunc(slices.Clone(set.Members), func(m Member) bool {
			return !alive(m.Node) || rep.Role != "" && !slices.ContainsFunc(rep.Streams, func(s Stream) bool { return s.Name == m.Name(r.Epoch) })
		})
		if len(connected) >= set.K {
			continue
		}
		why := fmt.Sprintf("each commit needs the confirmation of %d of the replicas, and %d can give it", set.K, len(connected))
		if len(connected) < p.SynchronousMin {
			return WritesWait, why
		}
		return WritesPause, why
	}
	return WritesWork, ""
}

// Starved reports whether too few members have confirmed anything lately, and none may be dropped.
// The agent misses that if clients cancel their commits before those have waited long.
func (d *Driver) Starved(r Record, p Policy, now time.Duration) bool {
	confirming := slices.DeleteFunc(slices.Clone(r.Set().Members), func(m Member) bool {
		seen, known := d.replicas.seen[m]
		return known && now-seen.advanced >= patience
	})
	return len(confirming) < min(p.SynchronousMin, len(r.Set().Members))
}

// Needs reports whether commits would wait without a node's copy. If that is the primary's, its
// successor is missing as a replica.
func (r Record) Needs(node string, p Policy) bool {
	if !r.IsOpen() || p.SynchronousMin <= 0 {
		return false
	}
	takesPart := node == r.Primary.Node || r.Confirms(node)
	return takesPart && len(r.Set().Members) == p.SynchronousMin
}
