package api

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

// stateDirectory is where a node keeps its state.
const stateDirectory = "/var/lib/ha"

// Derive makes the view from the replicated state and the answering node's own.
func Derive(s *cluster.State, l *event.Local, extra []Warning, now time.Time) *Status {
	v := &Status{
		Cluster: s.Config.Name, Node: l.Node, Time: now, Index: s.Index, Revision: s.Revision,
		Quorate: l.Quorate, Leader: l.Leader, Lineage: s.Lineage.ID, Tickets: s.Tickets,
	}
	for _, m := range s.Moves {
		if m.Stays() {
			v.Moved = append(v.Moved, m)
		} else {
			v.Moves = append(v.Moves, m)
		}
	}
	if len(s.Members) == 0 { // no word of what is not there
		v.Warnings = extra
		return v
	}
	if !l.Quorate {
		v.AsOf = asOf(s, l, now)
	}
	s = asTheNodeKnows(s, l)
	for i := range s.Members {
		v.Nodes = append(v.Nodes, deriveNode(s, &s.Members[i], l))
	}
	var idle []string
	var unpromoted []Warning
	v.Resources, idle, unpromoted = resources(s, v.Nodes, now)
	if !v.Quorate || s.Stop != nil { // that explains it
		unpromoted = nil
	}
	for _, f := range s.Fencings {
		if f.Open() {
			v.Fencings = append(v.Fencings, f)
		}
	}
	ownCalls(v, l)
	if s.Stop != nil {
		v.Stop = &Stop{Done: s.HasStopped()}
		if !v.Stop.Done {
			v.Stop.Waits = s.Unstopped()
		}
	}
	v.Failures = failures(s)
	v.Devices = devices(s)
	v.Warnings = slices.Concat(awaited(l), warnings(s, v), impairments(s, l), away(s, v, idle), unpromoted, detached(s, v), linksDown(v), extra)
	v.Warnings = append(v.Warnings, Told(s, func(node string) bool { return node != l.Node && s.Member(node) != nil })...)
	v.Idle, v.Holds, v.Trial = idle, holds(s), s.Trial.Shown()
	v.Warnings = append(v.Warnings, deadlineWarnings(v)...)
	v.Warnings = leftBehind(l, v.Warnings)
	if l.Removed != "" {
		v.Warnings = []Warning{{
			Code: "removed", Severity: "error", Text: fmt.Sprintf("%s was removed from the cluster, says %s", l.Node, l.Removed),
			Hint: "to take part again: systemctl stop ha, empty " + stateDirectory + " and /etc/ha, then ha join with a new token (ha token on a member)",
		}}
	}
	if l.Forked != "" {
		v.Warnings = append([]Warning{{
			Code: "two-histories", Severity: "error", Text: l.Forked,
			Hint: "decide which side counts; on every node of the other one: systemctl stop ha (its services stop with it), empty " + stateDirectory +
				" and /etc/ha, then ha join with a token of the side that stays (ha token there)",
		}}, v.Warnings...)
	}
	return v
}

// awaited says for whom a node without quorum waits since it booted, and what to do.
func awaited(l *event.Local) (out []Warning) {
	if l.Quorate {
		return nil
	}
	for _, a := range l.Awaited {
		w := Warning{Code: "awaits", Severity: "warning", Text: fmt.Sprintf("since it booted %s waits for others before it decides anything: %s", l.Node, a.Why)}
		switch a.Sign {
		case event.SignRefuses:
			w.Hint = "start it there: systemctl start ha"
		case event.SignForeign:
			w.Hint = "if that cluster has taken the place of this one, empty " + stateDirectory + " and /etc/ha here, and let this host join"
		case event.SignNone:
			w.Hint = fmt.Sprintf("switch %s on; if it is gone for good, see 'ha quorum force --help'", a.Node)
			if a.Power == "on" {
				w.Hint = fmt.Sprintf("%s may well be serving: look at the cables, switches and firewalls between the two", a.Node)
			}
		}
		if a.Sign == event.SignNone && a.Power == "on" {
			w.Hint = fmt.Sprintf("look at the cables and switches between the two, and at 'ha status' on %s: it may be serving", a.Node)
		}
		if a.OtherHistory {
			w.Hint = "decide which history counts; on every node of the other one: systemctl stop ha, empty " + stateDirectory + ", systemctl start ha"
		}
		out = append(out, w)
	}
	return out
}

// asTheNodeKnows replaces what the state says of the answering node where that knows
// better: what its former boot ran has ended with that, and without quorum nobody can
// commit what it has stopped since.
func asTheNodeKnows(s *cluster.State, l *event.Local) *cluster.State {
	i := slices.IndexFunc(s.Members, func(m cluster.Member) bool { return m.Name == l.Node })
	if i < 0 {
		return s
	}
	now := *s
	now.Members = slices.Clone(s.Members)
	m := &now.Members[i]
	switch {
	case l.Incarnation.Boot != "" && m.Incarnation.Boot != "" && m.Incarnation.Boot != l.Incarnation.Boot:
		m.History, m.State, m.Detached = nil, cluster.NodeJoining, false
		m.Reason = "it has booted, and the cluster has not taken it back yet"
	case l.Own != nil:
		m.History = l.Own
	default:
		return s
	}
	return &now
}

// asOf returns when a node without quorum was last in contact with the cluster, or
// when the newest thing that its disk knows of happened.
func asOf(s *cluster.State, l *event.Local, now time.Time) time.Time {
	if l.Contact >= 0 {
		return now.Add(-l.Contact)
	}
	if len(s.Events) > 0 {
		return s.Events[len(s.Events)-1].Time
	}
	return time.Time{}
}

// nodeWord is a node's state in the words of Pacemaker's users.
func nodeWord(st cluster.NodeState) string {
	switch st {
	case cluster.NodeOnline, cluster.NodeLeaving:
		return "online"
	case cluster.NodeJoining:
		return "pending"
	case cluster.NodeLost:
		return "unclean"
	default:
		return "offline"
	}
}

func deriveNode(s *cluster.State, m *cluster.Member, l *event.Local) Node {
	n := Node{
		Name: m.Name, State: nodeWord(m.State), Since: m.Since, Reason: m.Reason, Leader: m.Name == l.Leader,
		Voter: m.Voter, Witness: m.Witness, Version: m.Version, Addresses: m.Links, Reachable: m.Name == l.Node, Detached: m.Detached, Suspect: s.Suspect(m),
	}
	n.Standby = NodeAttribute(&s.Config, m.Name, "standby") == "true"
	n.Maintenance = NodeAttribute(&s.Config, m.Name, "maintenance") == "true"
	for _, h := range m.History {
		if h.Active() {
			n.Running = append(n.Running, h.ID)
		}
	}
	for i := range s.Grants {
		if m.Name == l.Node && l.Own != nil { // it starts nothing now
			break
		}
		if g := &s.Grants[i]; slices.Contains(g.Holders, m.Incarnation) && (!m.MayRun(g.Instance) || slices.Contains(m.Unsure, g.Instance)) {
			n.Starting = append(n.Starting, g.Instance)
		}
	}
	if n.Unwatched = l.Unwatched(s, m); n.Unwatched {
		n.Reachable = l.Quorate && !m.Off() && m.State != cluster.NodeLost
	}
	cause := ""
	for _, p := range l.Peers {
		if p.Node != m.Name || n.Unwatched {
			continue
		}
		if n.Reachable = p.Reachable; p.Reason != "" {
			cause = ": " + p.Reason
		}
		for _, k := range p.Links {
			n.Links = append(n.Links, Link(k))
		}
	}
	if !l.Quorate && !n.Reachable && (n.State == "online" || n.State == "pending") {
		n.State, n.Reason = "unclean", fmt.Sprintf("%s has no quorum and does not hear it%s", l.Node, cause)
		if n.Unwatched {
			n.Reason = fmt.Sprintf("%s has no quorum, and only voters watch it", l.Node)
		}
	}
	return n
}

// NodeAttribute returns a permanent attribute of a node, "" if unset.
func NodeAttribute(cfg *cluster.Config, node, name string) string {
	for i := range cfg.Nodes {
		if strings.EqualFold(cfg.Nodes[i].Name, node) {
			return cluster.Value(cfg.Nodes[i].Attributes, name)
		}
	}
	return ""
}

// failures lists failed operations, newest first.
func failures(s *cluster.State) []Failure {
	var out []Failure
	for i := range s.Members {
		m := &s.Members[i]
		seen := map[string]bool{} // the newest entry and the last failure may be the same operation
		for j := range m.History {
			h := &m.History[j]
			for k := range h.Operations {
				e := &h.Operations[k]
				key := fmt.Sprintf("%s %s %d %d", h.ID, e.Operation, e.IntervalMS, e.CallID)
				if !e.Failed() || seen[key] {
					continue
				}
				seen[key] = true
				op := e.Operation
				if e.IntervalMS > 0 {
					op = fmt.Sprintf("%s every %s", op, time.Duration(e.IntervalMS)*time.Millisecond)
				}
				out = append(out, Failure{
					Resource: h.ID, Node: m.Name, Operation: op, RC: e.RC, Reason: e.ExitReason, Outcome: e.Outcome(), Time: time.Unix(e.LastRCChange, 0).UTC(),
					Count: m.Attribute(fmt.Sprintf("fail-count-%s#%s_%d", h.ID, e.Operation, e.IntervalMS)),
				})
			}
		}
	}
	sort.SliceStable(out, func(i, j int) bool { return out[i].Time.After(out[j].Time) })
	return out
}

// warnings are the troubles that the state itself shows.
func warnings(s *cluster.State, v *Status) []Warning {
	var out []Warning
	add := func(code, severity, text, hint string) {
		out = append(out, Warning{Code: code, Severity: severity, Text: text, Hint: hint})
	}
	if s.Stop != nil {
		hint := "a majority of its voters starts it again: systemctl start ha"
		if v.Stop.Waits != "" {
			hint = "it waits: " + v.Stop.Waits
		}
		add("cluster-stops", "warning", s.Stop.String(), hint)
	}
	if !v.Quorate {
		text := v.Node + " has no quorum: nothing new is started here"
		if !v.AsOf.IsZero() && len(s.Members) > 1 {
			text += ", and what other nodes do is shown as of " + v.AsOf.Format(time.DateTime)
		}
		var missing []string
		heard := 0
		for _, n := range v.Nodes {
			if n.Voter && !n.Reachable {
				missing = append(missing, n.Name)
			} else if n.Voter {
				heard++
			}
		}
		whom := strings.Join(missing, " or ")
		if needed := (heard+len(missing))/2 + 1 - heard; needed > 1 {
			whom = fmt.Sprintf("%d of the voters %s", needed, strings.Join(missing, ", "))
		}
		hint := "bring back " + whom + "; if that is impossible, see 'ha quorum force --help'"
		if len(missing) == 0 {
			hint = "all voters are heard: it should come back by itself in a moment"
		}
		if m := s.Member(v.Node); m != nil && m.State == cluster.NodeLost && (s.OpenFencing(m.Name) != nil || s.FencingFailed(m)) {
			hint = "the others are fencing it: it takes part again when it has rebooted, or when that fails and it has stopped its services"
		}
		add("no-quorum", "error", text, hint)
	}
	if s.Agreed().Fencing && len(s.Config.FenceDevices()) == 0 && len(s.Members) > 1 && s.Config.Watchdog == nil {
		add("no-fence-device", "error", "there is no fence device: nothing will be recovered from a lost node", "add a fence_device block and apply it")
	}
	if s.Config.Watchdog != nil && !fencesafety.Usable(&s.Config, s.Members) {
		watchdogWarnings(s, add)
	}
	if !s.Agreed().Fencing && len(s.Members) > 1 {
		add("fencing-disabled", "error", "fencing is disabled: a lost node's resources are recovered only after 'ha fence confirm'", "set fencing = true and add a fence_device")
	}
	voters := 0
	for i := range s.Members {
		if s.Members[i].Voter {
			voters++
		}
	}
	for i := range s.Members {
		m := &s.Members[i]
		switch until := suspectUntil(s, m, v.Time); {
		case m.State != cluster.NodeLost:
		case !until.IsZero() && v.Quorate:
			add("node-lost", "error", suspectText(m, until, v.Time), "")
		case s.OpenFencing(m.Name) != nil:
			add("node-lost", "error", fmt.Sprintf("%s is lost and being fenced", m.Name), "")
		case m.WatchdogTimeout > 0 && v.Quorate && voters > 2: // time decides nothing between two
			add("node-lost", "error", fmt.Sprintf("%s is lost: its watchdog resets it within %s of its last contact, and then what it ran is recovered", m.Name, m.Lease+m.WatchdogTimeout), "")
		default:
			add("node-lost", "error", fmt.Sprintf("%s is lost: what it runs is unknown", m.Name),
				fmt.Sprintf("once you made sure that it is off: ha fence confirm %s", m.Name))
		}
	}
	for i := range s.Members {
		if m := &s.Members[i]; m.State == cluster.NodeLeaving && !s.MayDetach(m) {
			if alone := s.LeftAlone(m.Name, v.Time); alone.Why() != "" {
				add("cannot-leave", "error", alone.Why(), alone.Remedy())
			}
		}
	}
	for i := range s.Culprits {
		if c := &s.Culprits[i]; c.Blocked != "" {
			out = append(out, Warning{Code: "blocked", Object: c.Resource, Severity: "error", Text: c.Text(), Hint: c.Remedy()})
		}
	}
	out = append(out, crashLoopWarnings(s, v.Time)...)
	linkWarnings(s, add)
	out = append(out, degraded(s)...)
	out = append(out, fenceWarnings(s, v)...)
	out = append(out, alertWarnings(s)...)
	if failed := lastFencing(s); failed != nil {
		add("fencing-failed", "error", fmt.Sprintf("fencing %s failed: %s", failed.Target.Node, failed.Error),
			fmt.Sprintf("check the device, or make sure that it is off and say so: ha fence confirm %s", failed.Target.Node))
	}
	options := s.Config.At(v.Time).Cluster()
	if options.Maintenance {
		add("maintenance", "warning", "maintenance mode: no resource is managed", "")
	}
	if options.StopAll {
		add("stop-all", "warning", "all resources are to be stopped (stop_all_resources)", "")
	}
	for _, p := range config.OnCondition(&s.Config) {
		add("condition", "warning", p.At+": "+p.Text+"; the safest value holds", p.Hint)
	}
	for _, p := range config.CheckOrders(&s.Config) { // which an older version accepted
		add("circular-order", "error", p.At+": "+p.Text, p.Hint)
	}
	for _, p := range config.CheckOptionalOrders(&s.Config) {
		add("circular-order", "warning", p.At+": "+p.Text, p.Hint)
	}
	return append(out, unactedWarnings(&s.Config)...)
}

// unactedWarnings are what people could rely on and the cluster does not act on, by
// kind: nobody must believe that a bundle will be started.
func unactedWarnings(cfg *cluster.Config) (out []Warning) {
	said := config.Unacted(cfg)
	by := map[string][]string{} // who says so, by what is to be known of it
	for _, p := range said {
		by[p.Text] = append(by[p.Text], p.At)
	}
	for _, p := range said {
		if objects := by[p.Text]; objects != nil {
			out = append(out, Warning{Code: "not-acted-on", Severity: "warning", Text: strings.Join(objects, ", ") + ": " + p.Text, Hint: p.Hint})
			delete(by, p.Text)
		}
	}
	return out
}

// linkWarnings name the nodes that a failure cuts off which others survive. A witness runs
// nothing, and is often far away.
func linkWarnings(s *cluster.State, add func(code, severity, text, hint string)) {
	most := 0
	for i := range s.Members {
		m := &s.Members[i]
		most = max(most, len(m.Links))
		for k, address := range m.Links {
			if first := slices.Index(m.Links, address); first < k {
				add("double-link", "warning", fmt.Sprintf("links %d and %d of %s are one and the same: the removal of a link is not finished", first+1, k+1, m.Name),
					fmt.Sprintf("if that command was interrupted, repeat it: ha link remove %d", first+1))
			}
		}
	}
	for i := range s.Members {
		if m := &s.Members[i]; len(m.Links) > 0 && len(m.Links) < most && !m.Witness {
			add("few-links", "warning", fmt.Sprintf("%s uses %d of %d links: it may be lost, and fenced, by a failure that other nodes survive", m.Name, len(m.Links), most),
				"connect it to the other networks, then say for each: ha link add "+m.Name+"=ADDRESS")
		}
	}
}

// watchdogWarnings are those of a cluster that relies on watchdogs alone.
func watchdogWarnings(s *cluster.State, add func(code, severity, text, hint string)) {
	voters := 0
	for i := range s.Members {
		m := &s.Members[i]
		if m.Voter {
			voters++
		}
		if m.State == cluster.NodeOnline && m.WatchdogTimeout == 0 {
			add("no-watchdog", "error", fmt.Sprintf("the watchdog of %s is not armed: nothing will be recovered from it if it is lost", m.Name),
				fmt.Sprintf("see the daemon's log on %s: is there %s, and does nothing else hold it? Policies other than stop and fence do not use it", m.Name, s.Config.Watchdog.Device))
		}
	}
	if voters == 2 {
		add("watchdog-pair", "error", "watchdogs do not help two voters: neither knows whether the other gives up first",
			"add a fence_device, a third node or a witness")
	}
}

// lastFencing returns the newest fencing of a still lost node if it failed.
func lastFencing(s *cluster.State) *cluster.Fencing {
	for i := len(s.Fencings) - 1; i >= 0; i-- {
		f := &s.Fencings[i]
		m := s.Member(f.Target.Node)
		if f.Result == cluster.FencingFailed && m != nil && m.State == cluster.NodeLost && m.Incarnation == f.Target && !f.Void {
			return f
		}
	}
	return nil
}
