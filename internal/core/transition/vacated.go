package transition

import (
	"maps"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// vacancy is an instance, with the digest of its parameters, that its owner has just stopped, or has
// lost with its power. If it is an address, its next start need not wait for the check for duplicates.
type vacancy struct{ name, digest string }

// vacantFor is how long that knowledge counts. Later, another host may have taken the address.
const vacantFor = 10 * time.Second

// noteFenced notes what ran on the members that were confirmed off since the state old.
func (e *Engine) noteFenced(old *cluster.State) {
	maps.DeleteFunc(e.vacated, func(_ vacancy, until time.Duration) bool { return e.now.Mono >= until })
	for i := range e.state.Members {
		m := &e.state.Members[i]
		if m.State != cluster.NodeFenced || m.Cut {
			continue
		}
		was := old.Member(m.Name)
		if was == nil || was.Off() {
			continue
		}
		for _, h := range was.History {
			for _, entry := range h.Operations {
				if entry.Operation == "start" && !entry.Failed() && was.MayRun(h.ID) {
					e.vacated[vacancy{h.ID, entry.OpDigest}] = e.now.Mono + vacantFor
				}
			}
		}
	}
}

// noteWithdrawn notes a stop that has taken an address away.
func (e *Engine) noteWithdrawn(r *event.OrderResult) {
	if r.Result.Withdrawn {
		e.vacated[vacancy{r.Operation.Name, r.Operation.OpDigest}] = e.now.Mono + vacantFor
	}
}

// fillsVacancy tells whether a start is the first one since its instance was vacated.
func (e *Engine) fillsVacancy(s *step) bool {
	v := vacancy{s.Name, s.OpDigest}
	until := e.vacated[v]
	delete(e.vacated, v)
	return e.now.Mono < until
}
