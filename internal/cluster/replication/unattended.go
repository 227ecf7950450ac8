package replication

import "slices"

// In maintenance an administrator can start a server that waits for no replica, so the sets no longer
// show where the commits are (R12).

// resume records that the primary is still the server that the cluster has promoted.
func (r *Record) resume(c Change, ctx Context) error {
	if r.Phase != Serving || c.Node != r.Primary.Node || ctx.unmanaged(c.Node) {
		return ErrOutdated
	}
	r.Unattended = false
	return nil
}

// missingAfterMaintenance returns what R12 adds to R4, or "".
func (r Record) missingAfterMaintenance(ctx Context) (Reason, []string) {
	if !r.Unattended {
		return "", nil
	}
	if len(r.Foreign) > 0 {
		return ForeignServer, r.Foreign
	}
	if !r.heard(r.Primary) && !ctx.confirmedOff(r.Primary.Node) {
		return r.await(ChangedByHand, func(m Member) bool { return m == r.Primary })
	}
	var silent []string
	for _, node := range ctx.Nodes {
		if _, answered := r.Answers[node]; !answered && ctx.present(node) {
			silent = append(silent, node)
		}
	}
	if silent != nil && !r.Waited { // any of them may have been promoted by hand
		return ChangedByHand, silent
	}
	return "", nil
}

// foreignServers returns the next value of Record.Foreign. Such a server outlasts the node's instance,
// so only a newer answer, or the node's end, shows that it has stopped.
func (r Record) foreignServers(ctx Context) (nodes []string) {
	for _, node := range ctx.Nodes {
		a, answered := r.Answers[node]
		mayStillRun := !answered && slices.Contains(r.Foreign, node) && !ctx.confirmedOff(node)
		if a.Foreign || mayStillRun {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// extendedByHand returns the end of a copy that was promoted by hand after it had reached the target.
// Without one, it returns the target.
func (r Record) extendedByHand(target Position) Position {
	for _, node := range sortedNodes(r.Answers) {
		if a := r.Answers[node]; a.Position.Timeline > r.History.Timeline() && a.holds(target) {
			target = a.Position
		}
	}
	return target
}

// divergedByHand returns the nodes that were promoted by hand onto a timeline that does not lead to
// the target. In a doubted record, such a timeline may be an abandoned one of the cluster's own.
func (r Record) divergedByHand(target Position) (nodes []string) {
	if !r.Unattended || r.Doubted {
		return nil
	}
	answered, kept := sortedNodes(r.Answers), r.History
	if i := slices.IndexFunc(answered, func(node string) bool { return r.Answers[node].Position == target }); i >= 0 {
		kept = r.Answers[answered[i]].History
	}
	for _, node := range answered {
		if a := r.Answers[node]; a.Position.Timeline > r.History.Timeline() && !kept.continues(a.History, a.Position) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// promotedByHand returns the nodes whose copies have answered with WAL of their own on a timeline that
// the log did not hand out. It includes those that have failed since, because others may have fetched that.
func (r Record) promotedByHand() (nodes []string) {
	for _, node := range sortedNodes(r.Copies) {
		if known := r.Copies[node]; known.ByHand && known.Flushed.Timeline > r.History.Timeline() {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// disputed reports whether copies may have different WAL at a position. Each promotion by hand takes
// the next timeline number, so two of them can have the same history (R7).
func (r Record) disputed(p Position) bool {
	return p.Timeline > r.History.Timeline() && len(r.promotedByHand()) > 1
}

// rivalsOf returns the nodes whose copies may look like a prefix of the chosen one without being that.
func (r Record) rivalsOf(chosen string) (nodes []string) {
	if !r.disputed(r.Answers[chosen].Position) {
		return nil
	}
	for _, node := range sortedNodes(r.Copies) {
		mayHaveFetched := r.Copies[node].established() && !r.heard(r.Member(node))
		if node != chosen && (r.disputed(r.Answers[node].Position) || mayHaveFetched) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// disputes reports whether a rival's WAL ends on a timeline that was disputed when another copy was chosen.
func (c Copy) disputes(end Position) bool { return c.Disputed != 0 && end.Timeline >= c.Disputed }

// uninspected reports whether a node's copy may have been started or promoted by hand, unknown to the record.
func (r Record) uninspected(node string) bool {
	return r.Unattended && r.Copies[node].established() && !r.heard(r.Member(node))
}

// ambiguous reports whether a server that was started by hand may have extended a sealed replica on a timeline
// number of the cluster's. Its position then does not identify its content (R7).
func (r Record) ambiguous(node string, rep Report) bool {
	known := r.Copies[node]
	if known.disputes(rep.Position) {
		return true
	}
	extended := rep.ByHand && known.established() && rep.Position != known.Flushed
	mayBeLastPrimary := node == r.Primary.Node || r.Doubted
	return extended && !mayBeLastPrimary && rep.Position.Timeline <= r.History.Timeline()
}
