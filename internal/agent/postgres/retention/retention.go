// Package retention decides which WAL a copy gives up before its disk fills. It does no I/O.
//
// WAL can only be removed from its old end, so a slot is worth giving up only if it is the oldest.
package retention

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Slot is a replication slot that keeps WAL.
type Slot struct {
	Name    string
	Node    string // for which the cluster keeps it, if any
	From    uint64 // the oldest WAL that its consumer needs
	Active  bool
	Vital   bool // it is never given up
	Foreign bool // it is another program's, so the cluster cannot repair its loss
}

// How long the loss of another program's slot is announced. The shortage may pass meanwhile, as when a
// query releases its temporary files.
const (
	usualNotice  = 30 * time.Second
	urgentNotice = 2 * time.Second // once half of the reserve is used; the status needs that long
)

// Due reports whether a slot whose loss has been announced for some time has to go now.
func (s Slot) Due(d Disk, announced time.Duration) bool {
	switch {
	case !d.Short():
		return false
	case !s.Foreign:
		return announced >= 0
	case d.Room < d.Reserve()/2:
		return announced >= urgentNotice
	}
	return announced >= usualNotice
}

// Disk is the file system of the WAL, in bytes.
type Disk struct{ Size, Room uint64 }

// Reserve is the room that retained WAL has to leave.
func (d Disk) Reserve() uint64 { return min(max(d.Size/10, 128<<20), 1<<30) }

// Short reports whether WAL has to be given up, and Tight whether that should be announced.
func (d Disk) Short() bool { return d.Size > 0 && d.Room < d.Reserve() }
func (d Disk) Tight() bool { return d.Size > 0 && d.Room < 3*d.Reserve() }

// useful is the least room for which a slot or a session is given up.
func (d Disk) useful() uint64 { return d.Reserve() / 2 }

// Holders returns the processes to end before any slot is given up, given the size of each one's
// temporary files. They are the fewest that free a useful amount, or nil if even all would free little.
// It is also nil if the disk would be short without any of those files. Otherwise a client that repeats
// its query could keep a slot until the WAL has filled the disk.
func Holders(temporary map[int]uint64, d Disk) []int {
	relieved := d
	for _, size := range temporary {
		relieved.Room += size
	}
	if relieved.Short() {
		return nil
	}
	largestFirst := func(a, b int) int { return cmp.Or(cmp.Compare(temporary[b], temporary[a]), cmp.Compare(a, b)) }
	pids := slices.SortedFunc(maps.Keys(temporary), largestFirst)
	var freed uint64
	for i, pid := range pids {
		freed += temporary[pid]
		if freed >= d.useful() {
			return pids[:i+1]
		}
	}
	return nil
}

// Claims is all that keeps a copy's WAL.
type Claims struct {
	// Floor is the oldest WAL that must stay, whatever happens to the slots.
	Floor uint64
	Slots []Slot
}

// Needed returns the offset before which no WAL is needed.
func (c Claims) Needed() uint64 { return c.neededWithout(func(Slot) bool { return false }) }

func (c Claims) neededWithout(givenUp func(Slot) bool) uint64 {
	needed := c.Floor
	for _, s := range c.Slots {
		if !givenUp(s) {
			needed = min(needed, s.From)
		}
	}
	return needed
}

// Victims returns the slots to give up next, in order, or nil if even all that may go would free little.
func (c Claims) Victims(d Disk) []Slot {
	limit := c.neededWithout(func(s Slot) bool { return !s.Vital })
	// The slots before this offset all have to go to free that much.
	goal := c.Needed() + d.useful()
	if goal > limit {
		return nil
	}
	victims := slices.DeleteFunc(slices.Clone(c.Slots), func(s Slot) bool { return s.From >= goal })
	slices.SortStableFunc(victims, inactiveThenOldest)
	return victims
}

func inactiveThenOldest(a, b Slot) int {
	switch {
	case a.Active == b.Active:
		return cmp.Compare(a.From, b.From)
	case b.Active:
		return -1
	}
	return 1
}
