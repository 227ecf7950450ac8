package slots

import (
	"slices"
	"time"

	"linuxha/internal/cluster/replication"
)

// Pending returns the primary's slots that should be usable on this replica, and are not.
func (s Server) Pending() (names []string) {
	if s.Source == nil || !s.Promotable {
		return nil
	}
	for _, original := range s.Source.Slots {
		if x, exists := Find(s.Slots, original.Name); original.Follows && original.Usable && (!exists || !s.usable(x)) {
			names = append(names, original.Name)
		}
	}
	return names
}

// Outdated returns a replica's synchronised copies of slots that the primary has advanced or dropped.
func (s Server) Outdated() (copies []Slot) {
	if s.Source == nil {
		return nil
	}
	for _, x := range s.Slots {
		original, listed := s.atSource(x.Name)
		dropped := !isFailover(original) && (listed || len(s.Source.Slots) < mostReported)
		if x.Synced && (dropped || original.Usable && !x.Temporary && x.Restart < original.Offset) {
			copies = append(copies, x)
		}
	}
	return copies
}

// stuckAfter allows for two restarts of the process that synchronises, which are 10 s apart.
const stuckAfter = 25 * time.Second

// Watch finds the copies that are no longer synchronised. The server shows these like any other.
type Watch struct{ since map[standing]time.Time }

type standing struct {
	name               string
	restart, confirmed uint64
}

// Stuck returns the outdated copies that have not moved for some time.
func (w *Watch) Stuck(s Server, now time.Time) (names []string) {
	before := w.since
	w.since = map[standing]time.Time{}
	for _, x := range s.Outdated() {
		at := standing{x.Name, x.Restart, x.Confirmed}
		since, seen := before[at]
		if !seen {
			since = now
		}
		if w.since[at] = since; now.Sub(since) > stuckAfter {
			names = append(names, x.Name)
		}
	}
	return names
}

// Unready returns why consumers would fare better if another replica were promoted.
func (s Server) Unready(stuck []string) (found []replication.Finding) {
	add := func(name, text, hint string) {
		found = append(found, replication.Finding{Kind: replication.SlotUnready, Text: "slot " + name + " " + text, Hint: hint})
	}
	for _, name := range stuck {
		add(name, "is no longer synchronised on this replica, where it holds back WAL and vacuum", "see that node's server log for the cause")
	}
	for _, name := range s.Pending() {
		if !slices.Contains(stuck, name) {
			add(name, "is not usable on this replica yet, so its consumer could not continue after a failover",
				"keep the consumer running: a copy becomes usable when the slot advances on the primary")
		}
	}
	return found
}
