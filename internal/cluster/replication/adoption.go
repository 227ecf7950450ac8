package replication

import (
	"cmp"
	"errors"
	"fmt"
)

// serialGap is more than the number of copies and sets that a log is expected to lack.
const serialGap = 1 << 16

// Adopt returns the change that makes a node's data the database, in place of all copies so far (R11).
func (r Record) Adopt(node string) Change { return r.change(ChangeAdopt, node) }

// adopt begins the record again. Only its counters continue, so that nothing of the former database
// can pass for a part of the new one.
func (r *Record) adopt(node string, ctx Context) error {
	if !ctx.promotable(node) {
		return fmt.Errorf("the configuration does not allow %s to be the primary", node)
	}
	if r.IsOpen() {
		return errors.New("the database has a primary")
	}
	if r.Doubted {
		r.Serial, r.LastTimeline = r.Serial+serialGap, r.LastTimeline+timelineGap
	}
	*r = Record{Epoch: r.Epoch + 1, Serial: r.Serial + 1, LastTimeline: r.LastTimeline, Adopting: node, Superseded: CopyID(r.Serial + 1)}
	return nil
}

// adoptee returns the node whose data is to become the database, or "" if that is to be created.
func (r Record) adoptee(p Policy) string { return cmp.Or(r.Adopting, p.Adopt) }

// unheardSinceAdoption is the copy of each other node after an Adopt, until that gets a new one.
var unheardSinceAdoption = Copy{Guarded: true}

// Supersedes reports whether a node's database is from before the last Adopt. It may hold what the
// administrator has undone, or the only copy of later commits.
func (r Record) Supersedes(node string, rep Report) bool {
	// A label that this record cannot have issued is from another cluster.
	renamedSince := rep.Inherited >= r.Superseded && rep.Inherited <= CopyID(r.Serial)
	switch {
	case r.System == "" || rep.Copy >= r.Superseded || renamedSince:
		return false
	case rep.Vanished: // it is in the former version's directory, or not mounted
		return r.Copies[node] == unheardSinceAdoption
	}
	return rep.Copy != 0 || rep.System == r.System
}

// awaitRebuild returns the step of a superseded copy, which starts no server and takes no part.
func (d *Driver) awaitRebuild(r Record, rep Report) Step {
	if r.IsOpen() && r.Copies[d.Node].Rebuild {
		step := d.overwrite(r, Rebuild)
		if step.Order != nil {
			step.Order.Replaces = rep.Copy
		}
		return step
	}
	step := d.answerWithoutCopy(r, Answer{Data: Unusable})
	step.Problem = "its data is from before the last adoption, and is left untouched"
	if rep.Data == Present && rep.Copy == 0 && rep.Inherited == 0 {
		step.Problem = "its data has no label from this cluster, so it may be from before the last adoption, and is left untouched"
	}
	return step
}
