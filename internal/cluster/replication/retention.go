package replication

// Need is what another node needs of a copy's WAL.
type Need struct {
	// From is the offset from which it does, or 0 if that is unknown.
	From uint64
	// Vital is true if commits or a promotion may depend on that node. Any other can be rebuilt.
	Vital bool
}

// Needs returns the need of each node but self.
func Needs(r Record, ctx Context, self string) map[string]Need {
	needs := map[string]Need{}
	for node, from := range r.retained(self, ctx) {
		mayFetch := r.Phase != Serving && ctx.present(node) && r.Copies[node].established()
		needs[node] = Need{From: from, Vital: r.Doubted || node == r.Primary.Node || r.inSets(r.Member(node)) || mayFetch}
	}
	return needs
}

// releaseWAL returns the change that records how far a copy without a server has come, or nil. The
// others keep WAL from its recorded position, and may be unable to start until they have removed some.
func (r Record) releaseWAL(node string, rep Report) *Change {
	known := r.Copies[node]
	isKnownCopy := known.established() && rep.Copy == known.ID
	advanced := r.History.Includes(rep.Redo) && r.History.Includes(known.Flushed) && rep.Redo.Offset > known.Flushed.Offset
	if !isKnownCopy || !advanced {
		return nil
	}
	c := r.change(ChangeFlush, node)
	c.Position = rep.Redo
	return &c
}
