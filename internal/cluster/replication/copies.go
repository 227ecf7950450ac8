package replication

import (
	"errors"
	"fmt"
)

// RequestRebuild returns the change that has a node's copy made from scratch.
func (r Record) RequestRebuild(node string) Change { return r.change(ChangeRebuild, node) }

// renew gives a node's copy a new ID. The old one stays in the sets, where it never answers again,
// until the primary has replaced them (R8).
func (r *Record) renew(node string, next Copy) error {
	if r.System == "" {
		return errors.New("the database has not been created yet")
	}
	if r.IsOpen() && node == r.Primary.Node {
		return fmt.Errorf("%s is the primary; switch over to another node first", node)
	}
	r.Serial++
	next.ID = CopyID(r.Serial)
	r.Copies = with(r.Copies, node, next)
	r.dropAnswer(node)
	return nil
}

// rebuild condemns a copy, but only while a primary is there to replace it (R8).
func (r *Record) rebuild(c Change) error {
	if r.Phase != Serving {
		return fmt.Errorf("the database has no primary from which %s could be rebuilt", c.Node)
	}
	return r.renew(c.Node, Copy{Rebuild: true})
}

func (r *Record) guard(node string) error {
	if r.System == "" {
		return ErrOutdated
	}
	known := r.Copies[node]
	known.Guarded = true
	r.Copies = with(r.Copies, node, known)
	return nil
}

// WithNewHost returns the record after a host has joined under a node's name. The copy keeps its ID,
// since the host may have the former one's disk.
func WithNewHost(r Record, node string) Record {
	if known := r.Copies[node]; known.established() {
		known.NewHost = true
		r.Copies = with(r.Copies, node, known)
	}
	return r
}

// review returns the change that a sealed copy needs before it may answer or follow, if any. It gets
// a new ID if it is not the one that the record knows (R8 and R9).
func (r Record) review(node string, rep Report) (c Change, needed bool) {
	known := r.Copies[node]
	isUnlabelled := rep.Copy == 0 || known.ID == 0
	hasForeignTimeline := !r.Doubted && rep.Position.Timeline > r.LastTimeline
	isUndecided := !known.Guarded && !known.Rebuild
	needsGuard := isUnlabelled || hasForeignTimeline
	if isUndecided && needsGuard {
		return r.change(ChangeGuard, node), true
	}
	wasReplaced := known.established() && (rep.Copy != known.ID || !known.intact(rep.History, rep.Position))
	if known.ID == 0 || wasReplaced {
		c = r.change(ChangeRenew, node)
		c.Data = Present
		return c, true
	}
	return c, false
}

// flush records a position that the copy must still hold whenever it is sealed (R9).
func (r *Record) flush(c Change) error {
	known := r.Copies[c.Node]
	if r.System == "" || known.ID == 0 || c.Position.Timeline == 0 || c.Position.Offset < known.Flushed.Offset {
		return ErrOutdated
	}
	if r.IsOpen() { // the copy serves or follows, so it is whole and part of the history
		known = Copy{ID: known.ID}
	}
	known.Flushed = c.Position
	r.Copies = with(r.Copies, c.Node, known)
	return nil
}

// intact reports whether a sealed copy still holds what it once reported as durable (R9).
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
