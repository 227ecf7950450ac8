package replication

// These questions choose between a failover and a restart of a crashed primary. R4 makes both safe.

// ReplicasSuffice reports whether the members of the set could take commits without the newest
// primary: one as its successor, and SynchronousMin others to confirm. Copies outside the set do not
// count, because they may be far behind, or need a rewind that they have yet to find out about.
func ReplicasSuffice(r Record, ctx Context) bool {
	current := 0
	for _, m := range r.Set().Members {
		if r.current(m) && ctx.up(m.Node) && ctx.promotable(m.Node) && !r.answeredWithout(m) {
			current++
		}
	}
	return current > ctx.SynchronousMin && r.survivesPrimary(ctx)
}

// PrimaryMayReturn reports whether the last primary of a closed epoch can be expected to answer with
// all that it has written, and may then be promoted again.
func PrimaryMayReturn(r Record, ctx Context) bool {
	if r.IsOpen() || r.Accepted != "" {
		return false
	}
	hasItsData := r.current(r.Primary) && !r.answeredWithout(r.Primary)
	return hasItsData && ctx.present(r.Primary.Node) && ctx.promotable(r.Primary.Node)
}

// answeredWithout reports whether a member's node has answered that it lacks that copy.
func (r Record) answeredWithout(m Member) bool {
	_, answered := r.Answers[m.Node]
	return answered && !r.heard(m)
}
