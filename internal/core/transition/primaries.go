package transition

import (
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// handoverTime is how long after the end of a primary a promotion counts as its handover. It also
// bounds how long starts are postponed, in case the promotion is waiting for them.
const handoverTime = 30 * time.Second

// lastPrimary is what was seen of a resource's newest primary, and of the instances beside it.
type lastPrimary struct {
	grant  uint64
	node   string
	ended  time.Time // when that grant lost the promoted role; zero: it has not
	failed bool      // it does not work, and was not demoted gracefully

	seasoned map[place]string // the boots of instances that ran while it worked, and still do
	failing  map[place]bool   // instances whose newest start has failed
}

// notePrimaries takes each new State. Every node does this, since a failover may need a new leader.
func (e *Engine) notePrimaries(s *cluster.State, now time.Time) {
	held := map[uint64]bool{}
	for i := range s.Grants {
		g := &s.Grants[i]
		if g.Role != cluster.GrantPromoted {
			continue
		}
		held[g.ID] = true
		last, m := e.primaries[g.Resource], s.Member(g.Holders[0].Node)
		known := last != nil && last.grant == g.ID && last.ended.IsZero()
		// A grant may precede the promotion, and even the starts.
		if !known && present(m) && m.MayBePromoted(g.Instance) {
			e.primaries[g.Resource] = &lastPrimary{grant: g.ID, node: m.Name, seasoned: map[place]string{}, failing: map[place]bool{}}
		}
	}
	for id, last := range e.primaries {
		works := last.ended.IsZero() && last.followPrimary(s.Member(last.node), id)
		for i := range s.Members {
			last.followInstances(&s.Members[i], id, works)
		}
		if !held[last.grant] && last.ended.IsZero() {
			last.ended = now
		}
	}
	maps.DeleteFunc(e.primaries, func(_ string, last *lastPrimary) bool { return last.expired(now) })
}

func present(m *cluster.Member) bool { return m != nil && m.State != cluster.NodeLost && !m.Off() }

// followPrimary reports whether the primary works. A demotion does not make up for an earlier failure.
func (p *lastPrimary) followPrimary(m *cluster.Member, id string) (works bool) {
	demoted := false
	for i := 0; present(m) && i < len(m.History); i++ {
		if h := &m.History[i]; cluster.ConfiguredID(h.ID) == id {
			if op := newestOutcome(h); op != nil && !op.Failed() {
				works = works || m.MayBePromoted(h.ID)
				demoted = demoted || op.Operation == "demote" || op.Operation == "stop"
			}
		}
	}
	p.failed = !works && (p.failed || !demoted)
	return works
}

// followInstances notes what has become of a node's instances.
func (p *lastPrimary) followInstances(m *cluster.Member, id string, primaryWorks bool) {
	for i := range m.History {
		h := &m.History[i]
		if cluster.ConfiguredID(h.ID) != id {
			continue
		}
		at, op := place{m.Name, h.ID}, newestOutcome(h)
		if op != nil && op.Operation == "start" {
			p.failing[at] = op.Failed()
		}
		switch {
		case op == nil: // a cleanup stops nothing
		case !h.Active() || op.Operation == "start" && op.Failed():
			delete(p.seasoned, at)
		case primaryWorks:
			p.seasoned[at] = m.Incarnation.Boot
		}
	}
}

// newestOutcome returns the newest entry that is no success of a recurring operation, or nil.
func newestOutcome(h *cluster.ResourceHistory) (newest *cluster.HistoryEntry) {
	for i := range h.Operations {
		op := &h.Operations[i]
		if isRoutine := op.IntervalMS != 0 && !op.Failed(); isRoutine {
			continue
		}
		if newest == nil || op.CallID >= newest.CallID {
			newest = op
		}
	}
	return newest
}

func (p *lastPrimary) expired(now time.Time) bool {
	return !p.ended.IsZero() && now.Sub(p.ended).Abs() > handoverTime
}

// ranBeside reports whether an instance was running beside the primary, and has not stopped since.
func (p *lastPrimary) ranBeside(m *cluster.Member, h *cluster.ResourceHistory) bool {
	boot, ran := p.seasoned[place{m.Name, h.ID}]
	return ran && boot == m.Incarnation.Boot && h.Active()
}

// chosen reports whether no score can change that a node's instance is promoted: an administrator
// has named the node, or the promotion has begun.
func (e *Engine) chosen(s *cluster.State, node, id string) bool {
	named := func(m cluster.Move) bool {
		return !m.Stays() && m.Node == node && s.Agreed().ServiceOf(m.Resource) == s.Agreed().ServiceOf(id)
	}
	return slices.ContainsFunc(s.Moves, named) || e.Ordered(node, id, "promote") ||
		slices.ContainsFunc(e.deeds, func(d deed) bool { return d.to.Node == node && d.op.Resource == id && d.op.Action == "promote" })
}
