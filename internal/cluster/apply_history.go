package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Infinity is the text form of the largest score and fail count.
const Infinity = "INFINITY"

// ownHistory returns m's history of a resource for changing, or nil.
func (a *applier) historyOf(m *Member, resource string, create bool) *ResourceHistory {
	a.histories(m)
	i, found := slices.BinarySearchFunc(m.History, resource, func(h ResourceHistory, id string) int { return compareText(h.ID, id) })
	if !found {
		if !create {
			return nil
		}
		m.History = slices.Insert(m.History, i, ResourceHistory{ID: resource})
	}
	m.History[i].Operations = slices.Clone(m.History[i].Operations)
	return &m.History[i]
}

// histories returns m's histories for changing.
func (a *applier) histories(m *Member) []ResourceHistory {
	if !a.ownHistory[m.Name] {
		m.History = slices.Grow(slices.Clip(m.History), 1) // a copy, with room for the next insertions
		if a.ownHistory == nil {
			a.ownHistory = map[string]bool{}
		}
		a.ownHistory[m.Name] = true
	}
	return m.History
}

// report replaces a joining member's history by what its daemon has found, and adapts its grants to that.
func (a *applier) report(c *Report) *Rejection {
	m := a.member(c.Incarnation.Node)
	if m == nil || m.Incarnation != c.Incarnation {
		return reject(RefusedConflict, "report of %s: incarnation %d is not its newest", c.Incarnation.Node, c.Incarnation.Counter)
	}
	if m.State != NodeJoining {
		return reject(RefusedConflict, "report of %s: it is %s, not joining", m.Name, m.State)
	}
	unsure := a.unreported(m, c)
	before := *m
	m.History = slices.Clone(c.History)
	for i := range m.History { // a daemon does not know how to stop what was removed
		m.History[i].Stop, m.History[i].Dependencies = nil, nil
		if h := before.HistoryOf(m.History[i].ID); h != nil {
			m.History[i].Stop, m.History[i].Dependencies, m.History[i].Stale = h.Stop, h.Dependencies, h.Stale && !m.History[i].Active()
		}
	}
	slices.SortStableFunc(m.History, func(x, y ResourceHistory) int { return compareText(x.ID, y.ID) })
	a.reportedFailures(&before, m)
	a.reportedRoles(&before, m)
	m.Reported, m.Unsure, m.Declined = true, unsure, nil
	m.LastCall = max(m.LastCall, c.LastCall)
	for _, r := range c.Running {
		// Active or in flight, though the history does not say so (it was erased).
		if name := a.s.historyName(r.Instance); !m.MayRun(r.Instance) && !slices.Contains(m.Unsure, name) {
			m.Unsure = append(m.Unsure, name)
		}
	}

	for i := range a.s.Grants {
		g := &a.s.Grants[i]
		if len(g.Holders) > 1 && g.Holders[0].Node == m.Name && !slices.ContainsFunc(c.Running, func(r Running) bool { return r.Instance == g.Instance && r.InFlight == "migrate_to" }) {
			a.sourceGone(a.s.historyName(g.Instance))
		}
	}
	// Grants of this boot pass on to what is active; the others end.
	active := func(g *Grant) bool {
		if a.s.FormatInUse() >= FormatDeadServers && a.s.MayRelaunch(m, g.Resource) {
			return true
		}
		return m.MayReceive(g.Instance) || slices.Contains(unsure, a.s.historyName(g.Instance)) || slices.ContainsFunc(c.Running, func(r Running) bool {
			return r.Instance == g.Instance || !a.s.Exclusive(g.Instance) && ConfiguredID(r.Instance) == g.Resource
		})
	}
	a.dropHolders(func(g *Grant, h Incarnation) bool {
		return h.Node == m.Name && h.Boot == m.Incarnation.Boot && !active(g)
	})
	grants := a.grants()
	for i := range grants {
		for k, h := range grants[i].Holders {
			if h.Node == m.Name && h != m.Incarnation {
				grants[i].Holders = slices.Clone(grants[i].Holders)
				grants[i].Holders[k] = m.Incarnation
			}
		}
	}
	for _, r := range c.Running {
		a.adopt(m, r.Instance, r.Role)
	}
	return nil
}

// unreported returns the resources that may run on m although its report has no history of them. They
// stay granted until a probe. Those are the ones that may run by the former history, and, if the
// daemon has lost the records of its boot, all that it was allowed to start (SAFETY.md#operation-records).
func (a *applier) unreported(m *Member, c *Report) (unsure []string) {
	hasLostRecords := c.Lost && a.s.FormatInUse() >= FormatLostRecords
	mayRun := func(instance string) bool { return hasLostRecords || m.MayRun(instance) }
	isReported := func(name string) bool {
		return slices.ContainsFunc(c.History, func(h ResourceHistory) bool { return h.ID == name })
	}
	add := func(name string) {
		if !slices.Contains(unsure, name) {
			unsure = append(unsure, name)
		}
	}
	for i := range a.s.Grants {
		g := &a.s.Grants[i]
		name := a.s.historyName(g.Instance)
		isOfThisBoot := slices.ContainsFunc(g.Holders, func(h Incarnation) bool { return h.Node == m.Name && h.Boot == m.Incarnation.Boot })
		if isOfThisBoot && !isReported(name) && !isReported(g.Instance) && mayRun(g.Instance) {
			add(name)
		}
	}
	for _, g := range m.Gates { // A revoked address has no grant.
		for _, name := range g.Parts {
			if m.Revoked(name) && !isReported(name) && mayRun(name) && a.s.Config.FindResource(name) != nil {
				add(name)
			}
		}
	}
	return unsure
}

// reportedFailures adds an event for each failure that is first known from a report, such as
// that of an operation which spanned a restart of the daemon.
func (a *applier) reportedFailures(before, m *Member) {
	if a.s.FormatInUse() < FormatInterruptions {
		return
	}
	for _, h := range m.History {
		var seen []HistoryEntry
		if old := before.HistoryOf(h.ID); old != nil {
			seen = slices.Clone(old.Operations)
		}
		for _, e := range h.Operations {
			same := func(o HistoryEntry) bool { return o.CallID == e.CallID && o.LastRun == e.LastRun }
			if e.Failed() && !slices.ContainsFunc(seen, same) {
				failed := &HistoryChange{Incarnation: m.Incarnation, Resource: h.ID, Agent: h.Agent, Entry: e}
				a.historyEvent(m, failed)
				a.notifyOfResult(failed)
				seen = append(seen, e)
			}
		}
	}
}

// reportedRoles likewise adds an event for each resource that was found in another role.
func (a *applier) reportedRoles(before, m *Member) {
	if a.s.FormatInUse() < FormatReportedRoles {
		return
	}
	for _, h := range m.History {
		old := before.HistoryOf(h.ID)
		if old == nil || old.presence() == h.presence() || h.Newest() == nil || h.Newest().Failed() {
			continue
		}
		if h.Newest().FoundDead() && a.shouldRun(m, old) {
			a.tellOfDeath(m, h.ID)
			continue
		}
		role := map[Presence]string{Absent: "stopped", Present: "running", Primary: "promoted"}[h.presence()]
		a.event(Event{Kind: "resource", Node: m.Name, Resource: h.ID, Text: fmt.Sprintf("%s was found %s on %s", h.ID, role, m.Name)})
	}
}

// shouldRun reports whether nothing explains the end of a resource: no stop, revocation, migration or maintenance.
func (a *applier) shouldRun(m *Member, h *ResourceHistory) bool {
	id := ConfiguredID(h.ID)
	v := a.s.Agreed().ServiceOf(id)
	if v == nil || v.Stopped || m.Revoked(id) || !h.Active() {
		return false
	}
	hasTwoHolders := slices.ContainsFunc(a.s.Grants, func(g Grant) bool { return g.Instance == h.ID && len(g.Holders) > 1 })
	if hasTwoHolders || h.Newest().Operation == "migrate_to" {
		return false
	}
	return !slices.ContainsFunc(a.s.LeftAlone(m.Name, a.time).Instances, func(instance string) bool { return ConfiguredID(instance) == id })
}

// tellOfDeath warns of a resource that has ended while no monitor ran.
func (a *applier) tellOfDeath(m *Member, name string) {
	text := fmt.Sprintf("%s was found stopped on %s", name, m.Name)
	a.event(Event{Kind: "resource", Severity: "warning", Node: m.Name, Resource: name, Text: text})
	a.notify(Notice{
		Kind: NoticeResource, Code: operationFailed, Object: name, Node: m.Name, Severity: "warning", Summary: text,
		Details: map[string]string{"rsc": name, "task": "monitor", "interval": "0", "desc": "not running", "status": "0", "rc": "7", "target_rc": "0", "exec_time": "0"},
	})
}

// historyName is the name that histories keep an instance under: those of an
// anonymous clone stand for each other.
func (s *State) historyName(instance string) string {
	if s.Exclusive(instance) {
		return instance
	}
	return ConfiguredID(instance)
}

// history records one result.
func (a *applier) history(c *HistoryChange) *Rejection {
	m := a.member(c.Incarnation.Node)
	switch {
	case m == nil || m.Incarnation != c.Incarnation:
		return reject(RefusedConflict, "result from %s: incarnation %d is not its newest", c.Incarnation.Node, c.Incarnation.Counter)
	case !m.Reported || !m.IsUp():
		return reject(RefusedConflict, "result from %s: it is %s", m.Name, m.State)
	case c.Resource == "" || c.Entry.Operation == "":
		return reject(RefusedInvalid, "result from %s: names no resource or operation", m.Name)
	case c.Entry.CallID <= m.LastCall:
		return reject(RefusedConflict, "result %d from %s was recorded already", c.Entry.CallID, m.Name)
	}
	m.LastCall = c.Entry.CallID
	if c.Cancelled {
		if h := a.historyOf(m, c.Resource, false); h != nil {
			active := h.Active()
			h.Operations = slices.DeleteFunc(h.Operations, func(e HistoryEntry) bool {
				return e.Operation == c.Entry.Operation && e.IntervalMS == c.Entry.IntervalMS && e.IntervalMS > 0
			})
			if active && !h.Active() && !slices.Contains(m.Unsure, h.ID) {
				// All else was erased: what it monitored runs on, though nothing says so.
				m.Unsure = append(slices.Clone(m.Unsure), h.ID)
			}
		}
		return nil
	}
	if slices.Contains(m.Unsure, c.Resource) && c.Entry.Status != StatusCancelled && c.Entry.Operation != "notify" {
		m.Unsure = slices.DeleteFunc(slices.Clone(m.Unsure), func(name string) bool { return name == c.Resource })
	}
	if c.Entry.Operation == "migrate_to" {
		a.sourceDone(c.Resource, a.s.Transition)
	}
	switch {
	case c.Declined:
		a.declined(m, c)
	case c.Entry.Operation == "stop" && c.Entry.Status != StatusCancelled:
		a.forgetDeclines(m.Name, func(resource string) bool { return resource == c.Resource })
	}
	a.arrived(m, c)
	h := a.historyOf(m, c.Resource, true)
	h.Agent = c.Agent
	a.noteCrash(m, h, c)
	a.noteFailedRecovery(m, h, c)
	a.noteStart(m, c)
	known, repeated := h.ConfirmedBy(&c.Entry), a.repeatsFailedStart(m, h, c)
	retriesRevokedStop := m.Revoked(c.Resource) && c.Entry.Failed() && m.CannotStop(c.Resource) // That goes on indefinitely.
	repeated = repeated || retriesRevokedStop
	if h.Record(a.withProbeTime(c.Entry)); known {
		return nil
	}
	if c.FailCount {
		a.countFailure(m, c)
	}
	if c.Entry.Operation == "stop" && c.Entry.Failed() && !a.closeGate(m, c.Resource) {
		a.stopFailed(m, ConfiguredID(c.Resource))
	}
	a.historyGrants(m, c)
	if !repeated {
		a.historyEvent(m, c.AsRun())
		a.notifyOfResult(c.AsRun())
	}
	return nil
}

// usualCommitDelay is how long after its end a result is logged, with the rounding of its time to seconds.
const usualCommitDelay = 2 * time.Second

// withProbeTime dates a failed probe by the leader's clock, if it seems much older. Such a failure has
// no fail count, so it would otherwise expire at once, and every plan would only repeat the probe.
func (a *applier) withProbeTime(e HistoryEntry) HistoryEntry {
	isFailedProbe := e.isProbe() && e.Failed()
	ended := time.Unix(e.LastRCChange, 0).Add(e.Took())
	if isFailedProbe && a.time.Sub(ended) > usualCommitDelay && a.s.FormatInUse() >= FormatProbeTimes {
		e.LastRCChange = a.time.Unix()
	}
	return e
}

// reportedRetries is how many failed starts in a row get events and alerts.
const reportedRetries = 3

// repeatsFailedStart reports whether a result is a further failed start of a stateless instance, or
// the stop after one. Those go on forever, and would flood the event log and the alerts.
func (a *applier) repeatsFailedStart(m *Member, h *ResourceHistory, c *HistoryChange) bool {
	if a.s.FormatInUse() < FormatQuietRetries || !a.s.Agreed().RetriesStart(c.Resource) {
		return false
	}
	starts := Counter{Instance: c.Resource, Operation: "start"}
	if count, _ := strconv.Atoi(m.FailCount(starts)); count < reportedRetries || a.time.Sub(m.LastFailure(starts)) > time.Minute {
		return false
	}
	failedStart := func(e *HistoryEntry) bool { return e != nil && e.Operation == "start" && e.Failed() }
	cleansUpAfterOne := c.Entry.Operation == "stop" && !c.Entry.Failed() && failedStart(h.Newest())
	return failedStart(&c.Entry) || cleansUpAfterOne
}

// countFailure sets the attributes that count failures.
func (a *applier) countFailure(m *Member, c *HistoryChange) {
	key := Counter{c.Resource, c.Entry.Operation, c.Entry.IntervalMS}.key()
	count := Infinity
	if old := m.Attribute("fail-count-" + key); !c.Fatal && old != Infinity {
		n, _ := strconv.Atoi(old)
		count = strconv.Itoa(n + 1)
	}
	m.setAttribute("fail-count-"+key, count)
	m.setAttribute("last-failure-"+key, strconv.FormatInt(a.time.Unix(), 10))
}

// historyGrants adapts the grants to a result. A demotion ends the grant of the promoted role, and a
// resource that a probe finds active is granted to that node.
func (a *applier) historyGrants(m *Member, c *HistoryChange) {
	e := &c.Entry
	switch {
	case c.Instance == "":
	case e.Operation == "start" && e.Unordered() && a.s.FormatInUse() >= FormatStateless: // A node starts stateless resources itself. Even a failed start needs a stop.
		a.adopt(m, c.Instance, GrantStarted)
	case e.Status != StatusDone:
	case e.Operation == "demote" && e.RC == CodeOK:
		if g := a.s.GrantFor(c.Instance, m.Name); g != nil && g.Role == GrantPromoted {
			grants := a.grants()
			grants[slices.IndexFunc(grants, func(o Grant) bool { return o.ID == g.ID })].Role = GrantStarted
		}
	case e.isProbe() && e.monitorReturned(CodeOK, CodeDegraded):
		a.adopt(m, c.Instance, GrantStarted)
	case e.isProbe() && e.monitorReturned(CodePromoted, CodeDegradedPromoted):
		a.adopt(m, c.Instance, GrantPromoted)
	}
}

func (c *HistoryChange) failureText() string {
	verb := "failed"
	if c.Entry.Status == StatusTimeout {
		verb = "timed out"
	}
	return fmt.Sprintf("%s of %s %s on %s: %s", c.Entry.Operation, cmp.Or(c.Instance, c.Resource), verb, c.Incarnation.Node, c.Entry.Outcome())
}

// historyEvent logs the operations that change a resource, and all failures.
func (a *applier) historyEvent(m *Member, c *HistoryChange) {
	e := &c.Entry
	name := c.Instance
	if name == "" {
		name = c.Resource
	}
	details := map[string]string{OfOperation: e.Operation}
	if e.Failed() {
		failed := Event{Kind: "resource", Severity: "warning", Node: m.Name, Resource: name, Details: details, Text: c.failureText()}
		if c.Agent.IsFence() { // told long before the device is needed
			failed.Kind, failed.Severity, failed.Text = "fencing", "error", fmt.Sprintf("fence device %s does not work: %s", name, failed.Text)
		}
		a.event(failed)
		return
	}
	if e.Degraded() {
		a.event(Event{Kind: "resource", Severity: "warning", Node: m.Name, Resource: name, Text: fmt.Sprintf("%s on %s runs, but not as it should: %s", name, m.Name, e.Outcome())})
	}
	done, ok := map[string]string{
		"start": "started on", "stop": "stopped on", "promote": "promoted on", "demote": "demoted on",
		"migrate_from": "migrated to", "reload": "reloaded on", "reload-agent": "reloaded on",
	}[e.Operation]
	if ok && e.Status == StatusDone {
		text := fmt.Sprintf("%s %s %s", name, done, m.Name)
		if began := time.Unix(e.LastRun, 0).UTC(); e.Unordered() && e.LastRun > 0 {
			text += began.Format(" at 15:04:05 MST") + ", without a leader" // the event has the later time of its commit
		}
		a.event(Event{Kind: "resource", Node: m.Name, Resource: name, Details: details, Text: text})
	}
}

// forget erases history, or with Failcount only failures.
func (a *applier) forget(c *HistoryForget) *Rejection {
	if c.Node != "" && a.s.Member(c.Node) == nil {
		return reject(RefusedNotFound, "there is no node %s", c.Node)
	}
	if c.Repaired {
		if no := a.trustAgain(c.Resource); no != nil {
			return no
		}
	}
	for i := range a.s.Members {
		if c.Node != "" && a.s.Members[i].Name != c.Node || a.s.Members[i].Detached { // nobody could look again there
			continue
		}
		m := a.member(a.s.Members[i].Name)
		if c.Requested != "" {
			a.forgetDeclines(m.Name, func(resource string) bool { return matchesResource(resource, c.Resource) })
			m.forgetFailedStart(c.Resource)
		}
		if !c.Failcount {
			a.forgetHistories(m, c.Resource)
		} else {
			for _, h := range m.History {
				if matchesResource(h.ID, c.Resource) && slices.ContainsFunc(h.Operations, func(e HistoryEntry) bool { return e.Failed() }) {
					own := a.historyOf(m, h.ID, true)
					own.Operations = slices.DeleteFunc(own.Operations, func(e HistoryEntry) bool { return e.Failed() })
					if h.Active() && !own.Active() && !slices.Contains(m.Unsure, h.ID) {
						m.Unsure = append(slices.Clone(m.Unsure), h.ID) // a failed stop, or start
					}
				}
			}
		}
		m.deleteAttributes(func(name string) bool {
			rest, isCount := strings.CutPrefix(name, "fail-count-")
			if !isCount {
				if rest, isCount = strings.CutPrefix(name, "last-failure-"); !isCount {
					return false
				}
			}
			resource, _, _ := strings.Cut(rest, "#")
			return matchesResource(resource, c.Resource)
		})
	}
	if c.Requested != "" {
		a.cleanedUp(c)
	}
	return nil
}

// forgetHistories erases what m knows of a resource; "" is all. What may be active by it
// has to be looked for.
func (a *applier) forgetHistories(m *Member, resource string) {
	from := 0
	if resource != "" { // its name comes before those of its instances
		from, _ = slices.BinarySearchFunc(m.History, resource, func(h ResourceHistory, id string) int { return compareText(h.ID, id) })
	}
	for i := from; i < len(m.History) && strings.HasPrefix(m.History[i].ID, resource); {
		h := &m.History[i]
		if !matchesResource(h.ID, resource) {
			i++
			continue
		}
		if h.Active() && !slices.Contains(m.Unsure, h.ID) {
			m.Unsure = append(slices.Clone(m.Unsure), h.ID)
		}
		if slices.Contains(m.Unsure, h.ID) && IsOrphan(a.s, h) && a.s.FormatInUse() >= FormatErasedHistory {
			a.histories(m)[i].Operations = nil // nothing else says which agent stops what was removed
			i++
			continue
		}
		m.History = slices.Delete(a.histories(m), i, i+1)
	}
}

// matchesResource tells whether a history name belongs to the resource that was
// asked for: "" is all, "web" is also "web:0".
func matchesResource(name, wanted string) bool {
	return wanted == "" || name == wanted || ConfiguredID(name) == wanted
}

// Remembers reports whether the state has a history or a failure of a resource or instance, which
// need not be configured any more.
func (s *State) Remembers(id string) bool {
	counts := func(p NVPair) bool {
		c, is := parseFailCount(p)
		return is && matchesResource(c.Instance, id)
	}
	return slices.ContainsFunc(s.Culprits, func(c Culprit) bool { return matchesResource(c.Resource, id) }) ||
		slices.ContainsFunc(s.Members, func(m Member) bool {
			return slices.ContainsFunc(m.Attributes, counts) ||
				slices.ContainsFunc(m.History, func(h ResourceHistory) bool { return matchesResource(h.ID, id) })
		})
}
