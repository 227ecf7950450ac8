package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// chronicler writes into the chronicle what one entry has done, after all its commands.
type chronicler struct {
	*applier
	*Chronicle
	before      *State
	events      []Event // of this entry
	ownServices bool
	places      map[*Service]place
}

// chronicle records an entry after its commands.
func (a *applier) chronicle(before *State, e *Entry, rejections []*Rejection) {
	if a.s.FormatInUse() < FormatChronicle {
		return
	}
	c := &chronicler{applier: a, Chronicle: &a.s.Chronicle, before: before, events: a.eventsSince(before.NextEvent), places: map[*Service]place{}}
	c.keepEvents()
	configured := before.Revision != a.s.Revision || before.Format != a.s.Format
	for i := range a.s.Members {
		m := &a.s.Members[i]
		if was := before.memberAt(i, m.Name); configured || was == nil || was.State != m.State || was.Incarnation != m.Incarnation {
			c.nodeChanged(cmp.Or(was, m), m)
		}
	}
	if configured {
		c.configured()
	}
	for i := range e.Commands {
		switch x := &e.Commands[i]; {
		case rejections[i] != nil:
		case x.History != nil:
			c.result(x.History.asRun())
		case x.Attribute != nil:
			c.finding(x.Attribute)
			c.condition(x.Attribute)
		case x.Report != nil:
			c.reported(a.s.Member(x.Report.Incarnation.Node))
		case x.FenceDone != nil:
			c.fencingEnded(x.FenceDone)
		case x.Remove != nil:
			c.editNode(x.Remove.Node).begin(Span{From: a.time, State: SpanRemoved}, mostSpans)
			c.Nodes = withoutLongGone(c.Nodes)
		case x.Event != nil && x.Event.Details[DeadBy] != "":
			c.backdate(x.Event)
		case x.Event != nil && x.Event.Details[Belied] != "":
			c.drillBelied(x.Event)
		case x.Event != nil && x.Event.Details[gapFrom] != "":
			c.gap(x.Event)
		}
	}
	if c.ownServices && a.s.Agreed().HasStateless() {
		c.creditOwnStarts()
	}
	if a.s.Agreed().HasStateless() {
		c.followAddresses()
		c.followChecks()
	}
	if a.s.FormatInUse() >= FormatHalts {
		c.followHalts()
	}
	if a.s.FormatInUse() >= FormatUnserved {
		c.followUnserved()
	}
	c.followDrill()
}

// eventsSince returns the events from a number on, as far as they are kept.
func (a *applier) eventsSince(number uint64) []Event {
	return a.s.Events[max(0, len(a.s.Events)-int(a.s.NextEvent-number)):]
}

// ordered keeps the last event of a command that somebody has asked for; first is the number
// of its first one.
func (a *applier) ordered(c *Command, first uint64) {
	by := c.orderedBy()
	if by == "" || a.s.NextEvent == first || a.s.FormatInUse() < FormatChronicle {
		return
	}
	e := a.s.Events[len(a.s.Events)-1]
	e.Text, e.Details = shortened(e.Text), Ordered(shortened(by))
	a.s.Chronicle.Orders = appendWithin(a.s.Chronicle.Orders, mostOrders, e)
}

func (c *Command) orderedBy() string {
	switch {
	case c.Event != nil:
		return c.Event.Details[OrderedBy]
	case c.Config != nil:
		return c.Config.By
	case c.Access != nil:
		return c.Access.By
	case c.Stop != nil:
		return c.Stop.By
	case c.Fence != nil && c.Fence.Caller != "": // without one it is a confirmation, which has an event of its own
		return c.Fence.Requested
	case c.Drill != nil:
		return c.Drill.By
	case c.Restart != nil:
		return c.Restart.By
	}
	return ""
}

func shortened(text string) string {
	if runes := []rune(text); len(runes) > longestText {
		return string(runes[:longestText-3]) + "..."
	}
	return text
}

// keepEvents keeps the stages of fail-overs. Of a fencing that fails again and again only the
// first failure is kept, or it would push all others out.
func (c *chronicler) keepEvents() {
	var stages []Event
	for _, e := range c.events {
		failedBefore := func(o Event) bool { return o.Cause == e.Cause && o.Stage == "fence" && o.Severity == "error" }
		if e.Stage != "" && !(e.Stage == "fence" && e.Severity != "info" && slices.ContainsFunc(c.Stages, failedBefore)) {
			e.Text = shortened(e.Text)
			stages = append(stages, e)
		}
	}
	if stages != nil {
		c.Stages = appendWithin(c.Stages, mostStages, stages...)
	}
}

// took returns how long a stage of a node's loss took, by the last word of this entry.
func (c *chronicler) took(node, stage string) (took time.Duration) {
	for _, e := range c.events {
		if e.Node == node && e.Stage == stage {
			took = e.Took
		}
	}
	return took
}

// nodeChanged records the state of a node, and the end of what it has served.
func (c *chronicler) nodeChanged(was, m *Member) {
	up := !was.Off() && was.State != NodeLost
	gone := Span{From: c.time, State: SpanUnplanned, Cause: was.Incarnation.Cause()}
	switch f := c.s.OpenFencing(m.Name); {
	case up && m.State == NodeLost && f != nil && f.Requested != "":
		gone.State, gone.Why = SpanPlanned, fmt.Sprintf("%s had %s fenced", f.Requested, m.Name)
	case up && (m.State == NodeLost || m.State == NodeFenced):
		// One of a pair can commit the loss only when it has fenced the other.
		gone.From, gone.Why = c.time.Add(-c.took(m.Name, "detect")-c.took(m.Name, "fence")), m.Name+" was lost"
	case up && m.Incarnation.Boot != was.Incarnation.Boot:
		gone.Why = m.Name + " went down, and has booted"
	case was.Detached && !m.Detached:
		gone = Span{From: c.time, State: SpanPlanned, Why: m.Name + " went down during maintenance"}
	}
	if gone.Why != "" {
		if up {
			c.Upset = &gone
			c.editNode(m.Name).begin(Span{From: gone.From, State: string(NodeLost), Cause: gone.Cause}, mostSpans)
			c.drillLoses(m.Name)
		}
		for _, r := range c.before.Chronicle.Services {
			switch now, v := r.Now(), c.s.Agreed().ServiceOf(r.Name); {
			case slices.Contains(now.On, m.Name):
				c.left(v, m.Name, &gone)
			case slices.Contains(now.Copies, m.Name): // that is no reason for an outage
				c.look(v, nil)
			case now.State == SpanPlanned && gone.State == SpanUnplanned && (c.wasStarting(v, m.Name) || m.State != NodeJoining && c.inTransit(v) && c.before.holdsUp(was, v)):
				c.begin(v.ID, gone)
			}
		}
	}
	if m.State == NodeOnline {
		c.calm()
	}
	state := string(m.State)
	for _, mode := range []HoldKind{HoldStandby, HoldMaintenance} {
		if m.State == NodeOnline && c.s.Config.inMode(m.Name, string(mode)) {
			state = string(mode)
		}
	}
	if c.Node(m.Name).Now().State != state {
		c.editNode(m.Name).begin(Span{From: c.time, State: state}, mostSpans)
	}
}

// wasStarting tells whether a service that is down had been granted to a node, as during a move.
func (c *chronicler) wasStarting(v *Service, node string) bool {
	granted := func(g Grant) bool { return g.HeldBy(node) && c.s.Agreed().ServiceOf(g.Resource) == v }
	return c.s.FormatInUse() >= FormatLossReports && v != nil && !v.Stopped && slices.ContainsFunc(c.before.Grants, granted)
}

// fencingEnded notes that a device has proven itself, or has failed.
func (c *chronicler) fencingEnded(end *FenceEnd) {
	node := end.Target.Node
	switch was := c.before.OpenOn(node); {
	case was != nil && was.ID == end.ID:
	case end.Result == FencingOK && end.Device != "":
		c.editNode(node).Fenced = &FenceProof{Time: c.time, Device: end.Device, Took: c.took(node, "fence")}
	case end.Result == FencingFailed:
		for _, r := range c.Services { // nobody has planned this
			if v := c.s.Agreed().ServiceOf(r.Name); v != nil && v.Stopped && c.s.FormatInUse() >= FormatStoppedFencings {
				continue // no recovery would end an unplanned outage
			}
			if now := r.Now(); now.State == SpanPlanned && now.Cause == end.Target.Cause() {
				now.State, now.Why = SpanUnplanned, now.Why+", and that failed"
				c.editService(r.Name).Spans = append(slices.Clone(r.Spans[:len(r.Spans)-1]), now)
			}
		}
		c.endDrill(fmt.Sprintf("%s could not be fenced, which is tried again until it is off: %s", node, end.Error))
	}
}

// editNode returns the record of a node for changing.
func (c *chronicler) editNode(name string) *Record {
	c.Nodes = slices.Clone(c.Nodes)
	return editRecord(&c.Nodes, name)
}

// editService returns the record of a service for changing.
func (c *chronicler) editService(name string) *Record {
	if !c.ownServices {
		c.Services, c.ownServices = slices.Clone(c.Services), true
	}
	return editRecord(&c.Services, name)
}

func editRecord(records *[]*Record, name string) *Record {
	r := &Record{Name: name}
	if i, found := findRecord(*records, name); found {
		*r = *(*records)[i]
		(*records)[i] = r
	} else {
		*records = slices.Insert(*records, i, r)
	}
	return r
}

// withoutLongGone drops the records of what was removed, but for the newest of them.
func withoutLongGone(records []*Record) []*Record {
	gone := slices.DeleteFunc(slices.Clone(records), func(r *Record) bool { return r.Now().State != SpanRemoved })
	slices.SortStableFunc(gone, func(a, b *Record) int { return b.Now().From.Compare(a.Now().From) })
	kept := gone[:min(len(gone), mostRemoved)]
	return slices.DeleteFunc(slices.Clone(records), func(r *Record) bool { return r.Now().State == SpanRemoved && !slices.Contains(kept, r) })
}
