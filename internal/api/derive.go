package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/status"
)

// stateDirectory is where a node keeps its state.
const stateDirectory = "/var/lib/ha"

// Derive returns the status of a state, with its warnings.
func Derive(s *cluster.State, l *event.Local, extra []Warning, now time.Time) *Status {
	return StatusOf(status.Of(s, l, now), extra)
}

// StatusOf adds the warnings to a view. extra are those that only the daemon can see.
func StatusOf(view *status.View, extra []Warning) *Status {
	v, s, l := new(view.Status), view.State, view.Local
	if len(s.Members) == 0 {
		v.Warnings = extra
		return v
	}
	v.Warnings = slices.Concat(awaited(l), warnings(s, v), impairments(view), away(s, v, v.Idle), unpromoted(view), detached(s, v), linksDown(v), extra)
	v.Warnings = append(v.Warnings, Told(s, func(node string) bool { return node != l.Node && s.Member(node) != nil })...)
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
		if m := &s.Members[i]; len(m.Links) > 0 && len(m.Links) < most && !s.IsWitness(m) {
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

// degraded warns of what runs, but not as it should, by the word of its agent.
func degraded(s *cluster.State) (out []Warning) {
	for i := range s.Members {
		m := &s.Members[i]
		for j := range m.History {
			if e := m.History[j].Newest(); e != nil && e.Degraded() {
				out = append(out, Warning{Code: "degraded", Severity: "warning", Text: fmt.Sprintf("%s on %s runs, but not as it should: %s", m.History[j].ID, m.Name, e.Outcome())})
			}
		}
	}
	return out
}
