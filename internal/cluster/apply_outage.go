package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

// look records where a service serves now. An outage begins only for a reason, which is away:
// a group is not away because it has got a new member that is yet to start.
func (c *chronicler) look(v *Service, away *Span) {
	if v == nil {
		return
	}
	was, is := c.Service(v).Now(), Span{From: c.time, State: SpanServing}
	is.On, is.Copies = c.serving(v)
	switch {
	case len(is.On) > 0 && slices.Equal(is.On, was.On) && slices.Equal(is.Copies, was.Copies):
		return
	case len(is.On) > 0:
	case away != nil && was.State == SpanServing:
		is = c.blamed(v, *away)
		is.From = c.time
	default:
		return
	}
	c.begin(v.ID, is)
}

// place is where a service serves, for as long as its record is the same.
type place struct {
	record     *Record
	on, copies []string
}

// serving goes through the members once for a service, though one entry may bring the reports
// of hundreds of them.
func (c *chronicler) serving(v *Service) (on, copies []string) {
	p, known := c.places[v]
	if record := c.Service(v); !known || p.record != record {
		p.record = record
		if p.on, p.copies = c.s.Serving(v); v.VRRP {
			p.on = c.s.answering(v, p.on)
		}
		c.places[v] = p
	}
	return p.on, p.copies
}

// left is look after an instance on a node has ended, as and when gone says.
func (c *chronicler) left(v *Service, node string, gone *Span) {
	c.look(v, gone)
	if r := c.Service(v); r != nil && gone != nil && r.ended(len(r.Spans)-1, node, gone.From) {
		c.editService(v.ID).retract(len(r.Spans)-1, node, c.blamed(v, *gone))
	}
}

const toldToStop = "it was told to stop"

// blamed corrects the cause of an outage if the service is to be stopped anyway. No recovery
// would end an unplanned one.
func (c *chronicler) blamed(v *Service, s Span) Span {
	if s.State == SpanUnplanned && v.Stopped && c.s.FormatInUse() >= FormatStoppedOutages {
		return Span{From: s.From, State: SpanPlanned, Why: toldToStop}
	}
	return s
}

func (c *chronicler) begin(service string, s Span) {
	s.Why = shortened(s.Why)
	c.editService(service).begin(s, c.spansEach())
}

func (c *chronicler) spansEach() int {
	return min(mostSpans, max(fewestSpans, spansInAll/max(1, len(c.s.Agreed().services))))
}

// Took is how long the operation ran.
func (e *HistoryEntry) Took() time.Duration {
	ms, _ := strconv.ParseInt(e.ExecTime, 10, 32)
	return time.Duration(ms) * time.Millisecond
}

// result records what an operation has done to its service.
func (c *chronicler) result(h *HistoryChange) {
	e, node, id := &h.Entry, h.Incarnation.Node, ConfiguredID(h.Resource)
	v := c.s.Agreed().ServiceOf(id)
	if v == nil || h.Cancelled || e.Status == StatusCancelled {
		return
	}
	if e.Operation != "monitor" && !e.Failed() && !c.before.MayHaveAwaitedChecks(id, e) {
		r := c.editService(v.ID)
		took := map[string]time.Duration{}
		maps.Copy(took, r.Took)
		took[id+" "+e.Operation], r.Took = e.Took(), took
	}
	if v.VRRP && !slices.Contains(c.Service(v).Now().On, node) { // a backup's speaker neither begins nor prolongs an outage
		if e.Operation == "stop" && !e.Failed() {
			c.speakerStopped(v, node, e)
		}
		return
	}
	was := c.before.Member(node)
	probe := e.Operation == "monitor" && e.IntervalMS == 0
	switch {
	case e.Operation == "notify":
	case probe && (e.Failed() || e.RC == CodeNotRunning) && (was == nil || !was.MayRun(h.Resource)):
	case e.Failed():
		c.Upset = c.failure(id, node, e) // its aftermath begins only now
		failure := *c.Upset
		failure.From = failure.From.Add(-h.Waited)
		if c.Service(v).Now().State == SpanPlanned && !v.Stopped { // it would be back by now
			c.begin(v.ID, failure)
		}
		c.left(v, node, &failure)
		if d := c.OpenDrill(); d != nil && d.concerns(v.ID) {
			c.endDrill(failure.Why)
		}
	case e.Operation == "stop", e.Operation == "demote":
		gone := c.stopped(v, node, e)
		if lost := c.lostWithTarget(was, h.Resource); lost != nil {
			gone = lost
		} else if !e.unordered() {
			gone.From = gone.From.Add(-h.Waited)
		}
		c.left(v, node, gone)
		if loss := c.unfencedLoss(v); loss != nil {
			c.begin(v.ID, *loss)
		}
	case probe && e.RC == CodeNotRunning:
		c.look(v, &Span{From: c.time, State: SpanUnplanned, Why: fmt.Sprintf("%s was found stopped on %s", id, node)})
	default:
		c.look(v, nil)
	}
}

// failure is the outage that a failed operation begins.
func (c *chronicler) failure(id, node string, e *HistoryEntry) *Span {
	return &Span{From: c.time.Add(c.servedDuring(e) - e.Took()), State: SpanUnplanned, Why: shortened(fmt.Sprintf("%s of %s failed on %s: %s", e.Operation, id, node, e.Outcome()))}
}

// servedDuring is the part of a failed operation that was no outage: a resource runs while it migrates.
func (c *chronicler) servedDuring(e *HistoryEntry) time.Duration {
	if e.Operation != "migrate_to" || c.s.FormatInUse() < FormatGuests {
		return 0
	}
	return e.Took()
}

// lostWithTarget returns the outage of a resource that a source has handed over to a node that was
// then lost, or nil. The records have it on the source until its stop there.
func (c *chronicler) lostWithTarget(source *Member, resource string) *Span {
	if source == nil || c.s.FormatInUse() < FormatGuests {
		return nil
	}
	target := c.s.Member(source.HistoryOf(resource).MigratedTo())
	if target == nil || target.State == NodeOnline || c.Node(target.Name) == nil {
		return nil
	}
	for _, s := range slices.Backward(c.Node(target.Name).Spans) {
		if s.State == string(NodeOnline) {
			break
		}
		if s.Cause != "" {
			return &Span{From: s.From, State: SpanUnplanned, Why: target.Name + " was lost", Cause: s.Cause}
		}
	}
	return nil
}

// inTransit reports whether a service is being restarted, moved or evacuated. If its start has
// to wait for the fencing of a lost node, the outage is unplanned from then on.
func (c *chronicler) inTransit(v *Service) bool {
	if c.s.FormatInUse() < FormatInterruptions || v == nil || v.Stopped || c.s.Stop != nil {
		return false
	}
	spans := c.Service(v).Spans
	evacuated := len(spans) > 1 && slices.ContainsFunc(spans[len(spans)-2].On, func(node string) bool {
		m := c.s.Member(node)
		return m != nil && (m.State == NodeLeaving || c.s.Config.Standby(node))
	})
	return c.s.restartOf(v) != nil ||
		slices.ContainsFunc(c.before.Moves, func(m Move) bool { return c.s.isMoving(m, v) }) ||
		evacuated && slices.ContainsFunc(c.before.Grants, func(g Grant) bool { return c.s.Agreed().ServiceOf(g.Resource) == v })
}

// unfencedLoss returns the outage of a service in transit that has to wait for a lost node, or nil
// if there is no such node. A fencing on request is no loss.
func (c *chronicler) unfencedLoss(v *Service) *Span {
	for i := range c.s.Members {
		m := &c.s.Members[i]
		if m.State != NodeLost || c.Service(v).Now().State != SpanPlanned || !c.inTransit(v) || !c.s.holdsUp(m, v) {
			continue
		}
		if f := c.s.OpenFencing(m.Name); f == nil || f.Requested == "" {
			return &Span{From: c.time, State: SpanUnplanned, Why: m.Name + " was lost", Cause: m.Incarnation.Cause()}
		}
	}
	return nil
}

// Reconfigured is why a service is away that was stopped for no other known reason.
const Reconfigured = "the configuration asked for it"

// stopped says why a part of a service was stopped or demoted, and since when it has not served.
func (c *chronicler) stopped(v *Service, node string, e *HistoryEntry) *Span {
	s := &Span{From: c.time.Add(-e.Took()), State: SpanPlanned}
	moves := func(m Move) bool { return c.s.isMoving(m, v) || c.s.takesAlong(m, v) }
	m := c.s.Member(node)
	switch d, fault := c.OpenDrill(), c.s.drivenOff(m, v); {
	case e.unordered():
		return c.gaveUp(node, e)
	case d != nil && d.concerns(v.ID) && (d.Recovered.IsZero() || c.s.FormatInUse() < FormatInterruptions): // a watch stops nothing
		s.Why = "a drill by " + d.By
	case c.s.restartOf(v) != nil:
		s.Why = "a restart by " + c.s.restartOf(v).By
	case v.Stopped:
		s.Why = toldToStop
	case c.s.Stop != nil:
		s.Why = "the whole cluster was stopped"
	case slices.ContainsFunc(c.before.Moves, moves):
		s.Why = "it was moved"
	case c.s.Config.Standby(node):
		s.Why = node + " went into standby"
	case m != nil && m.State == NodeLeaving:
		s.Why = node + " left"
	case fault != "":
		s.State, s.Why = SpanUnplanned, fault
	case c.Upset != nil && s.From.Sub(c.Upset.From) < aftermath:
		s.State, s.Why, s.Cause = c.Upset.State, c.Upset.Why, c.Upset.Cause
	case len(c.Drills) > 0 && c.Drills[len(c.Drills)-1].Service == v.ID && s.From.Sub(c.Drills[len(c.Drills)-1].Ended) < 2*time.Second:
		s.Why = "the end of a drill"
	default:
		s.Why = Reconfigured
	}
	return s
}

// aftermath is for how long a failure is blamed for stops that nothing else explains.
const aftermath = 5 * time.Minute

// calm ends that earlier, when a node has come or the configuration has changed, unless a
// service is still away for the failure.
func (c *chronicler) calm() {
	if c.Upset != nil && !slices.ContainsFunc(c.Services, func(r *Record) bool { return r.Now().Why == c.Upset.Why }) {
		c.Upset = nil
	}
}

// unordered tells whether a node has run the operation by itself, as it does without quorum.
func (e *HistoryEntry) unordered() bool { return e.TransitionKey == "" }

// gaveUp is the outage of what a node has stopped while nothing could be committed. Only its own clock knows when.
func (c *chronicler) gaveUp(node string, e *HistoryEntry) *Span {
	return &Span{From: c.began(e), State: SpanUnplanned, Why: node + " had no quorum"}
}

// began returns when an operation began, by the clock of its node.
func (c *chronicler) began(e *HistoryEntry) time.Time {
	if at := time.Unix(e.LastRun, 0).UTC(); e.LastRun > 0 && at.Before(c.time) {
		return at
	}
	return c.time
}

// reported records what has changed on a node while the cluster did not hear of it.
func (c *chronicler) reported(m *Member) {
	if m == nil { // the same entry has removed it
		return
	}
	for _, v := range c.s.Agreed().services {
		var away *Span
		if slices.Contains(c.Service(v).Now().On, m.Name) {
			away = c.foundDown(v, m)
		}
		c.left(v, m.Name, away)
	}
}

// foundDown returns the outage of a service that a member has served before its report.
func (c *chronicler) foundDown(v *Service, m *Member) *Span {
	last, current := v.Parts[len(v.Parts)-1], c.s.FormatInUse() >= FormatStoppedOutages
	if h := m.HistoryOf(last); h != nil && h.Newest() != nil {
		e := h.Newest()
		switch ends := e.Operation == "stop" || current && e.Operation == "demote"; {
		case ends && current && e.Failed() && !e.unordered():
			return c.failure(last, m.Name, e)
		case ends:
			return c.stopped(v, m.Name, e)
		}
	}
	found := &Span{From: c.time, State: SpanUnplanned, Why: "it was found stopped on " + m.Name}
	for _, part := range v.Parts {
		h := m.HistoryOf(part)
		if !current || h == nil || h.Newest() == nil {
			continue
		}
		if e := h.Newest(); e.Failed() || e.foundDead() {
			if e.Failed() {
				found.Why = c.failure(part, m.Name, e).Why
			}
			c.Upset = new(*found)
			if from := c.began(e).Add(c.servedDuring(e)); from.Before(c.time) {
				found.From = from
			}
			break
		}
	}
	return found
}

// configured brings the records in line with a new configuration.
func (c *chronicler) configured() {
	agreed, limit := c.s.Agreed(), c.spansEach()
	for _, r := range c.Services {
		switch v, now := agreed.ServiceOf(r.Name), r.Now(); {
		case (v == nil || v.ID != r.Name) && now.State != SpanRemoved:
			c.begin(r.Name, Span{From: c.time, State: SpanRemoved})
			c.editService(r.Name).Took = nil
		case now.State == SpanUnplanned && v.Stopped:
			c.begin(r.Name, Span{From: c.time, State: SpanPlanned, Why: toldToStop})
		case len(r.Spans) > limit:
			c.editService(r.Name).trim(limit)
		}
	}
	c.Services = withoutLongGone(c.Services)
	for _, v := range agreed.services {
		if c.Service(v).Now().State != SpanServing {
			c.look(v, nil)
		}
	}
	for _, r := range c.Nodes {
		if r.Fenced != nil && c.before.Config.fenceDigest(r.Fenced.Device) != c.s.Config.fenceDigest(r.Fenced.Device) {
			c.editNode(r.Name).Fenced = nil
		}
	}
}

// fenceDigest returns the digest of a device's definition, "" if there is none.
func (c *Config) fenceDigest(id string) string {
	if r := c.FindResource(id); r != nil {
		return FenceDigest(c.FenceParams(r))
	}
	return ""
}
