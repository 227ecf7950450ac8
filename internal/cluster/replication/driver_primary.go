package replication

import (
	"slices"
	"time"
)

// patience is how long a member that is up may confirm nothing before it leaves the set.
const patience = 2 * time.Second

// lead returns the step of the open epoch's primary: report the promotion, and keep the set in line
// with the replicas that keep up.
func (d *Driver) lead(r Record, ctx Context, rep Report, now time.Duration) Step {
	if rep.Role != Primary || rep.Position.Timeline != r.History.Timeline() {
		// The promotion is still to come, or the server has failed and the epoch is about to close.
		return Step{Again: waitInterval}
	}
	if r.Phase == Granted {
		return propose(r.locate(ChangeServe, d.Node, rep))
	}
	if r.Unattended && !ctx.unmanaged(d.Node) {
		return propose(r.change(ChangeResume, d.Node))
	}
	d.replicas.update(r, rep, now)
	set, wanted := r.Set(), d.wantedSet(r, ctx, now)
	changing := len(r.Sets) > 1
	switch {
	case !wanted.same(set):
		c := r.change(ChangePropose, d.Node)
		c.Set = Set{Serial: set.Serial, K: wanted.K, Members: wanted.Members}
		return propose(c)
	case rep.Enforced != set.Serial || changing && rep.EnforcedAt == 0:
		return order(r, Order{Kind: Require, Epoch: r.Epoch, Set: set})
	case changing && d.replicas.reached(set, rep.EnforcedAt):
		// A floor that only the primary holds would block the failover, so the members get it first.
		c := r.change(ChangeSettle, d.Node)
		c.Set.Serial, c.Position = set.Serial, Position{Timeline: rep.Position.Timeline, Offset: rep.EnforcedAt}
		return propose(c)
	}
	step := d.maintain(r, ctx, rep, now)
	joining := slices.ContainsFunc(r.candidates(ctx), func(m Member) bool { return ctx.up(m.Node) && !slices.Contains(set.Members, m) })
	// A stall keeps load balancers away from the primary, so its end has to show at once.
	stalled := rep.Stalled || d.Starved(r, ctx.Policy, now)
	if changing || joining || stalled {
		step.Again = waitInterval
	}
	return step
}

// candidates returns the copies that may be in a set.
func (r Record) candidates(ctx Context) []Member {
	var members []Member
	for _, node := range sortedNodes(r.Copies) {
		if node != r.Primary.Node && ctx.promotable(node) && r.Copies[node].established() {
			members = append(members, r.Member(node))
		}
	}
	return members
}

// wantedSet returns the set of the replicas that keep up. If those are too few for commits to go on,
// dropping the others would gain nothing, so they stay. One with a full disk would make a poor primary,
// and one that is slow to seal would delay a failover, so these are members only if they are needed.
func (d *Driver) wantedSet(r Record, ctx Context, now time.Duration) Set {
	var working, sound, kept []Member
	for _, m := range r.candidates(ctx) {
		seen, member := d.replicas.seen[m], slices.Contains(r.Set().Members, m)
		keepsUp := seen.caughtUp || member && now-seen.advanced < patience
		works := ctx.up(m.Node) && keepsUp
		if works {
			working = append(working, m)
		}
		if works && !seen.impaired {
			sound = append(sound, m)
		}
		if works || member {
			kept = append(kept, m)
		}
	}
	if len(working) < ctx.SynchronousMin {
		return Set{K: ctx.SynchronousMin, Members: kept}
	}
	if len(sound) >= max(ctx.Synchronous, ctx.SynchronousMin) {
		return ctx.set(sound)
	}
	return ctx.set(working)
}

// progress is what a primary has seen of its replicas.
type progress struct {
	position uint64 // the primary's own, at the last report
	seen     map[Member]replicaProgress
}

type replicaProgress struct {
	flushed  uint64
	awaited  uint64        // what it has flushed, or replayed if commits wait for that
	advanced time.Duration // when it last confirmed something, or had nothing to confirm
	caughtUp bool          // it has all that the primary had one report earlier
	impaired bool          // it is full, or slow to seal
}

func (p *progress) update(r Record, rep Report, now time.Duration) {
	goal := rep.Position.Offset
	if p.position != 0 {
		goal = p.position
	}
	seen := make(map[Member]replicaProgress, len(r.Copies))
	for node := range r.Copies {
		m := r.Member(node)
		last, known := p.seen[m]
		next := replicaProgress{flushed: last.flushed, awaited: last.awaited, advanced: last.advanced, impaired: last.impaired}
		if !known {
			next.advanced = now
		}
		for _, s := range rep.Streams {
			if s.Name != m.Name(r.Epoch) {
				continue
			}
			awaited := s.Flushed
			if rep.AwaitsReplay {
				awaited = min(s.Flushed, s.Replayed)
			}
			next.awaited = max(next.awaited, awaited)
			if awaited > last.awaited || awaited >= rep.Position.Offset {
				next.advanced = now
				next.caughtUp = awaited >= goal
			}
			next.flushed, next.impaired = max(next.flushed, s.Flushed), s.Full || s.SlowToSeal
		}
		seen[m] = next
	}
	p.position, p.seen = rep.Position.Offset, seen
}

// reached reports whether K members have flushed up to an offset.
func (p *progress) reached(set Set, offset uint64) bool {
	count := 0
	for _, m := range set.Members {
		if p.seen[m].flushed >= offset {
			count++
		}
	}
	return count >= set.K
}
