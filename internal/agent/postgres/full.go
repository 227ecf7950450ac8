package postgres

import (
	"context"
	"fmt"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
)

// A primary whose disk is full yields to a member of its set that has room. A replica shows its primary
// that it has none by its name in upper case, which synchronous_standby_names matches just the same.

// streamIsFull is an expression on pg_stat_replication.
const streamIsFull = "application_name <> lower(application_name)"

const (
	// A disk counts as full from when it has room for less than two WAL segments until it has twice that.
	leastRoom = 32 << 20
	// yieldAfter lets a query release its temporary files, and replicas that fill up too say so.
	yieldAfter = 5 * time.Second
	// yieldPause bounds the restarts of a primary that is promoted again, for example by a constraint.
	yieldPause = 10 * time.Minute
)

// disk is what an instance remembers of its file systems.
type disk struct {
	full    bool
	set     uint64    // the serial of the set to which the primary could yield,
	since   time.Time // and since when
	yielded time.Time
}

func (in *instance) full() bool {
	room := in.state().Dir.Room()
	in.mu.Lock()
	defer in.mu.Unlock()
	in.disk.full = room < leastRoom || in.disk.full && room < 2*leastRoom
	return in.disk.full
}

// measureDisks is the chore that warns of a disk long before it is full.
func (db database) measureDisks() {
	const filling, relieved = 90, 88 // percent
	path, used := db.Dir.Fullest()
	if db.chores.diskUsed.Store(int32(used)); used >= filling {
		db.findings.set("space", replication.Finding{Kind: replication.DiskFills, Text: "the disk of " + path + " is nearly full",
			Hint: "free some space; a failing archive, an unused slot or an absent replica keeps WAL"})
	} else if used < relieved {
		db.findings.set("space")
	}
}

func fullDisk(data string) string { return "a disk of " + data + " is full or nearly so" }

// streamName returns the name under which the replica connects to its source.
func (in *instance) streamName(ordered string) string {
	if in.full() {
		return strings.ToUpper(ordered)
	}
	return ordered
}

// yields reports whether the primary should fail, so that a replica with room is promoted.
func (in *instance) yields(ctx context.Context, s *session.Session) bool {
	st, relieved := in.state(), false
	if in.full() && st.Enforced != 0 && st.K > 0 {
		relieved, _ = s.Holds(ctx, fmt.Sprintf(`select count(*) >= %d and coalesce(bool_or(not %s), false) from pg_stat_replication
			where sync_priority > 0 and state = 'streaming' and flush_lsn - '0/0' >= %d`, st.K, streamIsFull, st.EnforcedAt))
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	d := &in.disk
	switch {
	case !relieved:
		d.set = 0
	case d.set != st.Enforced:
		d.set, d.since = st.Enforced, time.Now()
	case time.Since(d.since) > yieldAfter && time.Since(d.yielded) > yieldPause:
		d.yielded = time.Now()
		return true
	}
	return false
}
