package replication

import "time"

// fetchDelay is how long a copy that is behind waits before it fetches although another is ready.
// That one is normally promoted first, and a copy that has stayed sealed can follow it sooner.
const fetchDelay = 200 * time.Millisecond

// answer returns a node's step in a closed epoch: seal, answer, and fetch what the copy lacks.
// Nothing is overwritten, since no primary could replace it (R8).
func (d *Driver) answer(r Record, ctx Context, rep Report, now time.Duration) Step {
	known := r.Copies[d.Node]
	if rep.Data != Present {
		// The ID stays, because the directory may only be waiting for its file system.
		return d.answerWithoutCopy(r, Answer{Data: rep.Data})
	}
	v := r.Verdict(ctx)
	supplier := ""
	if own := r.Answers[d.Node]; v.Safe() && own.Copy != 0 && !own.holds(v.Target) {
		supplier = r.supplier(d.Node, v.Target)
	}
	isFetching := supplier != "" && rep.streamsFrom(supplier, r.Epoch)
	if isFetching && !rep.History.holds(rep.Position, v.Target) {
		return Step{Again: busyInterval}
	}
	// Only a seal that was ordered in this closed epoch counts: an earlier report of a sealed copy
	// may have been overtaken by an order to follow (R2).
	if !rep.sealed() || rep.Epoch != r.Epoch {
		step := seal(r, rep, r.Epoch)
		step.Change = r.releaseWAL(d.Node, rep)
		return step
	}
	switch c, needed := r.review(d.Node, rep); {
	case r.ambiguous(d.Node, rep):
		step := d.answerWithoutCopy(r, Answer{Data: Unusable})
		step.Problem = "a server that was started by hand has changed the data, so it cannot be promoted; it is left untouched"
		return step
	case needed:
		return propose(c)
	case rep.Copy != known.ID:
		return order(r, Order{Kind: Label, Copy: known.ID})
	case r.Answers[d.Node].Position != rep.Position:
		c = r.locate(ChangeAnswer, d.Node, rep)
		c.ByHand = rep.ByHand
		return propose(c)
	case now >= d.began+AnswerWait && OnlyWaits(r, ctx):
		return propose(r.change(ChangeWaited, d.Node))
	case supplier == "":
		return Step{Again: idleInterval}
	case len(v.Ready) > 0 && now < d.began+fetchDelay:
		return Step{Again: d.began + fetchDelay - now}
	}
	return order(r, Order{Kind: Fetch, Epoch: r.Epoch, Source: supplier, Position: v.Target})
}

// streamsFrom reports whether the copy is a replica that was given this source in this epoch.
func (rep Report) streamsFrom(source string, epoch uint64) bool {
	return rep.Role == Replica && rep.Epoch == epoch && rep.Source == source
}

// answerWithoutCopy tells a closed epoch not to wait for this node.
func (d *Driver) answerWithoutCopy(r Record, own Answer) Step {
	a, answered := r.Answers[d.Node]
	recorded := answered && a.Copy == 0 && a.Data == own.Data && a.Foreign == own.Foreign
	if r.IsOpen() || recorded {
		return Step{Again: idleInterval}
	}
	c := r.change(ChangeAnswer, d.Node)
	c.Data, c.Foreign = own.Data, own.Foreign
	return propose(c)
}
