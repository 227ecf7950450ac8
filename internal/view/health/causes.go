package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// causes explains why services are down. It reads grants and failures once for all of them.
type causes struct {
	*facts
	missingNodes string          // ", while b is in standby"
	lost         *cluster.Member // one that is not fenced yet, or nil

	// By service.
	held, starting map[string]string // the node
	stopping       map[string]*client.Instance
	failed         map[string]*client.Failure
	explained      map[string]*headline
	underWay       map[string]bool // nil until planned needs it
}

func (f *facts) causes() *causes {
	if f.knownCauses == nil {
		f.knownCauses = f.readCauses()
	}
	return f.knownCauses
}

func (f *facts) readCauses() *causes {
	c := &causes{facts: f, held: map[string]string{}, starting: map[string]string{}, stopping: map[string]*client.Instance{}, failed: map[string]*client.Failure{}, explained: map[string]*headline{}}
	if missing := f.places().missing; missing != nil {
		c.missingNodes = ", while " + strings.Join(missing, ", ")
	}
	if i := slices.IndexFunc(f.State.Members, func(m cluster.Member) bool { return m.State == cluster.NodeLost }); i >= 0 {
		c.lost = &f.State.Members[i]
	}
	for _, g := range f.State.Grants {
		switch service, m := f.serviceOf(g.Resource), f.State.Member(g.Holders[0].Node); {
		case m == nil, f.State.Bypasses(m, g.Resource):
		case m.State == cluster.NodeLost || m.Cut:
			c.held[service] = m.Name
		case !m.MayRun(g.Instance), g.Role == cluster.GrantPromoted && !m.MayBePromoted(g.Instance):
			c.starting[service] = m.Name
		}
	}
	for _, p := range f.Primitives {
		if i := slices.IndexFunc(p.On, func(i client.Instance) bool { return i.Stopping }); i >= 0 {
			c.stopping[p.Service] = &p.On[i]
		}
	}
	for i, x := range slices.Backward(f.Failures) { // the newest stays
		if x.Operation == "start" || x.Operation == "stop" {
			c.failed[f.serviceOf(x.Resource)] = &f.Failures[i]
		}
	}
	return c
}

func (c *causes) of(service string) *headline {
	if c.explained[service] == nil {
		c.explained[service] = c.explain(service)
	}
	return c.explained[service]
}

func (c *causes) explain(service string) *headline {
	h := &headline{one: "is", many: "are", after: " down."}
	record := c.State.Chronicle.Service(c.State.Agreed().ServiceOf(service))
	blockedVolume := c.blockedVolumeBelow(service)
	switch failed, stopping := c.failed[service], c.stopping[service]; {
	case c.held[service] != "":
		c.awaitsNode(h, service, c.State.Member(c.held[service]))
	case blockedVolume != nil:
		h.detail, h.remedy, h.fix = blockedVolume.text, blockedVolume.hint, blockedVolume.fix
	case stopping != nil && (stopping.Failed != "" || record.Now().State == cluster.SpanUnplanned):
		h.after, h.detail = " down, and being stopped on "+stopping.Node+".", record.Now().Why
	case stopping != nil && stopping.Role == "promoted":
		h.after, h.detail = " being demoted on "+stopping.Node+".", record.Now().Why
	case stopping != nil:
		h.after, h.detail = " stopping on "+stopping.Node+".", record.Now().Why
	case c.starting[service] != "" && c.mayAwaitLost(service): // the state does not show whether the start has been issued
		h.after, h.fix = " down, and due to start on "+c.starting[service]+".", c.confirmation(c.lost)
		h.detail = "the start may have to wait until " + c.lost.Name + " is fenced"
	case c.starting[service] != "" && record.Now().State == cluster.SpanUnplanned:
		h.after, h.detail = " down, and starting on "+c.starting[service]+".", record.Now().Why
	case c.starting[service] != "":
		h.after, h.detail = " starting on "+c.starting[service]+".", record.Now().Why
	case failed != nil:
		h.detail, h.fix = fmt.Sprintf("%s of %s failed on %s: %s", failed.Operation, failed.Resource, failed.Node, failed.Outcome), cleanup(service)
		if failed.Operation == "stop" { // A cleanup alone would repeat it.
			h.remedy = BlockedRemedy(c.State, failed.Resource, failed.Node) + ", then run: " + h.fix.Command
		}
		if c.stoppedByLastChange(record) {
			h.remedy = ""
			h.after, h.fix = " down since the last change of the configuration.", &client.Mend{Command: "ha config rollback", Order: "rollback"}
		}
	case c.State.Restarting(service):
		h.after = " being restarted."
	case c.missingImage(service) != "":
		h.detail = c.missingImage(service)
	case c.Database(service) != nil && c.Database(service).Why != "":
		h.detail = c.Database(service).Why
	default:
		h.detail, h.unexplained = record.Now().Why, true
	}
	h.recovering = h.fix == nil && c.isUnderWay(service)
	return h
}

// isUnderWay reports whether the cluster is taking a step that is to end the outage of a service.
func (c *causes) isUnderWay(service string) bool {
	if d := c.Database(service); d != nil && d.State != client.DatabaseUnknown {
		stored := c.State.Database(d.Resource)
		keepsFailing := cluster.PromotionKeepsFailing(stored, stored.Record.Primary.Node)
		return d.State == client.DatabasePromoting && !keepsFailing || d.State == client.DatabaseCreating
	}
	return c.held[service] != "" || c.stopping[service] != nil || c.starting[service] != "" || c.State.Restarting(service)
}

// startingText joins a primitive and the nodes that have its grant.
func (c *causes) startingText(planned bool) string {
	switch {
	case planned:
		return " is starting on "
	case c.lost != nil:
		return " is down, and due to start on "
	}
	return " is down, and starting on "
}

func (c *causes) awaitsFencing(h *headline, m *cluster.Member) {
	node, stage := m.Name, c.stageOf(m)
	switch h.fix = c.confirmation(m); stage {
	case suspected:
		h.after, h.detail = " on "+node+", which is unreachable.", "unless "+node+" returns, the failover begins "+c.fencingBegins(m)
	case awaitsWatchdog:
		h.after, h.detail = " failing over.", node+" is lost: the recovery begins "+c.watchdogEnd(m)+", when the wait for its watchdog ends"
	case beingFenced:
		h.after, h.detail = " failing over.", node+" is lost: the other nodes are fencing it"
	case returned:
		h.after, h.detail = " failing over.", node+stageTexts[stage]
	case fencingOverdue:
		h.after, h.detail = " down: the fencing of "+node+" is overdue.", "check its fence device; or power "+node+" off manually, then confirm that"
	default:
		h.after, h.detail = " presumed down, and not recovered until you intervene.", node+stageTexts[stage]+": verify that it is off, then confirm that"
	}
}

// stoppedByLastChange reports whether the last change of the configuration has stopped a service,
// which has not run since.
func (c *causes) stoppedByLastChange(r *cluster.Record) bool {
	if r == nil || len(r.Spans) < 2 || r.Spans[len(r.Spans)-2].Code != cluster.OutageReconfigured {
		return false
	}
	e := c.lastChange()
	if e == nil {
		return false
	}
	// The span's start is computed from a duration in milliseconds, on another node's clock.
	delay := r.Spans[len(r.Spans)-2].From.Sub(e.Time)
	return e.Time.Before(r.Now().From) && delay > -time.Second && delay < time.Minute
}

// lastChange returns the event of the last change of the configuration, nil if none is on record.
func (c *causes) lastChange() *cluster.Event {
	for _, e := range slices.Backward(c.State.Chronicle.Orders) {
		if e.ChangesConfig() {
			return &e
		}
	}
	return nil
}
