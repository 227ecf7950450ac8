package cluster

import (
	"cmp"
	"time"
)

// Suppose returns the state as it would be after commands that an administrator asks for. Unlike Apply,
// it may be called on a published state while the log advances, because it shares no room for events.
func (s *State) Suppose(now time.Time, asked ...Command) (*State, *Rejection) {
	entry := &Entry{Time: now, Atomic: true}
	for _, c := range asked {
		if c.Forget == nil {
			entry.Commands = append(entry.Commands, c)
		} else {
			entry.Commands = append(entry.Commands, c.Forget.OfParts(s.Config.FindResource(c.Forget.Resource))...)
		}
	}
	own := *s
	own.eventTail = nil
	next, rejections := own.Apply(s.Index+1, entry)
	return next, cmp.Or(rejections...)
}

// OfParts returns the commands that erase the history of a resource, which may be nil. Groups and
// clones have no history of their own, so the commands name their members.
func (f HistoryForget) OfParts(r *Resource) (commands []Command) {
	if r == nil || len(r.Children) == 0 {
		return []Command{{Forget: &f}}
	}
	for i := range r.Children {
		f.Resource = r.Children[i].ID
		commands = append(commands, f.OfParts(&r.Children[i])...)
	}
	return commands
}
