package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/portprobe"
)

// stopWatch checks that no guarded stop ends the last instance that serves one page. Guarded are the
// stops for a restart, a new version, a rolling reboot, a drill, and a ban or standby that promises
// safety. The hosts show what works. The state only shows why an instance stops, and which faults
// had been reported when that was decided. Package fitness is under test, so it is not used.
type stopWatch struct {
	w     *World
	page  page
	state *cluster.State // the newest

	// By host, the last index at which its reports showed a spare, and any fault.
	spare, faulty map[*Host]uint64
	pending       []*basis // of the requests that may yet be committed
	stops         map[instance]*guardedStop

	promised map[cluster.Hold]bool   // the request for it has promised safety
	waived   map[cluster.Hold]uint64 // the revision of the last request that has not
}

// instance is the site or its VRRP speaker on one host.
type instance struct {
	host *Host
	name string
}

// guardedStop is a stop that has been decided.
type guardedStop struct {
	cause  string
	exempt bool    // the instance was reported as faulty itself, or its downtime is expected
	spares []*Host // on which the decision could rely
}

// The causes after which an instance starts again at once.
const (
	forRestart = "a restart"
	forVersion = "a new version"
)

// basis is the state by which a request was decided.
type basis struct {
	index uint64
	at    time.Duration
}

// lateCommit is how long a request without a definite answer may take to be committed.
const lateCommit = time.Minute

func newStopWatch(w *World, x page) *stopWatch {
	return &stopWatch{
		w: w, page: x, spare: map[*Host]uint64{}, faulty: map[*Host]uint64{}, stops: map[instance]*guardedStop{},
		promised: map[cluster.Hold]bool{}, waived: map[cluster.Hold]uint64{},
	}
}

// stopWatches has one for each page.
type stopWatches []*stopWatch

// decidedBy notes that a request is under way, until settle is called.
func (all stopWatches) decidedBy(s *cluster.State) (settle func()) {
	if all == nil {
		return func() {}
	}
	b := &basis{s.Index, all[0].w.now}
	for _, x := range all {
		x.pending = append(x.pending, b)
	}
	return func() {
		for _, x := range all {
			x.pending = slices.DeleteFunc(x.pending, func(other *basis) bool { return other == b })
		}
	}
}

// parts returns what a host has to run to serve clients by itself.
func (x *stopWatch) parts() []string {
	if x.w.shape.Admin.Fenced || x.w.shape.Admin.Balanced {
		return []string{siteName}
	}
	return []string{siteName, addressName}
}

// works reports whether h really could serve clients. With a broken balancer it still can, as the holder.
func (x *stopWatch) works(h *Host) bool {
	for _, name := range x.parts() {
		if p := h.agents.active[name]; p == nil || p.stopping {
			return false
		}
	}
	return h.serves(x.page) && !h.suffers(portClosed, gatewayLost, claimFails)
}

// reportedWorking is works by the reports in a state.
func (x *stopWatch) reportedWorking(s *cluster.State, h *Host) bool {
	m := s.Member(h.name)
	isAbsent := func(name string) bool { return s.Presence(m, name) == cluster.Absent }
	if !x.w.reportedReachable(s, h) || slices.ContainsFunc(x.parts(), isAbsent) {
		return false
	}
	return !cluster.CheckFinding(s, m, siteName, x.page.key).Withdrawn()
}

// reportedReachable reports whether clients would arrive at h, by the reports in a state.
func (w *World) reportedReachable(s *cluster.State, h *Host) bool {
	m, address := s.Member(h.name), w.shape.address()
	if m == nil || m.State != cluster.NodeOnline || m.LostGateway(address) || m.CannotClaim(address) {
		return false
	}
	return portprobe.Node(s, s.Agreed().ServiceOf(siteName), h.name).Verdict != portprobe.Closed
}

// reportedWorse reports whether another host serves more pages than h, so that the clients are there.
func (x *stopWatch) reportedWorse(h *Host) bool {
	s := x.state
	failures := func(h *Host) int { return len(cluster.ReportedChecks(s, s.Member(h.name), siteName).Results) }
	return failures(h) > 0 && slices.ContainsFunc(x.w.hosts, func(o *Host) bool {
		return x.w.reportedReachable(s, o) && s.Presence(s.Member(o.name), siteName) != cluster.Absent && failures(o) < failures(h)
	})
}

// accepted notes what a request that has passed its guard promises.
func (x *stopWatch) accepted(s *cluster.State, o client.Order, result client.Result) {
	hold, safe := cluster.Hold{Resource: o.Resource, Node: o.Node}, false
	switch {
	case o.Do == "standby":
		hold.Kind, safe = cluster.HoldStandby, o.IfSafe
	case o.Do == "ban":
		hold.Kind, safe = cluster.HoldBan, !o.Force
	case o.Do == "move" && result.Problem == "":
		x.checkMove(s, "a move", o.Resource, o.Node)
		return
	default:
		return
	}
	if !safe {
		x.promised[hold], x.waived[hold] = false, max(x.waived[hold], s.Revision)
	} else if !s.Config.Has(hold) && x.waived[hold] < s.Revision {
		x.promised[hold] = true
	}
}

// checkMove checks a request that takes the address to a node. That stops no instance of the site,
// but clients reach only the one on the holder.
func (x *stopWatch) checkMove(s *cluster.State, cause, resource, node string) {
	w, to := x.w, x.w.byName[node]
	if resource != fencedName || w.shape.Admin.Balanced || x.works(to) || x.reportedWorking(s, to) {
		return
	}
	for _, h := range w.hosts {
		if x.works(h) && x.reportedWorking(s, h) && s.Presence(s.Member(h.name), resource) != cluster.Absent {
			w.truth.StoppedLast(w.now, cause+" to "+node, resource, h.name, x.describeOthers(h))
		}
	}
}

// follow notes the stops that a newer state has decided.
func (x *stopWatch) follow(s *cluster.State) {
	before := cmp.Or(x.state, s)
	oldest := min(s.Index, before.Index) // of the states that those decisions may have read
	x.state = s
	x.pending = slices.DeleteFunc(x.pending, func(b *basis) bool { return x.w.now-b.at > lateCommit })
	for _, b := range x.pending {
		oldest = min(oldest, b.index)
	}
	var decided []*guardedStop
	var spares []*Host
	for _, h := range x.w.hosts {
		x.readReports(h)
		stays := true
		for _, name := range x.parts() {
			i := instance{h, name}
			cause := x.guardedCause(i)
			if cause == "" {
				delete(x.stops, i)
				continue
			}
			stays = false
			if x.stops[i] == nil {
				exempt := x.faulty[h] >= oldest || x.expectsDowntime(before, i, cause)
				x.stops[i] = &guardedStop{cause: cause, exempt: exempt}
				decided = append(decided, x.stops[i])
			}
		}
		// A late report excuses a decision. Another guarded stop does not: those must exclude each other.
		if stays && x.spare[h] >= oldest {
			spares = append(spares, h)
		}
	}
	for _, stop := range decided {
		stop.spares = slices.Clone(spares)
	}
}

func (x *stopWatch) readReports(h *Host) {
	s := x.state
	working := x.reportedWorking(s, h)
	leaves := slices.ContainsFunc(x.parts(), func(name string) bool { return len(x.overrides(instance{h, name})) > 0 })
	if working && !leaves && !s.Standby(h.name) {
		x.spare[h] = s.Index
	}
	if !working || s.Member(h.name).Files(filesName).Missed || x.reportedWorse(h) {
		x.faulty[h] = s.Index
	}
}

// service returns the resource that requests name for an instance.
func (i instance) service() string {
	if i.name == siteName {
		return cloneName
	}
	return i.name
}

// overrides returns the configured standby and ban that apply to an instance.
func (x *stopWatch) overrides(i instance) []cluster.Hold {
	holds := []cluster.Hold{
		{Kind: cluster.HoldStandby, Node: i.host.name},
		{Kind: cluster.HoldBan, Node: i.host.name, Resource: i.service()},
	}
	return slices.DeleteFunc(holds, func(h cluster.Hold) bool { return !x.state.Config.Has(h) })
}

// guardedCause names the workflow or request for which an instance has to stop, or returns "".
func (x *stopWatch) guardedCause(i instance) string {
	s, node := x.state, i.host.name
	for _, r := range s.Restarts {
		if r.Resource == i.service() && r.Step == cluster.RestartStopping && (r.Rolling == nil || r.Node == node) {
			return forRestart
		}
	}
	for _, hold := range x.overrides(i) {
		if x.promised[hold] {
			return hold.String()
		}
	}
	drill := s.OpenDrill()
	switch {
	case drained(s, node):
		return "a rolling reboot"
	case drill != nil && drill.StopsSpeaker() && drill.Service == i.name && drill.From == node:
		return "a drill"
	case i.name == siteName && x.outdated(i.host):
		return forVersion
	}
	return ""
}

// expectsDowntime reports whether a service with only one instance is restarted. That is so if the
// configuration allows no second one. For a request that restarts the only running instance, the
// other nodes may also be off, or in an administrator's standby or maintenance. That may have ended
// after the request, among the entries that were applied since the state before.
func (x *stopWatch) expectsDowntime(before *cluster.State, i instance, cause string) bool {
	if cause != forRestart && cause != forVersion {
		return false
	}
	s := x.state
	restart := s.RestartOf(s.Agreed().ServiceOf(i.name))
	atOnce := restart != nil && restart.Rolling == nil
	return !slices.ContainsFunc(s.Members, func(m cluster.Member) bool {
		excluded := s.IsWitness(&m) || s.Config.Bans(cloneName, m.Name) || s.Config.Bans(addressName, m.Name)
		absent := isAway(s, m.Name) || isAway(before, m.Name)
		return m.Name != i.host.name && !excluded && !(atOnce && absent)
	})
}

// isAway reports whether a node is not online, or in an administrator's standby or maintenance.
func isAway(s *cluster.State, node string) bool {
	m := s.Member(node)
	overridden := s.Standby(node) || s.InMode(node, cluster.HoldMaintenance)
	return (m == nil || m.State != cluster.NodeOnline || overridden) && !drained(s, node)
}

// outdated reports whether h last started a former version of the site, and no rollout keeps that.
func (x *stopWatch) outdated(h *Host) bool {
	_, running := h.agents.record[siteName]
	site := x.state.Config.FindResource(siteName)
	if !running || site == nil || x.state.Rollout(siteName).Holds(h.name) {
		return false
	}
	return !slices.Contains(h.agents.siteParams, site.Params[0].Pairs[0])
}

// unguarded reports whether an instance also stops for a cause that no guard may delay: a shutdown,
// a recovery, a plain standby or a forced ban.
func (x *stopWatch) unguarded(i instance) bool {
	s := x.state
	m := s.Member(i.host.name)
	if s.Stop != nil || m == nil || m.State != cluster.NodeOnline || s.Presence(m, i.name) == cluster.Absent {
		return true
	}
	if m.Attribute("standby") != "" && !drained(s, m.Name) {
		return true
	}
	return slices.ContainsFunc(x.overrides(i), func(h cluster.Hold) bool { return !x.promised[h] })
}

// checkStop checks a stop that an agent is about to begin.
func (x *stopWatch) checkStop(h *Host, op event.Operation) {
	w, i := x.w, instance{h, op.Name}
	stop := x.stops[i]
	if stop == nil || stop.exempt || !x.works(h) || x.unguarded(i) {
		return
	}
	w.count("guarded stop of a working instance")
	last := !slices.ContainsFunc(w.hosts, func(o *Host) bool { return o != h && x.works(o) })
	if last && len(stop.spares) == 0 {
		w.truth.StoppedLast(w.now, stop.cause, op.Name, h.name, x.describeOthers(h))
	}
	for _, other := range x.stops { // those that relied on h now rely on what h did
		if slices.Contains(other.spares, h) {
			other.spares = slices.DeleteFunc(append(other.spares, stop.spares...), func(o *Host) bool { return o == h })
		}
	}
}

// describeOthers lists the faults and overrides of the other hosts, for the text of a breach.
func (x *stopWatch) describeOthers(h *Host) string {
	var facts []string
	for _, o := range x.w.hosts {
		add := func(applies bool, fact string) {
			if applies && o != h {
				facts = append(facts, o.name+": "+fact)
			}
		}
		site := instance{o, siteName}
		add(!o.power, "off")
		add(o.agents.active[siteName] == nil, "no instance")
		add(len(x.overrides(site)) > 0, "standby or ban")
		if stop := x.stops[site]; stop != nil {
			add(true, stop.cause)
		}
		for _, kind := range slices.Concat(siteFaultKinds, pageFaultKinds) {
			add(o.suffers(kind), kind)
		}
	}
	return strings.Join(slices.Compact(facts), ", ")
}
