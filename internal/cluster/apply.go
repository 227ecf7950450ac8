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
	a.followMaintenance(s)
	a.forgetCrashes(s)
	a.followServices(s, e, rejections)
	a.followRestarts(s, e, rejections)
	a.followRollouts()
	a.followReboot()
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
	if n := c.members(); n != 1 {
		return reject(RefusedInvalid, "a command has %d kinds, must have one", n)
	}
	if a.s.Lineage.ID == "" && c.Init == nil {
		return reject(RefusedInvalid, "the cluster does not exist yet: its first command must be init")
	}
	if r := a.s.TooNew(c); r != nil {
		return r
	}
	switch {
	case c.Init != nil:
		return a.init(c.Init)
	case c.Fork != nil:
		return a.fork(c.Fork)
	case c.Admit != nil:
		return a.admit(c.Admit)
	case c.Remove != nil:
		return a.remove(c.Remove)
	case c.Node != nil:
		return a.node(c.Node)
	case c.Report != nil:
		return a.report(c.Report)
	case c.Voters != nil:
		return a.voters(c.Voters)
	case c.Config != nil:
		return a.config(c.Config)
	case c.Grant != nil:
		return a.grant(c.Grant)
	case c.Release != nil:
		return a.release(c.Release)
	case c.History != nil:
		return a.history(c.History)
	case c.Forget != nil:
		return a.forget(c.Forget)
	case c.Attribute != nil:
		return a.attribute(c.Attribute)
	case c.Fence != nil:
		return a.fenceBegin(c.Fence)
	case c.FenceDone != nil:
		return a.fenceEnd(c.FenceDone)
	case c.TicketAttribute != nil:
		return a.ticketAttribute(c.TicketAttribute)
	case c.Ticket != nil:
		return a.ticket(c.Ticket)
	case c.Token != nil:
		return a.token(c.Token)
	case c.Access != nil:
		return a.access(c.Access)
	case c.Keys != nil:
		return a.keys(c.Keys)
	case c.Move != nil:
		return a.move(c.Move)
	case c.MoveDone != nil:
		return a.moveDone(c.MoveDone)
	case c.Transition != nil:
		return a.transition(c.Transition)
	case c.Outbox != nil:
		return a.outbox(c.Outbox)
	case c.Device != nil:
		return a.device(c.Device)
	case c.Block != nil:
		return a.block(c.Block)
	case c.Format != nil:
		return a.format(c.Format)
	case c.Stop != nil:
		return a.stop(c.Stop)
	case c.Drill != nil:
		return a.drill(c.Drill)
	case c.Restart != nil:
		return a.restart(c.Restart)
	case c.Guard != nil:
		return a.guard(c.Guard)
	case c.Turn != nil:
		return a.turn(c.Turn)
	case c.Rollout != nil:
		return a.rolloutStep(c.Rollout)
	case c.Reboot != nil:
		return a.reboot(c.Reboot)
	case c.Applied != nil:
		return a.appliedByAll(c.Applied)
	case c.Replication != nil:
		return a.replicationChange(c.Replication)
	case c.Gate != nil:
		return a.gate(c.Gate)
	case c.Tiebreaker != nil:
		return a.tiebreaker(c.Tiebreaker)
	case c.GuestDisks != nil:
		return a.guestDisks(c.GuestDisks)
	case c.Storage != nil:
		return a.recordStorage(c.Storage)
	case c.RuledMaintenance != nil:
		return a.ruledMaintenance(c.RuledMaintenance)
	case c.Called != nil:
		return a.called(*c.Called)
	case c.Event != nil:
		a.event(*c.Event)
		a.markSurvived(c.Event)
		a.s.Facts.learn(c.Event, cmp.Or(c.Event.Time, a.time))
		return nil
	}
	return reject(RefusedInvalid, noApplier)
}

const noApplier = "this kind of command is not implemented"

// members counts the members of c that are set.
func (c *Command) members() int {
	n := 0
	for _, set := range []bool{
		c.Init != nil, c.Fork != nil, c.Admit != nil, c.Remove != nil, c.Node != nil, c.Report != nil, c.Voters != nil, c.Gate != nil,
		c.Access != nil, c.Keys != nil, c.Outbox != nil, c.Drill != nil, c.Called != nil, c.Restart != nil, c.Reboot != nil, c.Applied != nil,
		c.Config != nil, c.Grant != nil, c.Release != nil, c.History != nil, c.Forget != nil, c.Attribute != nil,
		c.Fence != nil, c.FenceDone != nil, c.Ticket != nil, c.TicketAttribute != nil, c.Token != nil, c.Move != nil, c.MoveDone != nil,
		c.Transition != nil, c.Event != nil, c.Device != nil, c.Format != nil, c.Block != nil, c.Stop != nil, c.Replication != nil, c.Tiebreaker != nil,
		c.GuestDisks != nil, c.Guard != nil, c.Turn != nil, c.Rollout != nil, c.RuledMaintenance != nil, c.Storage != nil,
	} {
		if set {
			n++
		}
	}
	return n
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

// memberAt is Member for one who knows where it most likely stands.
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
