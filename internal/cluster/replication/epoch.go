package replication

import (
	"cmp"
	"fmt"
	"slices"
)

// catchUpLimit is how many bytes a replica may lack and still be in a new primary's first set. One
// that is further behind would hold up the first commits.
const catchUpLimit = 64 << 20

// timelineGap is more than the number of failovers that a log is expected to lack.
const timelineGap = 32

// Open returns the record in which a node is the primary of a new epoch, or the reason why promoting
// it could lose a commit (R4). For the primary of an open epoch it changes nothing.
func (r Record) Open(node string, ctx Context) (Record, error) {
	if r.IsOpen() {
		if node != r.Primary.Node {
			return r, fmt.Errorf("%s cannot be promoted: %s is still the primary", node, r.Primary.Node)
		}
		return r, nil
	}
	v := r.Verdict(ctx)
	if v.Reason != Promotable {
		return r, fmt.Errorf("%s cannot be promoted: %s", node, v)
	}
	if !slices.Contains(v.Ready, node) {
		return r, fmt.Errorf("%s cannot be promoted: it has not reached %s", node, v.Target)
	}
	chosen := r.Answers[node]
	next := Record{
		System: r.System, Epoch: r.Epoch + 1, Phase: Granted, Primary: r.Member(node), Floor: chosen.Position,
		Copies: r.guardSkipped(ctx), Serial: r.Serial + 1, LastTimeline: r.LastTimeline + 1, Superseded: r.Superseded,
	}
	for _, rival := range r.rivalsOf(node) {
		known := next.Copies[rival]
		known.Guarded = true
		known.Disputed = cmp.Or(known.Disputed, r.History.Timeline()+1)
		next.Copies = with(next.Copies, rival, known)
	}
	next.LastTimeline += r.skippedTimelines(node, ctx)
	next.History = append(slices.Clone(chosen.History), Branch{Timeline: next.LastTimeline, Start: chosen.Position.Offset}).recent()
	var members []Member
	for _, other := range sortedNodes(r.Answers) {
		a := r.Answers[other]
		mayConfirm := other != node && ctx.promotable(other) && !r.Copies[other].Rebuild
		canFollow := next.History.continues(a.History, a.Position) && !next.Copies[other].disputes(a.Position)
		if mayConfirm && canFollow && chosen.Position.Offset-a.Position.Offset <= catchUpLimit {
			members = append(members, r.Member(other))
		}
	}
	first := ctx.set(members)
	first.Serial = next.Serial
	next.Sets = []Set{first}
	return next, nil
}

// skippedTimelines returns how many numbers a node's promotion leaves out, because a copy that was not
// heard may have used them (R7).
func (r Record) skippedTimelines(node string, ctx Context) uint32 {
	switch {
	case r.Doubted && r.Accepted != "": // that copy may skip some too
		return timelineGap * uint32(1+slices.Index(ctx.Nodes, node))
	case slices.ContainsFunc(sortedNodes(r.Copies), r.uninspected):
		return timelineGap
	}
	return 0
}

// Promotion returns the order that carries out the promotion of the open epoch's primary.
func (r Record) Promotion(node string) (Order, error) {
	if !r.IsOpen() || node != r.Primary.Node {
		return Order{}, fmt.Errorf("%s is not the primary of the database's current epoch", node)
	}
	// Once the primary has served, its flushed position is on the new timeline, so that neither a
	// restarted server nor a restored disk can be promoted in the same epoch again.
	return Order{
		Kind: Promote, System: r.System, Epoch: r.Epoch, Copy: r.Primary.Copy,
		Timeline: r.History.Timeline(), Position: r.Copies[node].Flushed, Set: r.Set(),
	}, nil
}

// serve records the promotion. The primary may have fetched more than it answered, so its own history
// replaces the expected one.
func (r *Record) serve(c Change) error {
	if r.Phase != Granted || c.Node != r.Primary.Node {
		return ErrOutdated
	}
	if err := c.located(); err != nil {
		return err
	}
	if c.Position.Timeline != r.History.Timeline() || !c.History.holds(c.Position, r.Floor) {
		return fmt.Errorf("%s is at %s, but was to be promoted onto timeline %d after %s", c.Node, c.Position, r.History.Timeline(), r.Floor)
	}
	r.Phase, r.History = Serving, c.History.recent()
	return r.flush(c)
}

// Close returns the record with its epoch closed. From then on the sets cannot change (R5).
func (r Record) Close() Record {
	r.Phase = Closed
	return r
}

// Doubt returns the record for a log that may have lost entries. Any copy may have been a primary
// since, so all must answer before the next promotion (R9).
func (r Record) Doubt() Record {
	if r.System == "" && r.Adopting == "" {
		return r
	}
	r = r.Close()
	r.Doubted, r.Answers, r.Accepted, r.Waited = true, nil, "", false
	return r
}

// Observe returns the record without what the context has made obsolete.
func (r Record) Observe(ctx Context) Record {
	// A node that is not up cannot supply its WAL, and may return with another disk. One in
	// maintenance may not stay sealed.
	for node := range r.Answers {
		if !ctx.up(node) || ctx.unmanaged(node) || !slices.Contains(ctx.Nodes, node) {
			r.dropAnswer(node)
		}
	}
	if p := ctx.Presence[r.Primary.Node]; r.System != "" && (p == Off || p == Lost) {
		r.Interrupted = true
	}
	if r.System != "" && ctx.unmanaged(r.Primary.Node) {
		r.Unattended = true
	}
	r.Foreign = r.foreignServers(ctx)
	if r.primaryMayServe(ctx) || len(r.Foreign) > 0 { // the loss was accepted before that was known
		r.Accepted = ""
	}
	// A removed node keeps its ID while it may be needed, so that adding it again helps.
	for node := range r.Copies {
		if !r.Doubted && !slices.Contains(ctx.Nodes, node) && node != r.Primary.Node && !r.inSets(r.Member(node)) {
			r.Copies = without(r.Copies, node)
		}
	}
	return r
}

// answer records where a sealed copy ends, or that the node has none (R2 and R3).
func (r *Record) answer(c Change, ctx Context) error {
	if r.IsOpen() || !ctx.up(c.Node) {
		return ErrOutdated
	}
	if c.Position.IsZero() {
		r.dropAnswer(c.Node)
		r.Answers = with(r.Answers, c.Node, Answer{Data: c.Data, Foreign: c.Foreign})
		return nil
	}
	if err := c.located(); err != nil {
		return err
	}
	known := r.Copies[c.Node]
	if !known.intact(c.History, c.Position) {
		return fmt.Errorf("the copy on %s ends at %s, but had reached %s", c.Node, c.Position, known.Flushed)
	}
	r.Answers = with(r.Answers, c.Node, Answer{Data: Present, Copy: c.Copy, Position: c.Position, History: c.History.recent()})
	r.LastTimeline = max(r.LastTimeline, c.Position.Timeline)
	known.ByHand, known.Disputed = c.ByHand, 0 // no copy answers with a disputed position
	r.Copies = with(r.Copies, c.Node, known)
	return r.flush(c)
}

func (r *Record) dropAnswer(node string) {
	r.Answers = without(r.Answers, node)
	r.Waited = false // after another blackout, the wait begins again
	if r.Accepted == node {
		r.Accepted = ""
	}
}
