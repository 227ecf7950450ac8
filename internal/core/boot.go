package core

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/heartbeat"
)

const (
	// lookEvery is the time between two attempts to connect to unreachable members.
	lookEvery = 2 * time.Second
	// signHolds is for how long the result of such an attempt counts.
	signHolds = 10 * time.Second
	// looking marks the IDs of calls that ask a device whether a member has power.
	looking = uint64(1) << 60
)

// certainty is what a node has learnt since its boot, which ends every right to decide alone
// (SAFETY.md#boot). The other nodes may have continued without it, by a vote or by forced quorum.
type certainty struct {
	restarted   bool             // another daemon has run in this boot
	met         map[string]bool  // members that have compared this incarnation with their memory, and have no newer log
	off         map[string]bool  // members that this node has fenced since, to be sure of them
	signs       map[string]*sign // of unreachable members
	looked      time.Duration    // when their addresses were last tried
	metMajority bool             // it has met a majority of the members that have ever voted
	awaited     []event.Awaited  // the members without which it does not lead
	removed     bool             // a member has told this daemon that the node was removed, so it does not campaign
}

// sign is the newest evidence on an unreachable member.
type sign struct {
	event.Looked
	at      time.Duration // Mono
	power   string        // "on", "off", or "" if unknown
	powerAt time.Duration
	asked   map[string]string // by device, the answers to the open power query; "": none yet
	askedAt time.Duration
	queries []event.FenceCall // the calls of that query that have no answer yet
}

// mayLeadSinceBoot reports whether this node has regained the right to lead and to fence since its boot. The right
// is stored with the boot ID, so a daemon that restarts in the same boot keeps it.
func (c *Core) mayLeadSinceBoot() bool {
	return c.identity.Sure == c.self.Boot
}

// becomeSure takes that right. unheard names the peer whose lack of power stood in for meeting it, if any.
func (c *Core) becomeSure(unheard string) {
	c.identity.Sure, c.identity.Unheard, c.disk.identity = c.self.Boot, unheard, true
	c.boot.awaited = nil
}

// makeSure decides whether a booted node has regained its right (SAFETY.md#boot). It needs a majority of
// the members that have ever voted, and then evidence on each unreachable member that its log
// records as off, because an administrator may have forced quorum there.
func (c *Core) makeSure() {
	b := &c.boot
	if len(c.state.Members) == 0 {
		return
	}
	if name := c.identity.Unheard; name != "" && c.peer(name).Reachable {
		c.identity.Unheard, c.disk.identity = "", true
	}
	if c.leaderHeard() {
		b.removed = false
		c.storeRemoval("")
		if !c.mayLeadSinceBoot() && !c.raft.Leads() {
			c.becomeSure("") // The leader has passed this test.
		}
	}
	if c.mayLeadSinceBoot() || c.watch.narrow { // A satellite that watches only the voters waits for a leader.
		b.metMajority, b.awaited = false, nil
		if !c.leaderHeard() {
			c.lookAround()
		}
		return
	}

	met, voted, silent := c.countMet()
	unheard := ""
	peerIsMissing := voted == 2 && met == 1
	switch {
	case c.soleVoter() && c.holdsTiebreaker(): // T7
		met = voted
	case peerIsMissing && c.state.Tiebreaker == nil:
		for _, m := range silent {
			if m.Voted && c.powerOf(m.Name) == "off" {
				met, unheard = 2, m.Name
			}
		}
	}
	b.metMajority = cluster.IsMajority(met, voted)
	b.awaited = b.awaited[:0:0]
	for _, m := range silent {
		if c.awaits(m) {
			b.awaited = append(b.awaited, c.describeAwaited(m))
		}
	}
	if b.metMajority && len(b.awaited) == 0 {
		c.becomeSure(unheard)
		return
	}
	c.look(silent)
}

// countMet counts the members that have ever voted, and those of them that this node has met. Both
// include this node. silent are the members that have ever taken part, and that it has not met.
func (c *Core) countMet() (met, voted int, silent []*cluster.Member) {
	met, voted = 1, 1
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.Name == c.self.Node {
			continue
		}
		isMet := c.meets(m)
		if m.Voted {
			voted++
			if isMet {
				met++
			}
		}
		hasTakenPart := m.Voted || m.Incarnation.Counter > 0
		if !isMet && hasTakenPart {
			silent = append(silent, m)
		}
	}
	return met, voted, silent
}

// meets reports whether a member counts as reached after this node's boot. It does if its log has no
// commit that this node lacks, or if it has lost its state and asks to rejoin.
func (c *Core) meets(m *cluster.Member) bool {
	b := &c.boot
	if b.met[m.Name] {
		return true
	}
	v, _ := c.detector.Peer(c.now.Mono, m.Name)
	if !v.Heard && c.asksToJoinThisLineage(c.signOf(m.Name)) {
		return true
	}
	if !v.Reachable || !c.follows(&v.Packet) {
		return false
	}
	if b.met == nil {
		b.met = map[string]bool{}
	}
	b.met[m.Name] = true
	return true
}

// asksToJoinThisLineage reports whether a sign is the request of a member without state that would accept this node's log.
func (c *Core) asksToJoinThisLineage(s event.Looked) bool {
	if s.Sign != event.SignAsks {
		return false
	}
	return s.Lineage == "" || c.related(s.Lineage)
}

// follows reports whether the sender of a packet knows of no commit that this node lacks.
func (c *Core) follows(p *heartbeat.Packet) bool {
	if _, parted := c.parted[p.Node]; parted {
		return false
	}
	if p.Lineage == c.identity.Lineage.ID {
		last, _ := c.raft.Last()
		return p.Commit <= last
	}
	i := slices.IndexFunc(c.ancestors(), func(a heartbeat.Ancestor) bool { return a.Lineage == p.Lineage })
	return i >= 0 && p.Commit <= c.ancestors()[i].Branch
}

// isAheadInOtherLineage reports whether the sender of a packet has another lineage, with commits that this node lacks.
func (c *Core) isAheadInOtherLineage(p *heartbeat.Packet) bool {
	if p.Lineage == c.identity.Lineage.ID || p.Commit == 0 {
		return false
	}
	return c.knowsLineage() && !c.follows(p)
}

// rivals reports whether the sender of a packet and this node each have commits that the other lacks.
func (c *Core) rivals(p *heartbeat.Packet) bool {
	containsOurLog := func(a heartbeat.Ancestor) bool {
		return a.Lineage == c.identity.Lineage.ID && a.Branch >= c.raft.Commit()
	}
	return c.isAheadInOtherLineage(p) && !slices.ContainsFunc(p.Ancestors, containsOurLog)
}

// wasTriedLately reports whether there is a sign of an unreachable member that still counts, if only that nothing answered.
func (c *Core) wasTriedLately(name string) bool {
	s := c.boot.signs[name]
	return s != nil && s.at > 0 && c.now.Mono-s.at < signHolds
}

// signOf returns the last sign of an unreachable member, for as long as it counts.
func (c *Core) signOf(name string) event.Looked {
	if c.wasTriedLately(name) {
		return c.boot.signs[name].Looked
	}
	return event.Looked{Node: name}
}

// powerOf returns what fence devices last said of a member's power: on, off, or "".
func (c *Core) powerOf(name string) string {
	if s := c.boot.signs[name]; s != nil && c.now.Mono-s.powerAt < signHolds {
		return s.power
	}
	return ""
}

// awaits reports whether a booted node must not lead without a member that it has not met.
func (c *Core) awaits(m *cluster.Member) bool {
	v, _ := c.detector.Peer(c.now.Mono, m.Name)
	switch {
	case v.Heard && !c.follows(&v.Packet):
		return true // It may come to lead, or an administrator has to choose between the two logs.
	case !v.Heard && c.isIdleInOtherLineage(c.signOf(m.Name)):
		return true // It may be about to lead, supported by the same members as this node.
	case !c.boot.metMajority:
		return m.Voted
	case c.holdsTiebreaker():
		return false // Forced quorum would have replaced the record.
	case v.Heard || !m.Off():
		return false // The leader will admit or fence it, like any member.
	}
	return !c.cannotHaveForcedQuorum(m.Name)
}

// cannotHaveForcedQuorum reports whether this node may assume that an unreachable member, which its log
// records as off, is not leading by forced quorum.
func (c *Core) cannotHaveForcedQuorum(name string) bool {
	if c.boot.off[name] || c.powerOf(name) == "off" {
		return true
	}
	switch s := c.signOf(name); s.Sign {
	case event.SignRefuses:
		return true
	case event.SignIdle:
		return s.Lineage == c.identity.Lineage.ID // Raft keeps a node of this lineage from leading beside this one.
	case event.SignForeign:
		return s.Cluster != c.state.Config.Name
	case event.SignNone:
		// Without a fence device, an attempt that found nothing is the best evidence that there can be.
		tried := c.boot.signs[name]
		return tried != nil && tried.at > 0 && !c.canEnd(name)
	}
	return false
}

// isIdleInOtherLineage reports whether a sign comes from a daemon without quorum that names another lineage.
func (c *Core) isIdleInOtherLineage(s event.Looked) bool {
	return s.Sign == event.SignIdle && s.Lineage != "" && s.Lineage != c.identity.Lineage.ID
}

// describeAwaited returns what the status shows of a member that this node awaits.
func (c *Core) describeAwaited(m *cluster.Member) event.Awaited {
	s, v := c.signOf(m.Name), c.peer(m.Name)
	return event.Awaited{
		Node: m.Name, Sign: s.Sign, Cluster: s.Cluster, Power: c.powerOf(m.Name), Why: c.whyAwaited(m),
		OtherHistory: v.Heard && c.rivals(&v.Packet),
	}
}

func (c *Core) whyAwaited(m *cluster.Member) string {
	s, power := c.signOf(m.Name), c.powerOf(m.Name)
	v, _ := c.detector.Peer(c.now.Mono, m.Name)
	switch {
	case v.Heard && v.Packet.Lineage != c.identity.Lineage.ID:
		return m.Name + " has another history of this cluster"
	case v.Heard && !c.follows(&v.Packet):
		return m.Name + " has a newer log than this node"
	case v.Heard:
		return m.Name + " does not receive this node's heartbeats"
	case c.isIdleInOtherLineage(s):
		return m.Name + " is up with another history of this cluster, and its heartbeats do not arrive"
	case s.Sign == event.SignOurs, s.Sign == event.SignIdle:
		return m.Name + " is up, and its heartbeats do not arrive"
	case s.Sign == event.SignRemoved:
		return m.Name + " takes part in the cluster, and this node was removed from it"
	case s.Sign == event.SignAsks:
		return m.Name + " wants to take part in another history of this cluster"
	case s.Sign == event.SignRefuses:
		return m.Name + " is up, ha is not running there"
	case s.Sign == event.SignForeign && s.Cluster == c.state.Config.Name:
		return fmt.Sprintf("at the address of %s a node of another cluster called %s answers, too: was it recreated without this node?", m.Name, s.Cluster)
	case s.Sign == event.SignForeign:
		return fmt.Sprintf("at the address of %s a node of the cluster %s answers", m.Name, s.Cluster)
	case power == "off":
		return m.Name + " has no power"
	case power == "on":
		return m.Name + " has power, but does not respond"
	}
	return m.Name + " does not respond"
}

// canEnd reports whether a fence device is sure to end a member's boot.
func (c *Core) canEnd(name string) bool {
	return c.state.Agreed().Fencing && len(c.endingRoutes(name, c.fenceAction())) > 0
}

// lookAround tries the addresses of unreachable members while there is no leader. One of them may
// know that this node was removed.
func (c *Core) lookAround() {
	b, now := &c.boot, c.now.Mono
	withoutLeader := now - max(c.started, c.election.since)
	if withoutLeader < lookEvery || c.isWithin(signHolds/2, b.looked) {
		return
	}
	b.looked = now
	for _, name := range c.appendPeers(nil) {
		if v, _ := c.detector.Peer(now, name); !v.Heard {
			c.lookAt(name)
		}
	}
}

// look tries the addresses of unreachable members, and asks fence devices whether they have power.
func (c *Core) look(silent []*cluster.Member) {
	b := &c.boot
	now := c.now.Mono
	if len(silent) == 0 || c.watchedFor() < 2*c.detector.Times().Dead || c.isWithin(lookEvery, b.looked) {
		return
	}
	b.looked = now
	for _, m := range silent {
		c.lookAt(m.Name)
		s := c.boot.signs[m.Name]
		if s.asked != nil && now-s.askedAt < 3*signHolds {
			continue // The devices have not answered yet.
		}
		s.asked, s.queries = nil, nil
		if routes := c.endingRoutes(m.Name, c.fenceAction()); len(routes) > 0 {
			c.askPower(m, routes[0]) // The other routes cut the same power.
		}
	}
}

// signAt returns the stored sign of a member for a change, and creates it if necessary.
func (c *Core) signAt(name string) *sign {
	if c.boot.signs == nil {
		c.boot.signs = map[string]*sign{}
	}
	if c.boot.signs[name] == nil {
		c.boot.signs[name] = &sign{Looked: event.Looked{Node: name}}
	}
	return c.boot.signs[name]
}

// lookAt asks the driver to try a member's addresses.
func (c *Core) lookAt(name string) {
	c.signAt(name)
	c.out.Looks = append(c.out.Looks, name)
}

// askPower asks the devices of a route, which together cut a member's power, for its state.
func (c *Core) askPower(m *cluster.Member, r fencing.Route) {
	s := c.signAt(m.Name)
	s.asked, s.askedAt, s.queries = map[string]string{}, c.now.Mono, nil
	for _, step := range r.Steps {
		d := c.state.Config.FindResource(step.Call.Device)
		if d == nil || !step.Power {
			continue
		}
		call := fencing.Question(c.state, d, "status")
		c.number++
		call.ID, call.Order, call.Target = looking, c.number, m.Incarnation
		s.asked[d.ID], s.queries = "", append(s.queries, call)
		c.out.Fences = append(c.out.Fences, call)
	}
}

// toldPower takes a device's answer. A member has no power only if each device of the route says so.
func (c *Core) toldPower(e event.FenceCalled) {
	s := c.boot.signs[e.Call.Target.Node]
	answers := func(q event.FenceCall) bool { return q.Order == e.Call.Order }
	if s == nil || s.asked == nil || !slices.ContainsFunc(s.queries, answers) {
		return
	}
	s.queries = slices.DeleteFunc(s.queries, answers)
	power := "unknown"
	if e.OK && (e.Output == "on" || e.Output == "off") {
		power = e.Output
	}
	s.asked[e.Call.Device] = power
	all := map[string]bool{}
	for _, said := range s.asked {
		all[said] = true
	}
	if all[""] {
		return
	}
	s.asked, s.powerAt, s.power = nil, c.now.Mono, ""
	switch {
	case all["on"]:
		s.power = "on"
	case !all["unknown"]:
		s.power = "off"
	}
}

// lookedAt takes what was found at a member's addresses.
func (c *Core) lookedAt(e event.Looked) {
	if c.disk.first() || c.state.Member(e.Node) == nil {
		return
	}
	s := c.signAt(e.Node)
	if c.provesRemoval(e) && !c.leaderHeard() {
		c.boot.removed = true
		c.storeRemoval(e.Node)
	}
	if e.Sign != event.SignAsks && s.Sign == event.SignAsks && c.now.Mono-s.at < signHolds {
		return // A request to rejoin says more than the answer of the same daemon.
	}
	s.Looked, s.at = e, c.now.Mono
}

// formerToFence returns the members that a booted node fences before it leads. Its log records them as
// off, but they may have power, and show no sign of life. The node that is likely to lead goes first,
// and the others follow by their rank.
func (c *Core) formerToFence() (targets []cluster.Incarnation) {
	if c.mayLeadSinceBoot() || !c.boot.metMajority || c.watchedFor() < c.firstGrace()*time.Duration(1+c.rank()) {
		return nil
	}
	for _, a := range c.boot.awaited {
		v, _ := c.detector.Peer(c.now.Mono, a.Node)
		showsNoSign := !v.Heard && a.Sign == event.SignNone && c.wasTriedLately(a.Node)
		if m := c.state.Member(a.Node); m != nil && showsNoSign && c.canEnd(a.Node) {
			targets = append(targets, m.Incarnation)
		}
	}
	return targets
}

// formerFenced notes that one of those members is off.
func (c *Core) formerFenced(name string) {
	if c.boot.off == nil {
		c.boot.off = map[string]bool{}
	}
	c.boot.off[name] = true
}
