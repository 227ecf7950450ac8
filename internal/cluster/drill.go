package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Drill is a failover that an administrator has requested, to see that it works (format 5).
type Drill struct {
	ID       uint64        `json:"id"` // index of the entry that began it
	Service  string        `json:"service"`
	Fence    bool          `json:"fence,omitempty"` // its node is fenced; otherwise the service is stopped there
	By       string        `json:"by"`
	From     string        `json:"from"`
	To       string        `json:"to"`       // where it is expected; once it has passed, where it went
	Expected time.Duration `json:"expected"` // outage
	Begun    time.Time     `json:"begun"`
	// With are the other services that it interrupts, while it is under way.
	With []string `json:"with,omitempty"`
	// Kept is true if an administrator had moved the service to From, so that it is moved back (SAFETY.md#overrides).
	Kept bool `json:"kept,omitempty"`
	// Watch is how long the services must run after the takeover for the drill to pass, and
	// Recovered is when that time began (format 16).
	Watch     time.Duration `json:"watch,omitempty"`
	Recovered time.Time     `json:"recovered,omitzero"`
	// VRRP: Service is such an address, and moves because its speaker on From stops (format 17).
	VRRP bool `json:"vrrp,omitempty"`
	// Addresses are the virtual IPs that answered before the drill. The node Observer probes them, and
	// the drill passes only once it has Observed that they answer again (format 17).
	Addresses []string `json:"addresses,omitempty"`
	Observer  string   `json:"observer,omitempty"`
	Observed  bool     `json:"observed,omitempty"`

	Ended  time.Time     `json:"ended,omitzero"`
	Result DrillResult   `json:"result,omitempty"`
	Outage time.Duration `json:"outage,omitempty"` // as the observer and package history have measured it
	Error  string        `json:"error,omitempty"`  // why it has failed
}

// DrillResult is how a drill ended; "" while it is under way.
type DrillResult string

const (
	DrillPassed DrillResult = "passed"
	DrillFailed DrillResult = "failed"
)

// observeTime is how long after the takeover the observer may take to report.
const observeTime = 30 * time.Second

// drillAttribute marks the node that a drill takes a VRRP address from. Its change causes a new plan.
const drillAttribute = "#drill"

// Unobserved reports whether the drill still waits for its observer.
func (d *Drill) Unobserved() bool { return d.Observer != "" && !d.Observed }

// StopsSpeaker reports whether the speaker on From has to be stopped. It returns as a backup as soon
// as the takeover is certain.
func (d *Drill) StopsSpeaker() bool {
	if !d.VRRP || d.Result != "" {
		return false
	}
	return d.Recovered.IsZero() || d.Unobserved()
}

// Deadline is when the leader ends the drill: it has passed if it has recovered, and otherwise failed.
func (d *Drill) Deadline() time.Time {
	if !d.Recovered.IsZero() && d.Unobserved() {
		return d.Recovered.Add(max(d.Watch, observeTime))
	}
	if !d.Recovered.IsZero() {
		return d.Recovered.Add(d.Watch)
	}
	if d.VRRP { // nothing has to start, and the address may be down meanwhile
		return d.Begun.Add(observeTime + 3*d.Expected)
	}
	return d.Begun.Add(5*time.Minute + 3*d.Expected)
}

// AtDeadline returns the command that ends the drill at its deadline.
func (d *Drill) AtDeadline() Command {
	if !d.Recovered.IsZero() {
		return Command{Drill: &Drill{ID: d.ID, Recovered: d.Recovered}}
	}
	return Command{Drill: &Drill{ID: d.ID, Error: "not all that it interrupted was back in time"}}
}

// Concerns reports whether the drill interrupts a service.
func (d *Drill) Concerns(service string) bool {
	return d.Service == service || slices.Contains(d.With, service)
}

// owns tells whether a move is the one by which the drill takes its service away.
func (d *Drill) owns(m Move) bool { return m.Resource == d.Service && m.Begun.Equal(d.Begun) }

// OpenDrill returns the drill that is under way, or nil.
func (s *State) OpenDrill() *Drill {
	if d := s.Facts.Drill; d != nil && d.Result == "" {
		return d
	}
	return nil
}

// drill begins a drill, or with an ID ends the one that is under way. All that follows its
// beginning is done by applying the log, so it needs neither its client nor its leader to end.
func (a *applier) drill(c *Drill) *Rejection {
	open := a.s.OpenDrill()
	switch {
	case c.ID != 0 && (open == nil || open.ID != c.ID):
		return reject(RefusedNotFound, "drill %d is not under way", c.ID)
	case c.ID != 0 && c.Observed:
		d := a.editDrill()
		d.Observed, d.Outage = true, c.Outage
		a.releaseSpeaker(d)
		return nil
	case c.ID != 0 && !c.Recovered.IsZero() && !open.Recovered.IsZero():
		failure := ""
		if !a.s.Facts.service(open.Service).Serving() {
			failure = open.Service + " was down at the end of the watch"
		} else if open.Unobserved() {
			failure = fmt.Sprintf("%s has not seen %s answer again", open.Observer, strings.Join(open.Addresses, ", "))
		}
		a.endDrill(failure)
		return nil
	case c.ID != 0:
		a.endDrill(cmp.Or(c.Error, "it was given up"))
		return nil
	case open != nil:
		return reject(RefusedConflict, "a drill of %s is under way: wait for its end", open.Service)
	case !slices.Equal(a.s.Facts.service(c.Service).On, []string{c.From}):
		return reject(RefusedConflict, "%s no longer runs on %s: run the drill again", c.Service, c.From)
	}
	d := Drill{ID: a.s.Index, Service: c.Service, Fence: c.Fence, By: c.By, From: c.From, To: c.To, Expected: c.Expected, With: c.With, Watch: c.Watch, Begun: a.time}
	d.VRRP, d.Addresses, d.Observer = c.VRRP, c.Addresses, c.Observer
	if d.VRRP {
		if r := a.attribute(&AttributeChange{Node: d.From, Name: drillAttribute, Value: d.Service}); r != nil {
			return r
		}
	} else if !d.Fence {
		d.Kept = slices.ContainsFunc(a.s.Moves, func(m Move) bool { return m.Resource == d.Service })
		if r := a.move(&Move{Resource: d.Service, Node: d.To}); r != nil {
			return r
		}
	}
	a.s.Facts.Drill = &d
	a.event(Event{Kind: "resource", Resource: d.Service, Node: d.From, Text: fmt.Sprintf("%s begins a drill of %s, from %s to %s", d.By, d.Service, d.From, d.To)})
	return nil
}

// drillLoses ends a drill in which a node is lost that was not to be.
func (t *tracker) drillLoses(node string) {
	if d := t.s.OpenDrill(); d != nil && !(d.Fence && d.From == node) {
		t.endDrill(node + " was lost meanwhile")
	}
}

// drillTargetChecked fails a drill whose target gives the traffic back. No failed monitor shows that
// in time, because such an instance is left to recover.
func (t *tracker) drillTargetChecked(m *Member, id string) {
	d, report := t.s.OpenDrill(), ReportedChecks(t.s, m, id)
	if d == nil || d.To != m.Name || t.s.Config.FindResource(d.Service) == nil {
		return
	}
	served, _ := t.s.Behind(d.Service)
	if f := OwnFinding(t.s, m, id); report.Yields && f.State == CheckFailed && served == t.s.Agreed().ServiceOf(id) {
		t.endDrill(f.Describe(id, m.Name))
	}
}

// followDrill notes when the drill's service and all that went with it serve again, and ends the
// drill if they will not.
func (t *tracker) followDrill() {
	d := t.s.OpenDrill()
	if d == nil {
		return
	}
	back := true
	for _, id := range append([]string{d.Service}, d.With...) {
		v := t.s.Agreed().ServiceOf(id)
		if v == nil || v.Stopped || t.s.Stop != nil {
			t.endDrill(id + " was stopped meanwhile")
			return
		}
		if request := t.overridden(v); request != "" {
			t.endDrill(fmt.Sprintf("%s was %s meanwhile", id, request))
			return
		}
		back = back && t.s.Facts.Service(v).Serving() && !slices.ContainsFunc(v.Parts, t.s.AwaitsClaim)
	}
	switch {
	case t.s.inModeForLog(d.To, HoldStandby) && !d.Fence:
		t.endDrill(d.To + " was put into standby meanwhile")
	case !back, !d.Recovered.IsZero(), slices.ContainsFunc(t.s.Moves, func(m Move) bool { return d.owns(m) && !m.Stays() }):
	case !slices.Contains(t.s.Facts.service(d.Service).On, d.From):
		t.drillRecovered()
	case d.VRRP: // its speaker is yet to stop
	case !d.Fence || t.s.Facts.service(d.Service).Since.After(d.Begun) && cmp.Or(t.s.Member(d.From), &Member{}).Since.After(d.Begun):
		t.endDrill(fmt.Sprintf("no other node has taken over: %s serves on %s", d.Service, d.From))
	}
}

// Disproves reports whether an event is the alarm that the node of a drill has survived its fencing.
func (s *State) Disproves(alarm *Event, d *Drill) bool {
	if alarm.Details[survivor] == "" || !d.Fence || d.From != alarm.Node || s.FormatInUse() < FormatFalseReports {
		return false
	}
	fenced := s.Facts.Node(d.From).Fenced
	if fenced == nil || fenced.Time.Before(d.Begun) {
		return false
	}
	return d.Result == "" || !fenced.Time.After(d.Ended)
}

// overridden names what an administrator has just asked of a service of the open drill, or is "".
func (t *tracker) overridden(v *Service) string {
	requested := func(m Move) bool {
		return t.s.IsMoving(m, v) && !t.s.OpenDrill().owns(m) && !slices.ContainsFunc(t.before.Moves, m.Same)
	}
	switch {
	case t.s.FormatInUse() < FormatInterruptions:
	case slices.ContainsFunc(t.s.Moves, requested):
		return "moved"
	case t.s.RestartOf(v) != nil && t.before.RestartOf(t.before.Agreed().ServiceOf(v.ID)) == nil:
		return "restarted"
	}
	return ""
}

// drillRecovered records the takeover.
func (a *applier) drillRecovered() {
	d := a.editDrill()
	d.To = a.s.Facts.service(d.Service).On[0]
	if d.Watch == 0 {
		a.endDrill("")
		return
	}
	d.Recovered = a.time
	a.releaseSpeaker(d)
	a.event(Event{Kind: "resource", Resource: d.Service, Node: d.To, Text: fmt.Sprintf("%s has taken %s over; the drill watches it for %v", d.To, d.Service, d.Watch)})
}

// editDrill returns the open drill for changing.
func (a *applier) editDrill() *Drill {
	a.s.Facts.Drill = new(*a.s.Facts.Drill)
	return a.s.Facts.Drill
}

// endDrill ends the drill that is under way, if there is one, and takes its move back. Without a failure it has passed.
func (a *applier) endDrill(failure string) {
	if a.s.OpenDrill() == nil {
		return
	}
	d := a.editDrill()
	if failure != "" && !d.Recovered.IsZero() {
		failure = fmt.Sprintf("%v after the takeover, %s", a.time.Sub(d.Recovered).Round(time.Second), failure)
	}
	d.Ended, d.With, d.Result, d.Error = a.time, nil, DrillFailed, Shortened(failure)
	e := Event{Kind: "resource", Severity: "warning", Resource: d.Service, Text: fmt.Sprintf("the drill of %s has failed: %s", d.Service, d.Error)}
	if failure == "" {
		d.Result = DrillPassed
		e.Severity, e.Text = "", fmt.Sprintf("the drill of %s has passed", d.Service)
	}
	a.event(e)
	a.releaseSpeaker(d)
	a.s.Moves = slices.DeleteFunc(slices.Clone(a.s.Moves), d.owns)
	if d.Kept && !slices.ContainsFunc(a.s.Moves, func(m Move) bool { return m.Resource == d.Service }) {
		_ = a.move(&Move{Resource: d.Service, Node: d.From}) // refused only if one of the two is gone
	}
}

func (a *applier) releaseSpeaker(d *Drill) {
	if d.VRRP && !d.StopsSpeaker() {
		_ = a.attribute(&AttributeChange{Node: d.From, Name: drillAttribute, Delete: true}) // refused only if the node is gone
	}
}
