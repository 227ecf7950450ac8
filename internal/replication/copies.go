package replication

import (
	"errors"
	"fmt"
)

// RequestRebuild returns the change that has a node's copy made from scratch.
func (r Record) RequestRebuild(node string) Change { return r.change(ChangeRebuild, node) }

// renew gives a node's copy a new ID. The old one stays in the sets, where it never answers again,
// until the primary has replaced them (rule 8).
func (r *Record) renew(node string, rebuild bool) error {
	if r.System == "" {
		return errors.New("the database has not been created yet")
	}
	if r.IsOpen() && node == r.Primary.Node {
		return fmt.Errorf("%s is the primary; switch over to another node first", node)
	}
	r.Serial++
	r.Copies = with(r.Copies, node, Copy{ID: CopyID(r.Serial), Rebuild: rebuild})
	r.dropAnswer(node)
	return nil
}

// rebuild condemns a copy, but only while a primary is there to replace it (rule 8).
func (r *Record) rebuild(c Change) error {
	if r.Phase != Serving {
		return fmt.Errorf("the database has no primary from which %s could be rebuilt", c.Node)
	}
	return r.renew(c.Node, true)
}

// flush records a position that the copy must still hold whenever it is sealed (rule 9).
func (r *Record) flush(c Change) error {
	known := r.Copies[c.Node]
	if r.System == "" || known.ID == 0 || c.Position.Timeline == 0 || c.Position.Offset < known.Flushed.Offset {
		return ErrOutdated
	}
	r.Copies = with(r.Copies, c.Node, Copy{ID: known.ID, Flushed: c.Position})
	return nil
}

// intact reports whether a sealed copy still holds what it once reported as durable (rule 9).
func (c Copy) intact(h History, end Position) bool { return h.holds(end, c.Flushed) }

// retained returns the offset from which each other node may still need WAL.
func (r Record) retained(self string, ctx Context) map[string]uint64 {
	keep := map[string]uint64{}
	for _, node := range ctx.Nodes {
		if node == self {
			continue
		}
		// A diverged copy needs WAL from before its own position.
		if keep[node] = 0; r.History.Includes(r.Copies[node].Flushed) {
			keep[node] = r.Copies[node].Flushed.Offset
		}
	}
	return keep
}
