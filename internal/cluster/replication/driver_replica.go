package replication

import (
	"fmt"
	"time"
)

// follow returns a replica's step in an open epoch: check the copy, repair it if need be, and stream.
func (d *Driver) follow(r Record, ctx Context, rep Report, now time.Duration) Step {
	known := r.Copies[d.Node]
	labelled := known.ID != 0 && rep.Copy == known.ID
	if rep.Vanished && known.established() && !known.Rebuild && !known.NewHost {
		// A new copy could fill the root file system, and the late mount would hide it.
		return Step{Again: idleInterval, Problem: "the data directory has vanished; mount its file system, or run 'ha postgres rebuild' if the disk is new"}
	}
	isBeingRebuilt := labelled && !known.established()
	awaitsRebuild := known.Rebuild && !isBeingRebuilt
	if rep.Data != Present || awaitsRebuild {
		return d.overwrite(r, Rebuild)
	}
	if labelled && rep.streamsFrom(r.Primary.Node, r.Epoch) {
		if rep.Stranded {
			return d.condemn(r)
		}
		return d.maintain(r, ctx, rep, now)
	}
	// Only a sealed copy knows where its WAL ends (R3).
	if !rep.sealed() {
		return seal(r, rep, 0)
	}
	diverged := !r.History.continues(rep.History, rep.Position) || r.ambiguous(d.Node, rep)
	switch c, needed := r.review(d.Node, rep); {
	case needed:
		return propose(c)
	case ReturnedAhead(r, d.Node, rep):
		return Step{Again: idleInterval, Problem: fmt.Sprintf("the data ends at %s, beyond the point at which the database continued "+
			"without this node; it may have commits that the primary lacks, and is left untouched", rep.Position)}
	case diverged && (known.Guarded || rep.ByHand):
		return Step{Again: idleInterval, Problem: fmt.Sprintf("the data ends at %s, has changes that the primary lacks, and was not "+
			"written by this cluster's primaries; it is left untouched: save what it contains, then rebuild it", rep.Position)}
	case diverged && labelled && !known.established():
		return d.condemn(r) // the rewind did not help (R7)
	case diverged:
		return d.overwrite(r, Rewind)
	case !labelled:
		return order(r, Order{Kind: Label, Copy: known.ID})
	}
	step := order(r, Order{Kind: Follow, Epoch: r.Epoch, Source: r.Primary.Node, Name: r.Member(d.Node).Name(r.Epoch)})
	if !known.established() {
		step.Change = d.maintain(r, ctx, rep, now).Change
	}
	d.nextKeep = 0 // the server may be a new one
	return step
}

// overwrite rewinds or rebuilds the copy, once a primary serves and the copy has a new ID (R8).
func (d *Driver) overwrite(r Record, kind OrderKind) Step {
	known := r.Copies[d.Node]
	switch {
	case r.Phase != Serving:
		return Step{Again: waitInterval}
	case known.ID == 0 || known.established() || known.Guarded:
		return propose(r.change(ChangeRenew, d.Node))
	}
	step := order(r, Order{Kind: kind, Copy: known.ID, Source: r.Primary.Node, Timeline: r.History.Timeline()})
	step.Again = waitInterval
	return step
}

// condemn has the copy rebuilt.
func (d *Driver) condemn(r Record) Step {
	if r.Phase != Serving {
		return Step{Again: waitInterval}
	}
	return propose(r.RequestRebuild(d.Node))
}
