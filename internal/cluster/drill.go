package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Drill is a fail-over that people have asked for to see that it works (format 5).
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
	// Kept: people had moved the service to From, so it is moved back there (SAFETY.md 12).
	Kept bool `json:"kept,omitempty"`
	// Watch is how long the services must run after the takeover for the drill to pass, and
	// Recovered is when that time began (format 8).
	Watch     time.Duration `json:"watch,omitempty"`
	Recovered time.Time     `json:"recovered,omitzero"`

	Ended  time.Time     `json:"ended,omitzero"`
	Result DrillResult   `json:"result,omitempty"`
	Outage time.Duration `json:"outage,omitempty"` // as measured
	Error  string        `json:"error,omitempty"`  // why it has failed
}

// DrillResult is how a drill ended; "" while it is under way.
type DrillResult string

const (
	DrillPassed DrillResult = "passed"
	DrillFailed DrillResult = "failed"
)

// Deadline is when the leader ends the drill: it has passed if it has recovered, and otherwise failed.
func (d *Drill) Deadline() time.Time {
	if !d.Recovered.IsZero() {
		return d.Recovered.Add(d.Watch)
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

func (d *Drill) concerns(service string) bool {
	return d.Service == service || slices.Contains(d.With, service)
}

// owns tells whether a move is the one by which the drill takes its service away.
func (d *Drill) owns(m Move) bool { return m.Resource == d.Service && m.Begun.Equal(d.Begun) }

// OpenDrill returns the drill that is under way, or nil.
func (c *Chronicle) OpenDrill() *Drill {
	if n := len(c.Drills); n > 0 && c.Drills[n-1].Result == "" {
		return &c.Drills[n-1]
	}
	return nil
}

// drill begins a drill, or with an ID ends the one that is under way. All that follows its
// beginning is done by applying the log, so it needs neither its client nor its leader to end.
func (a *applier) drill(c *Drill) *Rejection {
	open := a.s.Chronicle.OpenDrill()
	switch {
	case c.ID != 0 && (open == nil || open.ID != c.ID):
		return reject(RefusedNotFound, "drill %d is not under way", c.ID)
	case c.ID != 0 && !c.Recovered.IsZero() && !open.Recovered.IsZero():
		failure := ""
		if now := recordIn(a.s.Chronicle.Services, open.Service).Now(); now.State != SpanServing {
			failure = open.Service + " was down at the end of the watch: " + now.Why
		}
		a.endDrill(failure)
		return nil
	case c.ID != 0:
		a.endDrill(cmp.Or(c.Error, "it was given up"))
		return nil
	case open != nil:
		return reject(RefusedConflict, "a drill of %s is under way: wait for its end", open.Service)
	case !slices.Equal(recordIn(a.s.Chronicle.Services, c.Service).Now().On, []string{c.From}):
		return reject(RefusedConflict, "%s no longer runs on %s: run the drill again", c.Service, c.From)
	}
	d := Drill{ID: a.s.Index, Service: c.Service, Fence: c.Fence, By: c.By, From: c.From, To: c.To, Expected: c.Expected, With: c.With, Watch: c.Watch, Begun: a.time}
	if !d.Fence {
		d.Kept = slices.ContainsFunc(a.s.Moves, func(m Move) bool { return m.Resource == d.Service })
		if r := a.move(&Move{Resource: d.Service, Node: d.To}); r != nil {
			return r
		}
	}
	a.s.Chronicle.Drills = appendWithin(a.s.Chronicle.Drills, mostDrills, d)
	a.event(Event{Kind: "resource", Resource: d.Service, Node: d.From, Text: fmt.Sprintf("%s begins a drill of %s, from %s to %s", d.By, d.Service, d.From, d.To)})
	return nil
}

// drillLoses ends a drill in which a node is lost that was not to be.
func (c *chronicler) drillLoses(node string) {
	if d := c.OpenDrill(); d != nil && !(d.Fence && d.From == node) {
		c.endDrill(node + " was lost meanwhile")
	}
}

// followDrill notes when the drill's service and all that went with it serve again, and ends the
// drill if they will not.
func (c *chronicler) followDrill() {
	d := c.OpenDrill()
	if d == nil {
		return
	}
	back := true
	for _, id := range append([]string{d.Service}, d.With...) {
		v := c.s.Agreed().ServiceOf(id)
		if v == nil || v.Stopped || c.s.Stop != nil {
			c.endDrill(id + " was stopped meanwhile")
			return
		}
		if request := c.overridden(v); request != "" {
			c.endDrill(fmt.Sprintf("%s was %s meanwhile", id, request))
			return
		}
		back = back && c.Service(v).Now().State == SpanServing
	}
	switch {
	case c.s.Config.Standby(d.To) && !d.Fence:
		c.endDrill(d.To + " was put into standby meanwhile")
	case !back, !d.Recovered.IsZero(), slices.ContainsFunc(c.s.Moves, func(m Move) bool { return d.owns(m) && !m.Stays() }):
	case !slices.Contains(recordIn(c.Services, d.Service).Now().On, d.From):
		c.drillRecovered()
	case !d.Fence || recordIn(c.Services, d.Service).Now().From.After(d.Begun) && c.Node(d.From).Now().From.After(d.Begun):
		c.endDrill(fmt.Sprintf("no other node has taken over: %s serves on %s", d.Service, d.From))
	}
}

// drillBelied fails the drill whose node has survived the fencing. The alarm follows a boot, so
// the drill may have passed by then.
func (c *chronicler) drillBelied(alarm *Event) {
	node := c.Node(alarm.Node)
	if node == nil || node.Fenced == nil || c.s.FormatInUse() < FormatGuests || alarm.Details[survivor] == "" {
		return
	}
	for i, d := range c.Drills {
		switch {
		case !d.Fence || d.From != alarm.Node || node.Fenced.Time.Before(d.Begun):
		case d.Result == "":
			c.endDrill(alarm.Text)
		case d.Result == DrillPassed && !node.Fenced.Time.After(d.Ended):
			c.Drills = slices.Clone(c.Drills)
			c.Drills[i].Result, c.Drills[i].Error = DrillFailed, shortened(alarm.Text)
		}
	}
}

// overridden names what an administrator has just asked of a service of the open drill, or is "".
func (c *chronicler) overridden(v *Service) string {
	requested := func(m Move) bool {
		return c.s.isMoving(m, v) && !c.OpenDrill().owns(m) && !slices.ContainsFunc(c.before.Moves, m.Same)
	}
	switch {
	case c.s.FormatInUse() < FormatInterruptions:
	case slices.ContainsFunc(c.s.Moves, requested):
		return "moved"
	case c.s.restartOf(v) != nil && c.before.restartOf(c.before.Agreed().ServiceOf(v.ID)) == nil:
		return "restarted"
	}
	return ""
}

// drillRecovered records the takeover. What follows, such as a failback, is not part of the outage.
func (a *applier) drillRecovered() {
	d := a.measureDrill()
	d.To = recordIn(a.s.Chronicle.Services, d.Service).Now().On[0]
	if d.Watch == 0 {
		a.endDrill("")
		return
	}
	d.Recovered = a.time
	a.event(Event{Kind: "resource", Resource: d.Service, Node: d.To, Text: fmt.Sprintf("%s has taken %s over; the drill watches it for %v", d.To, d.Service, d.Watch)})
}

// measureDrill returns the open drill for changing, with its outage so far.
func (a *applier) measureDrill() *Drill {
	chronicle := &a.s.Chronicle
	chronicle.Drills = slices.Clone(chronicle.Drills)
	d := chronicle.OpenDrill()
	if !d.Recovered.IsZero() {
		return d
	}
	d.Outage = 0
	r, end := cmp.Or(recordIn(chronicle.Services, d.Service), &Record{}), a.time
	for _, s := range slices.Backward(r.Spans) {
		if s.Away() && end.After(d.Begun) {
			d.Outage += end.Sub(s.From)
		}
		end = s.From
	}
	return d
}

// endDrill ends the drill that is under way, if there is one, and takes its move back. Without a failure it has passed.
func (a *applier) endDrill(failure string) {
	if a.s.Chronicle.OpenDrill() == nil {
		return
	}
	d := a.measureDrill()
	if failure != "" && !d.Recovered.IsZero() {
		failure = fmt.Sprintf("%v after the takeover, %s", a.time.Sub(d.Recovered).Round(time.Second), failure)
	}
	d.Ended, d.With, d.Result, d.Error = a.time, nil, DrillFailed, shortened(failure)
	e := Event{Kind: "resource", Severity: "warning", Resource: d.Service, Text: fmt.Sprintf("the drill of %s has failed: %s", d.Service, d.Error)}
	if failure == "" {
		d.Result = DrillPassed
		e.Severity, e.Text = "", fmt.Sprintf("the drill of %s has passed: it was away for %v", d.Service, d.Outage.Round(time.Millisecond))
	}
	a.event(e)
	a.s.Moves = slices.DeleteFunc(slices.Clone(a.s.Moves), d.owns)
	if d.Kept && !slices.ContainsFunc(a.s.Moves, func(m Move) bool { return m.Resource == d.Service }) {
		_ = a.move(&Move{Resource: d.Service, Node: d.From}) // refused only if one of the two is gone
	}
}
