// Package retention decides which WAL a copy gives up before its disk fills. It does no I/O.
//
// WAL can only be removed from its old end, so a slot is worth giving up only if it is the oldest.
package retention

// Slot is a replication slot that keeps WAL.
type Slot struct {
	Name   string
	Node   string // for which the cluster keeps it, if any
	From   uint64 // the oldest WAL that its consumer needs
	Active bool
	Vital  bool // it is never given up
}

// Disk is the file system of the WAL, in bytes.
type Disk struct{ Size, Room uint64 }

// Reserve is the room that retained WAL has to leave.
func (d Disk) Reserve() uint64 { return min(max(d.Size/10, 128<<20), 1<<30) }

// Short reports whether WAL has to be given up, and Tight whether that should be announced.
func (d Disk) Short() bool { return d.Size > 0 && d.Room < d.Reserve() }
func (d Disk) Tight() bool { return d.Size > 0 && d.Room < 3*d.Reserve() }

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

// Victim returns the slot to give up next, or nil if even all that may go would free little.
func (c Claims) Victim(d Disk) *Slot {
	useful := d.Reserve() / 2
	limit := c.neededWithout(func(s Slot) bool { return !s.Vital })
	// The slots before this offset all have to go to free that much.
	goal := c.Needed() + useful
	if goal > limit {
		return nil
	}
	var victim *Slot
	for _, s := range c.Slots {
		if s.From < goal && (victim == nil || s.precedes(*victim)) {
			victim = &s
		}
	}
	return victim
}

func (s Slot) precedes(other Slot) bool {
	if s.Active != other.Active {
		return other.Active
	}
	return s.From < other.From
}
