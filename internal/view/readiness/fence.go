package readiness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/fencing"
)

// usualFencing is about what the management board of a server takes to cut its power.
const usualFencing = 5 * time.Second

// way is a route of fencing with what is known of its devices.
type way struct {
	fencing.Route
	devices []string
	broken  string           // why it does not work, whoever calls
	failed  time.Time        // when it failed to fence the node, unless it was repaired since
	barred  map[Place]string // why a node cannot call a device
	// delay is the head start of the target, and random the most that chance adds to it.
	delay, random time.Duration
	takes         time.Duration // without those
	basis         report.Basis
}

// expected is the time that a way takes with its delays.
func (w *way) expected() time.Duration { return w.delay + w.random/2 + w.takes }

func (m *Model) routes(node string) []fencing.Route {
	return fencing.Configured(m.State, node)
}

func (m *Model) waysTo(node string) (ways []way) {
	if !m.agreed.Fencing {
		return nil
	}
	routes, failure := m.routes(node), m.State.LastFencing(node)
	unrepaired := m.State.Unrepaired(failure)
	for _, r := range routes {
		w := way{Route: r, barred: map[Place]string{}}
		w.delay, w.random = fencing.Delay(m.State, routes, node)
		for _, step := range r.Steps {
			w.devices = append(w.devices, step.Call.Device)
			w.broken = cmp.Or(w.broken, m.examine(step, w.barred))
		}
		if m.State.FencingFailed(m.State.Member(node)) { // monitors may be content with a device that cannot switch
			w.broken = cmp.Or(w.broken, "its fencing has failed")
		} else if Overdue(m.State, node, m.Now) {
			w.broken = cmp.Or(w.broken, "its fencing is overdue")
		}
		if slices.ContainsFunc(unrepaired, r.Uses) {
			w.broken, w.failed = cmp.Or(w.broken, "its fencing failed when it was last tried"), failure.Ended
		}
		w.takes, w.basis = m.fencingTime(node, r)
		ways = append(ways, w)
	}
	return ways
}

// Overdue tells whether the fencing of a node has been open for much longer than it should take.
func Overdue(s *cluster.State, node string, now time.Time) bool {
	f := s.OpenFencing(node)
	if f == nil {
		return false
	}
	delay, random := fencing.Delay(s, fencing.RoutesOf(s, f), node)
	usual := delay + random
	if fenced := s.Facts.Node(node).Fenced; fenced != nil {
		usual = max(usual, fenced.Took)
	}
	return now.Sub(f.Begun) > usual+4*usualFencing
}

// examine says why a device does not work, "" if it does, and notes the nodes that cannot call it.
func (m *Model) examine(step fencing.Step, barred map[Place]string) string {
	id, digest := step.Call.Device, cluster.FenceDigest(step.Call.Agent, step.Call.Params)
	failure, watched := "", false
	for i := range m.State.Members {
		n := &m.State.Members[i]
		at, h := Place{id, n.Name}, cmp.Or(n.HistoryOf(id), &cluster.ResourceHistory{})
		switch k := slices.IndexFunc(h.Operations, func(e cluster.HistoryEntry) bool { return e.Failed() }); {
		case m.Unable[at] != "":
			barred[at] = m.Unable[at]
		case cluster.InstanceOn(m.State, n, id).Serves():
			watched = true
		case k >= 0:
			failure = h.Operations[k].Outcome()
			barred[at] = failure
		}
	}
	if learnt := m.State.Device(id, digest); learnt != nil && learnt.Error != "" {
		failure, watched = learnt.Error, false
	}
	if failure == "" || watched {
		return ""
	}
	return fmt.Sprintf("fence device %s does not work (%s)", id, failure)
}

// fencingTime is what a route took for this node, or else for another one.
func (m *Model) fencingTime(node string, r fencing.Route) (time.Duration, report.Basis) {
	if took, proven := fencing.Took(m.State, node, r); proven {
		return took, report.Measured
	}
	return usualFencing * time.Duration(len(r.Steps)), report.Guessed
}

// path is how a node would be made sure of, with the way that is taken.
type path struct {
	report.FencePath
	way *way
}

// fencePath finds how survivors would make sure that a node is off. The last of a pair has to
// call a device that cuts power, and by itself (SAFETY.md#deciding-vote).
func (m *Model) fencePath(node string, survivors, failed []string, pair bool) path {
	p := path{FencePath: report.FencePath{Node: node}}
	proof, replaced := m.State.ProvenFencing(node)
	if !replaced.IsZero() {
		p.Replaced = replaced
	}
	if f := m.State.LastFencing(node); f != nil && f.Result == cluster.FencingFailed { // a failure undoes the proof
		proof = nil
	}
	var wasted time.Duration
	for i := range m.ways[node] {
		w := &m.ways[node][i]
		if pair && !w.EndsBoot() {
			p.Why = cmp.Or(p.Why, "no fence device can cut its power")
			continue
		}
		if !w.failed.IsZero() {
			p.Failed = w.failed
		}
		if proof != nil && w.Uses(proof.Device) {
			p.Proven = proof.Time
		}
		if why := m.obstacle(w, survivors, failed, pair); why != "" {
			p.Why, wasted = cmp.Or(p.Why, why), wasted+w.Steps[0].Call.Timeout
			continue
		}
		p.Works, p.Why, p.Devices, p.way = true, "", w.devices, w
		p.Failed = time.Time{} // that was another way
		p.Takes, p.Basis = wasted+w.expected(), w.basis
		if wasted > 0 { // a device may as well fail at once
			p.Basis = report.Guessed
		}
		return p
	}
	switch n := m.State.Member(node); {
	case CountsOnWatchdog(m.State, n):
		p.Works, p.Why, p.Watchdog, p.Takes, p.Basis = true, "", true, n.WatchdogWait(), report.Configured
	case p.Why != "":
	case len(m.voters()) == 1 && n.Voter:
		p.Why = "it is the only voter"
	case m.agreed.Fencing && fencing.Distrust(m.State, node) != "":
		p.Why = fencing.Distrust(m.State, node)
	case n.WatchdogTimeout > 0 && !m.State.Config.AllMayVote(m.State.Members):
		p.Why = "watchdogs need three voters"
	case n.WatchdogTimeout > 0 && m.State.Config.Tiebreaker != nil:
		p.Why = "the tie-breaker is inactive"
	case n.WatchdogTimeout > 0:
		p.Why = "watchdogs alone cannot decide between two voters"
	case m.State.Config.Watchdog != nil:
		p.Why = "its watchdog is not armed"
	case !m.agreed.Fencing:
		p.Why = "fencing is disabled"
	case len(fencesafety.Check(&m.State.Config, m.State.Members)) > 0:
		p.Why = "it has no safe fence device"
	default:
		p.Why = "it has no fence device"
	}
	return p
}

// cannotReset says why the others could not order a node that is in contact to reset itself and
// then recover its services, "" if they could.
func (m *Model) cannotReset(node string, others []string) string {
	switch left := m.votersAmong(others); {
	case !m.State.WatchdogFences(m.State.Member(node), cluster.FenceReboot):
		return cmp.Or(fencing.Distrust(m.State, node), "it has no fence device")
	case cluster.IsMajority(len(left), len(m.voters())):
		return ""
	case len(left) == 1 && m.State.Tiebreaker != nil:
		return m.CannotTake[left[0]]
	}
	return "too few voters would be left to wait for its watchdog"
}

// fenceNow is how a node would be fenced if it alone failed now.
func (m *Model) fenceNow(n *cluster.Member) report.FencePath {
	survivors, pair := without(m.present, n.Name), n.Voter && len(m.voters()) == 2
	if pair && m.State.Tiebreaker != nil {
		if other := without(m.voters(), n.Name)[0]; m.CannotTake[other] != "" {
			return report.FencePath{Node: n.Name, Why: other + " would have no quorum, because " + m.CannotTake[other]}
		}
		pair = false
	}
	return m.cappedByWatchdog(n, m.fencePath(n.Name, survivors, nil, pair)).FencePath
}

// obstacle says what keeps survivors from going a way, "" if nothing does.
func (m *Model) obstacle(w *way, survivors, failed []string, pair bool) string {
	if w.broken != "" {
		return w.broken
	}
	for _, id := range w.devices {
		if slices.Contains(failed, id) {
			return "fence device " + id + " has failed"
		}
		why := "no node is left that may call fence device " + id
		calls := func(node string) bool {
			if barred := w.barred[Place{id, node}]; barred != "" {
				why = fmt.Sprintf("%s cannot call fence device %s (%s)", node, id, barred)
				return false
			}
			return pair || !m.State.IsWitness(m.State.Member(node)) && !m.State.Config.Bans(id, node)
		}
		if !slices.ContainsFunc(survivors, calls) {
			return why
		}
	}
	return ""
}

// powerWay returns the way by which survivors would cut a node's power, or nil.
func (m *Model) powerWay(node string, survivors, failed []string) *way {
	for i := range m.ways[node] {
		if w := &m.ways[node][i]; w.EndsBoot() && m.obstacle(w, survivors, failed, false) == "" {
			return w
		}
	}
	return nil
}

// fence works out how the survivors get rid of the lost nodes. Fencings wait for each other
// where they share a device, or are more than may be under way.
func (m *Model) fence(d *damage, lost []string, failed []string, pair bool) {
	limit := m.State.FenceLimit()
	busy := map[string]time.Duration{}
	for i, node := range lost {
		p := m.fencePath(node, d.survivors, failed, pair)
		l := loss{node: node}
		switch {
		case !p.Works:
			l.unknown = fmt.Sprintf("%s cannot be confirmed off: %s", node, p.Why)
		case p.way != nil:
			if l.cut = !p.way.EndsBoot(); l.cut {
				l.escalation = m.powerWay(node, d.survivors, failed)
			}
			if i >= limit {
				p.Takes += d.fence.Takes
			} else if devices := strings.Join(p.Devices, " "); p.way.Steps[0].Limit == 1 {
				p.Takes += busy[devices]
				busy[devices] += p.way.takes
			}
			p = m.cappedByWatchdog(m.State.Member(node), p)
		}
		if p.Works && p.Takes >= d.fence.Takes {
			d.fence = report.Stage{Name: "fence", Takes: p.Takes, Basis: p.Basis}
		}
		d.lost = append(d.lost, l)
	}
}

// cappedByWatchdog shortens p if the wait for a lost node's watchdog ends before its device has
// fenced it. Such a device may never be measured, but the history shows that it was too slow.
// The leader may wait longer for several devices, to switch them on again.
func (m *Model) cappedByWatchdog(n *cluster.Member, p path) path {
	tooSlow := func(f cluster.Fencing) bool {
		return f.Error == cluster.WatchdogFirst && slices.ContainsFunc(m.ways[f.Target.Node], func(w way) bool { return slices.Equal(w.devices, p.Devices) })
	}
	if CountsOnWatchdog(m.State, n) && len(p.Devices) == 1 && (p.Takes > n.WatchdogWait() || p.Basis == report.Guessed && slices.ContainsFunc(m.State.Fencings, tooSlow)) {
		p.Takes, p.Basis = n.WatchdogWait(), report.Configured
	}
	return p
}
