package slots

import (
	"maps"
	"slices"
)

// Action is what a Step does to a slot.
type Action string

const (
	Create  Action = "create"  // a physical slot without a position
	Reserve Action = "reserve" // create one at the last checkpoint
	Advance Action = "advance"
	Drop    Action = "drop"
)

// Step is a change to one slot.
type Step struct {
	Action Action
	Slot   string
	To     uint64
}

// Steps returns the changes that the server's slots need, in order. None touches a slot that is in use.
func (s Server) Steps() (steps []Step) {
	var streams []string
	if s.Primary && s.Synchronises() {
		streams = slices.AppendSeq(slices.Clone(s.Awaited), maps.Keys(s.Streams))
		streams = slices.DeleteFunc(streams, func(name string) bool { return !streamName.MatchString(name) })
		slices.Sort(streams)
		streams = slices.Compact(streams)
	}
	for _, x := range s.Slots {
		if !x.Active && (streamName.MatchString(x.Name) && !slices.Contains(streams, x.Name) || s.superseded(x)) {
			steps = append(steps, Step{Action: Drop, Slot: x.Name})
		}
	}
	for _, name := range streams {
		steps = append(steps, s.streamSteps(name)...)
	}
	for _, name := range s.Kept {
		steps = append(steps, s.keptSteps(name)...)
	}
	return steps
}

// superseded reports whether a replica's slot is the copy of one that is no longer kept, or a former
// primary's failover slot that has arrived on the new one.
func (s Server) superseded(x Slot) bool {
	original, _ := s.atSource(x.Name)
	return !s.Primary && (!x.Logical && slices.Contains(s.Released, x.Name) || x.Failover && !x.Synced && isFailover(original) && original.Usable)
}

// streamSteps keeps an unused stream slot at what its replica has flushed, so that consumers do not wait
// for one that streams without it.
func (s Server) streamSteps(name string) (steps []Step) {
	x, exists := Find(s.Slots, name)
	flushed := s.Streams[name]
	reached := flushed != 0 && flushed >= s.Redo
	if x.Active {
		return nil
	}
	if exists && (x.Invalid || x.HasXmin || x.Restart == 0 && reached) { // only dropping a slot releases its xmin
		steps, exists = []Step{{Action: Drop, Slot: name}}, false
	}
	switch {
	case !exists && reached:
		return append(steps, Step{Action: Reserve, Slot: name}, Step{Advance, name, flushed})
	case !exists:
		return append(steps, Step{Action: Create, Slot: name})
	case x.Restart != 0 && flushed > x.Restart:
		return []Step{{Advance, name, flushed}}
	}
	return nil
}

// keptSteps creates a kept slot, and copies the primary's position. It has none before its first use.
func (s Server) keptSteps(name string) []Step {
	x, exists := Find(s.Slots, name)
	original, _ := s.atSource(name)
	create := Step{Action: Reserve, Slot: name}
	if original.Offset == 0 {
		create.Action = Create
	}
	switch {
	case !exists:
		return []Step{create}
	case s.Primary || x.Active || x.Logical || !original.Usable:
		return nil
	case x.Invalid || (x.Restart == 0) != (original.Offset == 0) || x.HasXmin: // a former primary would keep reporting its consumer's last xmin
		return []Step{{Action: Drop, Slot: name}, create}
	case original.Offset > x.Restart:
		return []Step{{Advance, name, original.Offset}}
	}
	return nil
}
