package replication

import "slices"

// Fitness ranks a copy as the next primary. Higher is better.
type Fitness int

const (
	// Unfit means that the copy must not be chosen.
	Unfit Fitness = iota
	// Expected means that the copy has been keeping up, and will probably be Ready soon after the
	// epoch has closed. It is fit for a switchover.
	Expected
	// Behind means that the copy becomes Ready by fetching from another.
	Behind
	// Ready means that Open succeeds.
	Ready
	// Incumbent means that the copy is the primary of the open epoch.
	Incumbent
)

// Fitness returns how fit a node's copy is for the promoted role.
func (r Record) Fitness(node string, ctx Context) Fitness {
	if r.IsOpen() && node == r.Primary.Node {
		return Incumbent
	}
	if !ctx.promotable(node) || !ctx.up(node) {
		return Unfit
	}
	_, answered := r.Answers[node]
	switch v := r.Verdict(ctx); {
	case slices.Contains(v.Ready, node):
		return Ready
	case slices.Contains(v.Behind, node):
		return Behind
	case answered && v.Safe() || r.Accepted != "":
		return Unfit
	case r.IsOpen() && !r.survivesPrimary(ctx):
		return Unfit // the primary may be stopped right after its demotion, and never answer
	case r.Set().has(r.Member(node)):
		return Expected
	}
	return Unfit
}

// MayGetReady reports whether a copy could still become Ready in a closed epoch, given time. It need
// not be in the set.
func (r Record) MayGetReady(node string, ctx Context) bool {
	if _, answered := r.Answers[node]; answered {
		return r.Fitness(node, ctx) == Behind
	}
	known := r.Copies[node]
	isTrusted := known.established() && !known.Guarded
	return !r.IsOpen() && isTrusted && ctx.up(node) && r.eligible(node, ctx)
}

// survivesPrimary reports whether the answers of the replicas that are up would satisfy R4.
func (r Record) survivesPrimary(ctx Context) bool {
	return r.covered(func(m Member) bool { return r.current(m) && ctx.up(m.Node) })
}

// HasSuccessor reports whether another copy can be expected to replace the last primary without its
// help. An instance that has yet to start counts, as after a power cut.
func (r Record) HasSuccessor(ctx Context) bool {
	available := func(m Member) bool { return r.current(m) && ctx.present(m.Node) }
	isSuccessor := func(m Member) bool { return available(m) && r.eligible(m.Node, ctx) }
	trusted := !r.Doubted && !r.Unattended
	return trusted && r.covered(available) && slices.ContainsFunc(r.heirs(ctx), isSuccessor)
}

// heirs returns the copies that may have every commit: the members of the set. A lost primary that waits
// for its first member has acknowledged nothing above the floor, and cannot, so any other copy may do.
func (r Record) heirs(ctx Context) (copies []Member) {
	set := r.Set()
	waitsForMember := set.K > 0 && len(set.Members) == 0
	if !waitsForMember || !slices.Contains(ctx.Unreachable, r.Primary.Node) {
		return set.Members
	}
	for _, node := range sortedNodes(r.Copies) {
		if known := r.Copies[node]; node != r.Primary.Node && known.established() && !known.Guarded {
			copies = append(copies, r.Member(node))
		}
	}
	return copies
}

// Forecast returns the verdict that is to be expected if a node fails now. For a replica it is
// HasPrimary. For the primary it is Promotable, with the candidates, or names the primary as needed.
func (r Record) Forecast(failed string, ctx Context) Verdict {
	if !r.IsOpen() {
		ctx.Presence = without(ctx.Presence, failed)
		return r.Observe(ctx).Verdict(ctx)
	}
	if failed != r.Primary.Node {
		return Verdict{Reason: HasPrimary}
	}
	if !r.survivesPrimary(ctx) {
		return Verdict{Reason: Unheard, Needed: []string{failed}}
	}
	v := Verdict{Reason: NoCandidate}
	for _, node := range ctx.Nodes {
		if r.Fitness(node, ctx) == Expected {
			v.Reason, v.Ready = Promotable, append(v.Ready, node)
		}
	}
	return v
}
