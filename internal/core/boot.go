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
	// lookEvery is the time between two looks for members that are not heard.
	lookEvery = 2 * time.Second
	// signHolds is for how long what such a look has found counts.
	signHolds = 10 * time.Second
	// looking marks the ids of calls that ask a device whether a member has power.
	looking = uint64(1) << 60
)

// certainty is what a node that has booted needs before it decides anything: a boot
// ends every right to decide alone (SAFETY.md 7). Others may have gone on without it, by
// people's word as well, and hold it for off.
type certainty struct {
	restarted bool             // another daemon has run in this boot
	met       map[string]bool  // members whose daemons have compared this life with what they remember, and have no other history
	off       map[string]bool  // members that were fenced since, to be sure
	signs     map[string]*sign // of members that are not heard
	looked    time.Duration    // when they were last looked for
	many      bool             // a majority of the members that have ever voted is met
	awaited   []event.Awaited
	removed   bool // a member has told this daemon that the node was removed, so it does not campaign
}

// sign is the newest that is known of a member which is not heard.
type sign struct {
	event.Looked
	at      time.Duration // Mono
	power   string        // on, off, "" unknown
	powerAt time.Duration
	asked   map[string]string // answers to the question that is open, by device; "": none yet
	askedAt time.Duration
	queries []event.FenceCall // of that question, not answered yet
}

// sure tells whether this node may decide, as far as its boot goes. A daemon that was
// started again in the same boot knows what it knew.
func (c *Core) sure() bool {
	return c.identity.Sure == c.self.Boot
}

// becomeSure takes the right to decide. unheard is the peer whose lack of power had to do for that.
func (c *Core) becomeSure(unheard string) {
	c.identity.Sure, c.identity.Unheard, c.disk.identity = c.self.Boot, unheard, true
	c.boot.awaited = nil
}

// makeSure looks whether this node, which has booted, has met whom it needs: a majority
// of the members that have ever voted, itself included; in a pair a fence device's word
// that the other one has no power will do. Then it asks after each silent one that the
// log holds for off, since people may have made that one go on.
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
		if !c.sure() && !c.raft.Leads() {
			c.becomeSure("") // who leads was sure
		}
	}
	if c.sure() || c.watch.narrow { // Who hears only a few waits for a leader.
		b.many, b.awaited = false, nil
		if !c.leaderHeard() {
			c.lookAround()
		}
		return
	}
	voted, met := 1, 1
	var silent []*cluster.Member
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.Name == c.self.Node {
			continue
		}
		here := c.meets(m)
		if m.Voted {
			voted++
			if here {
				met++
			}
		}
		if !here && (m.Voted || m.Incarnation.Counter > 0) {
			silent = append(silent, m)
		}
	}
	unheard := ""
	if c.soleVoter() && c.holdsTiebreaker() { // T7
		met = voted
	} else if voted == 2 && met == 1 && c.state.Tiebreaker == nil {
		for _, m := range silent {
			if m.Voted && c.powerOf(m.Name) == "off" {
				met, unheard = 2, m.Name
			}
		}
	}
	b.many = cluster.IsMajority(met, voted)
	b.awaited = b.awaited[:0:0]
	for _, m := range silent {
		if why := c.awaits(m); why != "" {
			s := c.signOf(m.Name)
			v := c.peer(m.Name)
			b.awaited = append(b.awaited, event.Awaited{
				Node: m.Name, Sign: s.Sign, Cluster: s.Cluster, Power: c.powerOf(m.Name), Why: why,
				OtherHistory: v.Heard && c.rivals(&v.Packet),
			})
		}
	}
	if b.many && len(b.awaited) == 0 {
		c.becomeSure(unheard)
		return
	}
	c.look(silent)
}

// meets tells whether a member counts as heard: its history is ours, or is the one that
// ours came from and did not go on; or it has none, and asks to be let into ours.
func (c *Core) meets(m *cluster.Member) bool {
	b := &c.boot
	if b.met[m.Name] {
		return true
	}
	v, _ := c.detector.Peer(c.now.Mono, m.Name)
	s := c.signOf(m.Name)
	if !v.Heard && s.Sign == event.SignAsks && (s.Lineage == "" || c.related(s.Lineage)) {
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

// follows tells whether who sent a packet knows of nothing committed that this node lacks.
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

// rivals tells whether who sent a packet has another history, of which ours is no part and
// which is no part of ours.
func (c *Core) rivals(p *heartbeat.Packet) bool {
	own := c.identity.Lineage.ID
	contains := func(a heartbeat.Ancestor) bool { return a.Lineage == own && a.Branch >= c.raft.Commit() }
	return p.Lineage != own && p.Commit > 0 && c.knowsLineage() && !c.follows(p) && !slices.ContainsFunc(p.Ancestors, contains)
}

// signOf returns what was last found of a member that is not heard, as long as it counts.
func (c *Core) signOf(name string) event.Looked {
	if s := c.boot.signs[name]; s != nil && s.at > 0 && c.now.Mono-s.at < signHolds {
		return s.Looked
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

// awaits tells why this node does not lead without a member that is not heard, "" if it does.
func (c *Core) awaits(m *cluster.Member) string {
	s, power := c.signOf(m.Name), c.powerOf(m.Name)
	v, _ := c.detector.Peer(c.now.Mono, m.Name)
	idle := s.Sign == event.SignIdle && s.Lineage == c.identity.Lineage.ID // Raft keeps it from leading beside this node
	apart := s.Sign == event.SignIdle && s.Lineage != "" && !idle
	switch {
	case v.Heard && !c.follows(&v.Packet): // it may lead, or people decide
	case !v.Heard && apart: // it may be about to lead, with the same members behind it
	case c.boot.many && c.holdsTiebreaker(): // forced quorum would have replaced the record
		return ""
	case c.boot.many && (v.Heard || !m.Off() || c.boot.off[m.Name]):
		return "" // the leader will see to it
	case c.boot.many && (power == "off" || s.Sign == event.SignRefuses || idle || s.Sign == event.SignForeign && s.Cluster != c.state.Config.Name):
		return ""
	case c.boot.many && s.Sign == event.SignNone && !c.canEnd(m.Name) && c.boot.signs[m.Name] != nil && c.boot.signs[m.Name].at > 0:
		return "" // it was looked for: the log has to do
	case !c.boot.many && !m.Voted:
		return ""
	}
	switch {
	case v.Heard && v.Packet.Lineage != c.identity.Lineage.ID:
		return m.Name + " has another history of this cluster"
	case v.Heard && !c.follows(&v.Packet):
		return m.Name + " has a newer log than this node"
	case v.Heard:
		return m.Name + " does not receive this node's heartbeats"
	case apart:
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

// canEnd tells whether a fence device surely ends a member's boot.
func (c *Core) canEnd(name string) bool {
	return c.state.Agreed().Fencing && len(c.endingRoutes(name, c.fenceAction())) > 0
}

// lookAround has the addresses of silent members tried while nobody leads: one of them may
// know that this node was removed.
func (c *Core) lookAround() {
	b, now := &c.boot, c.now.Mono
	if now-max(c.started, c.election.since) < lookEvery || b.looked > 0 && now-b.looked < signHolds/2 {
		return
	}
	b.looked = now
	for _, name := range c.appendPeers(nil) {
		if v, _ := c.detector.Peer(now, name); !v.Heard {
			c.lookAt(name)
		}
	}
}

// look has the addresses of silent members tried, and fence devices asked for their power.
func (c *Core) look(silent []*cluster.Member) {
	b := &c.boot
	now := c.now.Mono
	if len(silent) == 0 || c.watchedFor() < 2*c.detector.Times().Dead || b.looked > 0 && now-b.looked < lookEvery {
		return
	}
	b.looked = now
	for _, m := range silent {
		c.lookAt(m.Name)
		s := c.boot.signs[m.Name]
		if s.asked != nil && now-s.askedAt < 3*signHolds {
			continue // the devices have not answered yet
		}
		s.asked, s.queries = nil, nil
		for _, r := range c.endingRoutes(m.Name, c.fenceAction()) {
			c.askPower(m, r)
			break // others cut the same power
		}
	}
}

// signAt returns what is known of a member that is not heard, for changing.
func (c *Core) signAt(name string) *sign {
	if c.boot.signs == nil {
		c.boot.signs = map[string]*sign{}
	}
	if c.boot.signs[name] == nil {
		c.boot.signs[name] = &sign{Looked: event.Looked{Node: name}}
	}
	return c.boot.signs[name]
}

// lookAt has a member's addresses tried.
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

// toldPower takes a device's answer: a member has no power if each of them says so.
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
		return // its daemon answers, too: that says less
	}
	s.Looked, s.at = e, c.now.Mono
}

// formerToFence returns the members that are fenced before this node leads: the log
// holds them for off, and they have power, or may have, and give no sign of life. Of
// those who meet, the one that is likely to lead does it, and if it cannot the next one.
func (c *Core) formerToFence() (targets []cluster.Incarnation) {
	b := &c.boot
	grace := c.firstGrace()
	if c.sure() || !b.many || c.watchedFor() < grace*time.Duration(1+c.rank()) {
		return nil
	}
	for _, a := range b.awaited {
		m := c.state.Member(a.Node)
		v, _ := c.detector.Peer(c.now.Mono, a.Node)
		if s := b.signs[a.Node]; m == nil || v.Heard || a.Sign != event.SignNone || s == nil || s.at == 0 || c.now.Mono-s.at >= signHolds {
			continue
		}
		if c.canEnd(a.Node) {
			targets = append(targets, m.Incarnation)
		}
	}
	return targets
}

// formerFenced notes that one of them is off.
func (c *Core) formerFenced(name string) {
	if c.boot.off == nil {
		c.boot.off = map[string]bool{}
	}
	c.boot.off[name] = true
}
