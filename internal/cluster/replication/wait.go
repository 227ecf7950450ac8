package replication

import (
	"slices"
	"time"
)

// AnswerWait is how long a closed epoch waits, with quorum, for the answers that R9 and R12 want
// only as a precaution.
const AnswerWait = 30 * time.Second

// OnlyWaits reports whether nothing but AnswerWait holds up a promotion.
func OnlyWaits(r Record, ctx Context) bool {
	later := r
	later.Waited = true
	return !r.Verdict(ctx).Safe() && later.Verdict(ctx).Safe()
}

func (r *Record) endWait() error {
	if r.IsOpen() {
		return ErrOutdated
	}
	r.Waited = true
	return nil
}

// givenUp reports whether the wait for an unreachable node is over.
func (r Record) givenUp(node string, ctx Context) bool {
	return r.Waited && slices.Contains(ctx.Unreachable, node)
}

// guardSkipped returns the copies for the next epoch. One that was not heard although it may have the
// newest commits is not rewound when it returns.
func (r Record) guardSkipped(ctx Context) map[string]Copy {
	copies := r.Copies
	if r.Accepted != "" {
		return copies
	}
	for node, known := range r.Copies {
		m := r.Member(node)
		mayBeAhead := !r.heard(m) && (m == r.Primary || r.inSets(m))
		if r.uninspected(node) || mayBeAhead && r.givenUp(node, ctx) {
			known.Guarded, known.Skipped = true, true
			copies = with(copies, node, known)
		}
	}
	return copies
}

// ReturnedAhead reports whether a copy that a promotion has skipped has WAL that the primary lacks.
func ReturnedAhead(r Record, node string, rep Report) bool {
	return r.Copies[node].Skipped && rep.sealed() && !r.History.Includes(rep.Position)
}
