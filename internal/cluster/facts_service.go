package cluster

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"
)

// ServiceFacts say where a service serves, or has last served.
type ServiceFacts struct {
	Name     string       `json:"name"`
	State    ServiceState `json:"state,omitempty"`
	Since    time.Time    `json:"since,omitzero"` // the last change of State, On or Replicas
	On       []string     `json:"on,omitempty"`
	Replicas []string     `json:"replicas,omitempty"` // nodes of instances that are not promoted
	LastOn   []string     `json:"last_on,omitempty"`  // while it is down
	// Served is when it last began to serve on each node. Clones have none.
	Served map[string]time.Time `json:"served,omitempty"`
	// Took is how long each operation took when it last succeeded, by "PRIMITIVE OPERATION".
	Took map[string]time.Duration `json:"took,omitempty"`
}

// ServiceState is "" until a service has served.
type ServiceState string

const (
	ServiceServing ServiceState = "serving"
	ServiceDown    ServiceState = "down"
	ServiceRemoved ServiceState = "removed"
)

// Serving reports whether the service serves on some node.
func (f ServiceFacts) Serving() bool { return f.State == ServiceServing }

// Down reports whether the service has served, and has ceased to.
func (f ServiceFacts) Down() bool { return f.State == ServiceDown }

// enter changes the state of v, which is nil if it was removed.
func (f *ServiceFacts) enter(v *Service, state ServiceState, at time.Time, on, replicas []string) {
	switch {
	case state != ServiceDown:
		f.LastOn = nil
	case f.Serving():
		f.LastOn = f.On
	}
	f.State, f.On, f.Replicas, f.Since = state, on, replicas, Later(at, f.Since) // leaders' clocks differ
	for _, node := range on {
		if v != nil && v.Kind != Clone {
			f.Served = withEntry(f.Served, node, f.Since)
		}
	}
}

// Effect is what the result of an operation shows of its instance.
type Effect int

const (
	EffectNone Effect = iota
	EffectActive
	EffectFailed
	EffectStopped      // or demoted
	EffectFoundStopped // by a probe
)

// EffectOf classifies a result that s does not have yet.
func (s *State) EffectOf(h *HistoryChange) Effect {
	e, m := &h.Entry, s.Member(h.Incarnation.Node)
	probe := e.isProbe()
	showsNoActivity := probe && (e.Failed() || e.RC == CodeNotRunning)
	wasInactive := func() bool { return m == nil || !m.MayRun(h.Resource) }
	switch {
	case e.Operation == "notify", showsNoActivity && wasInactive():
		return EffectNone
	case e.Failed():
		return EffectFailed
	case e.Operation == "stop", e.Operation == "demote":
		return EffectStopped
	case probe && e.RC == CodeNotRunning:
		return EffectFoundStopped
	}
	return EffectActive
}

// ReconfiguredSince reports whether the configuration, or the format in which it is read, has changed.
func (s *State) ReconfiguredSince(before *State) bool {
	return before.Revision != s.Revision || before.Format != s.Format
}

// ChangedMembers yields the former and the present form of each member whose state, incarnation or
// configuration may have changed. A new member is its own former form.
func (s *State) ChangedMembers(before *State) iter.Seq2[*Member, *Member] {
	return func(yield func(was, m *Member) bool) {
		for i := range s.Members {
			m := &s.Members[i]
			was := before.memberAt(i, m.Name)
			changed := s.ReconfiguredSince(before) || was == nil || was.State != m.State || was.Incarnation != m.Incarnation
			if changed && !yield(cmp.Or(was, m), m) {
				return
			}
		}
	}
}

// tracker updates the facts of services and of the drill after all commands of an entry.
type tracker struct {
	*applier
	before *State
	// places saves a walk over the members for each of the hundreds of reports that an entry may have.
	places map[*Service]place
}

type place struct{ on, replicas []string }

func (a *applier) followServices(before *State, e *Entry, rejections []*Rejection) {
	if a.s.FormatInUse() < FormatChronicle {
		return
	}
	t := &tracker{a, before, map[*Service]place{}}
	for was, m := range a.s.ChangedMembers(before) {
		t.memberChanged(was, m)
	}
	if a.s.ReconfiguredSince(before) {
		t.configured()
	}
	for i := range e.Commands {
		if rejections[i] == nil {
			t.applied(&e.Commands[i])
		}
	}
	if a.s.Agreed().HasStateless() {
		for _, v := range a.s.Agreed().services {
			if v.VRRP { // it changes hands without an operation
				t.locate(v, true)
			}
		}
	}
	t.followDrill()
}

// locate notes where a service serves now. It goes down only if an instance may have ended: a group
// is not down because it has a new member that is yet to start.
func (t *tracker) locate(v *Service, ended bool) {
	if v == nil {
		return
	}
	p, known := t.places[v]
	if !known {
		if p.on, p.replicas = t.s.Serving(v); v.VRRP {
			p.on = t.s.answering(v, p.on)
		}
		t.places[v] = p
	}
	switch was := t.s.Facts.Service(v); {
	case len(p.on) > 0 && !(slices.Equal(p.on, was.On) && slices.Equal(p.replicas, was.Replicas)):
		t.recordMove(v, was, p.on)
		t.edit(v).enter(v, ServiceServing, t.time, p.on, p.replicas)
	case len(p.on) == 0 && ended && was.Serving():
		t.edit(v).enter(v, ServiceDown, t.time, nil, nil)
	}
}

func (t *tracker) edit(v *Service) *ServiceFacts {
	delete(t.places, v) // Presence reads the facts
	f := t.editService(v.ID)
	if t.s.FormatInUse() >= FormatWrongClocks && IsFromWrongClock(f.Since, t.time) {
		f.Since = t.time
	}
	return f
}

func (t *tracker) memberChanged(was, m *Member) {
	wasUp := !was.Off() && was.State != NodeLost
	isGone := m.State == NodeLost || m.State == NodeFenced || m.Incarnation.Boot != was.Incarnation.Boot
	if wasUp && isGone {
		t.drillLoses(m.Name)
	} else if !was.Detached || m.Detached {
		return
	}
	for _, f := range t.before.Facts.Services {
		if served := slices.Contains(f.On, m.Name); served || slices.Contains(f.Replicas, m.Name) {
			t.locate(t.s.Agreed().ServiceOf(f.Name), served)
		}
	}
}

func (t *tracker) configured() {
	var removed []*ServiceFacts
	for _, f := range t.s.Facts.Services {
		if v := t.s.Agreed().ServiceOf(f.Name); (v == nil || v.ID != f.Name) && f.State != ServiceRemoved {
			f = t.editService(f.Name)
			*f = ServiceFacts{Name: f.Name, State: ServiceRemoved, Since: Later(t.time, f.Since)}
		}
		if f.State == ServiceRemoved {
			removed = append(removed, f)
		}
	}
	if len(removed) > MostRemoved { // the newest stay, so that Presence knows them if they are added again
		slices.SortStableFunc(removed, func(a, b *ServiceFacts) int { return b.Since.Compare(a.Since) })
		t.s.Facts.Services = slices.DeleteFunc(slices.Clone(t.s.Facts.Services), func(f *ServiceFacts) bool {
			return f.State == ServiceRemoved && !slices.Contains(removed[:MostRemoved], f)
		})
	}
	for _, v := range t.s.Agreed().services {
		if !t.s.Facts.Service(v).Serving() {
			t.locate(v, false)
		}
	}
}

func (t *tracker) applied(c *Command) {
	switch {
	case c.History != nil:
		t.result(c.History.AsRun())
	case c.Attribute != nil:
		t.attributeChanged(c.Attribute)
	case c.Report != nil && t.s.Member(c.Report.Incarnation.Node) != nil:
		for _, v := range t.s.Agreed().services {
			t.locate(v, slices.Contains(t.s.Facts.Service(v).On, c.Report.Incarnation.Node))
		}
	case c.FenceDone != nil && c.FenceDone.Result == FencingFailed:
		end := c.FenceDone
		if on := t.before.OpenOn(end.Target.Node); on == nil || on.ID != end.ID {
			t.endDrill(fmt.Sprintf("%s could not be fenced, which is tried again until it is off: %s", end.Target.Node, end.Error))
		}
	case c.Event != nil && t.s.OpenDrill() != nil && t.s.Disproves(c.Event, t.s.OpenDrill()):
		t.endDrill(c.Event.Text)
	}
}

func (t *tracker) result(h *HistoryChange) {
	e, node, id := &h.Entry, h.Incarnation.Node, ConfiguredID(h.Resource)
	v := t.s.Agreed().ServiceOf(id)
	if v == nil || h.Cancelled || e.Status == StatusCancelled {
		return
	}
	if e.Operation != "monitor" && !e.Failed() && !t.before.MayHaveAwaitedChecks(id, e) {
		f := t.edit(v)
		f.Took = withEntry(f.Took, id+" "+e.Operation, e.Took())
	}
	effect := t.before.EffectOf(h)
	if effect == EffectNone || v.VRRP && !slices.Contains(t.s.Facts.Service(v).On, node) { // a backup serves no client
		return
	}
	t.locate(v, effect != EffectActive)
	if d := t.s.OpenDrill(); effect == EffectFailed && d != nil && d.Concerns(v.ID) {
		t.endDrill(e.Failure(id, node))
	}
}

func (t *tracker) attributeChanged(c *AttributeChange) {
	m := t.s.Member(c.Node)
	if m == nil || t.s.FormatInUse() < FormatChecks {
		return
	}
	t.claimChanged(m, c)
	if id, is := OfChecks(t.s, c); is {
		t.locate(t.s.Agreed().ServiceOf(id), InstanceOn(t.s, m, id).DownByChecks())
		t.drillTargetChecked(m, id)
	}
	if id, is := c.OfCondition(); is {
		if v, frozen := t.s.Agreed().ServiceOf(id), !m.Condition(id).FrozenSince.IsZero(); !frozen || t.s.Facts.Service(v).Serving() {
			t.locate(v, frozen)
		}
	}
}
