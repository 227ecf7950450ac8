package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"
)

// RefusalKind is why something that was asked for is not done.
type RefusalKind string

const (
	RefusedInvalid  RefusalKind = "invalid"
	RefusedNotFound RefusalKind = "not-found"
	RefusedConflict RefusalKind = "conflict" // something else was changed or begun before it
	RefusedUnsafe   RefusalKind = "unsafe"

	// A command is never rejected for these: it does not get as far.
	RefusedNoLeader RefusalKind = "no-leader"
	RefusedNoQuorum RefusalKind = "no-quorum"
	RefusedTimeout  RefusalKind = "timeout" // the outcome is unknown
)

// Rejection says why a command had no effect.
type Rejection struct {
	Kind RefusalKind
	Text string // what was wrong, and what to do
}

func (r *Rejection) Error() string { return r.Text }

func reject(kind RefusalKind, format string, args ...any) *Rejection {
	return &Rejection{Kind: kind, Text: fmt.Sprintf(format, args...)}
}

// Apply returns the state after entry e, which stands at index in the log, and
// for each of its commands nil or why it had no effect. It is a pure and total
// function: s stays as it is and may be read on, and every node that applies the
// same entries gets the same states. The safety rules that can be seen in the
// State alone are enforced here, whatever a leader proposes.
func (s *State) Apply(index uint64, e *Entry) (*State, []*Rejection) {
	a := newApplier(s, index, e.Time)
	rejections := make([]*Rejection, len(e.Commands))
	failed := -1
	for i := range e.Commands {
		first := a.s.NextEvent
		if rejections[i] = a.command(&e.Commands[i]); rejections[i] != nil && failed < 0 {
			failed = i
		}
		if rejections[i] == nil {
			a.followGates()
			a.dropCandidate(e.Commands[i].History)
			a.followDatabases(&e.Commands[i])
			a.followVolumes()
		}
		a.nameRequester(&e.Commands[i], first)
	}
	if e.Atomic && failed >= 0 {
		a = newApplier(s, index, e.Time)
		for i := range rejections {
			if rejections[i] == nil {
				rejections[i] = reject(rejections[failed].Kind, "%s", rejections[failed].Text)
			}
		}
	}
	a.followDRBDPrimaries(s)
	a.followMaintenance(s)
	a.forgetCrashes(s)
	a.followServices(s, e, rejections)
	a.followRestarts(s, e, rejections)
	a.followRollouts()
	a.followReboot()
	a.extendRebootStep(s)
	return a.s, rejections
}

// applier is the work on one entry. The state that it builds shares everything
// with the one before, except what it has copied.
type applier struct {
	s    *State
	time time.Time

	ownMembers  bool
	ownHistory  map[string]bool // members whose History was copied
	ownGrants   bool
	ownFencings bool
	ownServices bool

	sortedGrants bool // nothing has changed them since the last grant, so an entry with many checks it once
}

func newApplier(s *State, index uint64, now time.Time) *applier {
	next := *s
	next.Index = max(index, s.Index)
	return &applier{s: &next, time: now}
}

// command applies one command.
func (a *applier) command(c *Command) *Rejection {
	kind, members := kindOf(c)
	if members != 1 {
		return reject(RefusedInvalid, "a command has %d kinds, must have one", members)
	}
	if a.s.Lineage.ID == "" && c.Init == nil {
		return reject(RefusedInvalid, "the cluster does not exist yet: its first command must be init")
	}
	if r := kind.needs(c).check(a.s); r != nil {
		return r
	}
	return kind.apply(a, c)
}

// member returns the member called name for changing, or nil.
func (a *applier) member(name string) *Member {
	i := a.s.memberIndex(name)
	if i < 0 {
		return nil
	}
	if !a.ownMembers {
		a.s.Members = slices.Clone(a.s.Members)
		a.ownMembers = true
	}
	return &a.s.Members[i]
}

// memberAt is Member with a hint of the likely index.
func (s *State) memberAt(i int, name string) *Member {
	if i < len(s.Members) && s.Members[i].Name == name {
		return &s.Members[i]
	}
	return s.Member(name)
}

// memberIndex returns where the member called name stands, or -1.
func (s *State) memberIndex(name string) int {
	i, found := sort.Find(len(s.Members), func(i int) int { return strings.Compare(name, s.Members[i].Name) })
	if !found {
		return -1
	}
	return i
}

func compareText(a, b string) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// grants returns the grants for changing.
func (a *applier) grants() []Grant {
	a.sortedGrants = false
	if !a.ownGrants {
		a.s.Grants = slices.Clone(a.s.Grants)
		a.ownGrants = true
	}
	return a.s.Grants
}

// fencings returns the fencings for changing.
func (a *applier) fencings() []Fencing {
	if !a.ownFencings {
		a.s.Fencings = slices.Clone(a.s.Fencings)
		a.ownFencings = true
	}
	return a.s.Fencings
}

func (a *applier) config(c *ConfigChange) *Rejection {
	if c.Base != 0 && c.Base != a.s.Revision {
		return reject(RefusedConflict, "the configuration was changed meanwhile (revision %d, yours was made from %d): review it and try again", a.s.Revision, c.Base)
	}
	if r := a.s.CheckDeadlines(c); r != nil {
		return r
	}
	if r := a.s.removesMigrating(&c.Config); r != nil {
		return r
	}
	old, agreed := a.s.Config, a.s.Agreed()
	a.s.Parked = a.s.Parked || c.Park
	a.s.setConfig(c.Config)
	a.s.Revision = a.s.Index
	a.reclassify(&old, agreed)
	a.redefined(&old)
	a.forgetFormerStarts(&old)
	a.removed(&old)
	a.keepDRBDFences(&old)
	a.dropStorageOfRemoved()
	a.dropProjectsOfRemoved()
	a.noteSuccessions(&old)
	a.noteRemovals(&old)
	a.devicesChanged(&old)
	a.beginRollouts(&old, agreed)
	a.trimOutbox()
	text := configChanged
	if c.By != "" {
		text += " by " + c.By
	}
	if c.Note != "" {
		text += ": " + c.Note
	}
	text += a.deadlines(c, &old)
	a.event(Event{Kind: "config", Text: text})
	return nil
}

func (a *applier) ticket(t *Ticket) *Rejection {
	if t.ID == "" {
		return reject(RefusedInvalid, "a ticket needs a name")
	}
	tickets, ticket := a.s.ticketsWith(t.ID)
	if t.Granted && !ticket.Granted {
		ticket.LastGranted = a.time
	} else if !t.LastGranted.IsZero() {
		ticket.LastGranted = t.LastGranted
	}
	ticket.Granted, ticket.Standby = t.Granted, t.Standby
	a.s.Tickets = tickets
	a.event(Event{Kind: "config", Text: fmt.Sprintf("ticket %s: granted %t, standby %t", t.ID, t.Granted, t.Standby)})
	return nil
}

// token keeps a join token; those that have run out go.
func (a *applier) token(t *Token) *Rejection {
	if t.Hash == "" {
		return reject(RefusedInvalid, "a join token needs a hash")
	}
	tokens := slices.DeleteFunc(slices.Clone(a.s.Tokens), func(old Token) bool {
		return old.Hash == t.Hash || !old.Expires.After(a.time)
	})
	a.s.Tokens = append(tokens, *t)
	return nil
}

func (a *applier) recordEvent(e *Event) *Rejection {
	a.event(*e)
	a.markSurvived(e)
	a.s.Facts.learn(e, cmp.Or(e.Time, a.time))
	return nil
}

func (a *applier) transition(t *TransitionChange) *Rejection {
	if !t.Ended {
		if t.Number <= a.s.Transition {
			return reject(RefusedConflict, "transition %d has begun already, the newest is %d", t.Number, a.s.Transition)
		}
		a.s.Transition = t.Number
		return nil
	}
	if t.Outcome != "complete" {
		a.event(Event{Kind: "transition", Text: fmt.Sprintf("transition %d: %s", t.Number, t.Outcome)})
	}
	return nil
}
