package traffic

import (
	"maps"
	"slices"
	"time"
)

// A timeout, or the status 429 or 504, is load if it follows the traffic: it ends by itself on the node that
// the traffic has left, and appears on the next one. A further move or a restart would only cut connections.
const (
	// RecoveryTime is how long an instance that has lost its traffic is not restarted.
	RecoveryTime = 30 * time.Second
	// followTime is how soon after the move the failure has to appear on the next node.
	followTime = 2 * time.Minute
	// LoadTime is how long it then counts as load.
	LoadTime = 10 * time.Minute
)

// failure is what has to be the same on both nodes. It is "" if load cannot explain it.
type failure string

// failure makes all timeouts one, since the sites of a server wait in the same queues.
func (c Check) failure() failure {
	switch c.Symptom {
	case Timeout, Hang:
		return failure(c.Symptom)
	case Status(429), Status(504):
		return failure(c.Key + " " + string(c.Symptom))
	}
	return ""
}

// failures have the time from which each one counts.
type failures map[failure]time.Time

func (all failures) has(f failure) bool { return !all[f].IsZero() }

// add does not prolong a failure that is there already.
func (all failures) add(f failure, at time.Time) {
	if !all.has(f) {
		all[f] = at
	}
}

// expire removes those that are older than limit, or than the last cleanup.
func (all failures) expire(own Results, limit time.Duration) {
	maps.DeleteFunc(all, func(_ failure, at time.Time) bool { return own.hasForgotten(at, limit) })
}

func (all failures) shifted(shift func(time.Time) time.Time) failures {
	out := failures{}
	for f, at := range all {
		out[f] = shift(at)
	}
	return out
}

// relief follows one instance from the loss of its traffic to its recovery.
type relief struct {
	held, lost time.Time          // when it last had traffic, and when that left
	suffers    map[string]failure // by check, since then
}

// hasKeptTraffic reports whether this node has had traffic until now, and no reason to yield it.
func (c *Comparison) hasKeptTraffic() bool { return c.own.Taken.Sub(c.relief.held) < freshFor }

// followRelief notes when this node loses its traffic, and which failures end afterwards.
func (c *Comparison) followRelief() {
	r, now := &c.relief, c.own.Taken
	inherited := slices.ContainsFunc(c.own.Checks, func(x Check) bool { return x.Inherited })
	is := func(v Verdict) bool { return c.own.Suspect() && c.anyVerdict(v) }
	yields := is(Yields)
	switch {
	case !c.own.Runs || inherited:
		*r = relief{}
	case yields && c.hasKeptTraffic():
		*r = relief{lost: now, suffers: map[string]failure{}}
		c.noteMove()
	case !yields && !is(Unknown) && c.own.HasTraffic:
		r.held, c.kept = now, now
	}
	if r.lost.IsZero() || r.lost.Before(c.own.Started) {
		r.lost = time.Time{}
		return
	}
	for _, x := range c.own.Checks {
		f, suffered := r.suffers[x.Key]
		switch {
		case x.suspect() && c.passedElsewhere(x.Key):
			r.suffers[x.Key] = x.failure()
		case suffered && !x.suspect():
			delete(r.suffers, x.Key)
			c.relieved[f] = r.lost
		}
	}
	if len(r.suffers) == 0 {
		r.lost = time.Time{}
	}
}

// findLoad looks for this node's failures among those that have ended on a peer, and adopts the peers' findings.
func (c *Comparison) findLoad() {
	c.relieved.expire(c.own, followTime)
	for _, name := range slices.Sorted(maps.Keys(c.peers)) {
		p := c.peers[name]
		p.Relieved.expire(c.own, followTime)
		for _, x := range c.own.Checks {
			f := x.failure()
			if f != "" && x.Failed && c.own.HasTraffic && p.Relieved.has(f) {
				c.load.add(f, c.own.Taken)
			}
		}
		p.Load.expire(c.own, LoadTime)
		for f, at := range p.Load {
			c.load.add(f, at)
		}
	}
	c.load.expire(c.own, LoadTime)
	if slices.ContainsFunc(c.own.Checks, c.hasRelapsed) {
		c.load.add(failure(Timeout), c.own.Taken)
	}
}

// hasRelapsed reports whether a timeout has returned with the traffic. A load balancer or a preference
// can send that back before the next node has failed.
func (c *Comparison) hasRelapsed(x Check) bool {
	hasRecovered := c.relief.lost.IsZero() && c.relieved.has(failure(Timeout))
	timesOut := x.Failed && x.Symptom == Timeout
	return hasRecovered && c.own.HasTraffic && timesOut && !c.isShown(x.Key)
}

// isSlowEverywhere reports whether a page has begun to time out on all nodes. If they all have
// clients, no move can show whether that is load.
func (c *Comparison) isSlowEverywhere(x Check) bool {
	isSlow := func(x Check) bool { return x.Failing && x.Symptom == Timeout }
	isSlowThere := func(p *peer) bool { return isSlow(p.check(x.Key)) }
	return isSlow(x) && c.own.Taken.Sub(x.FirstFail) < LoadTime && c.anyPeer(isSlowThere) && !c.passedElsewhere(x.Key)
}

// isSilent is Results.Silent, unless the server is probably only saturated: a load balancer that
// drops all such nodes turns slow answers into none.
func (c *Comparison) isSilent() bool {
	hangs := func(r Results) bool {
		return slices.ContainsFunc(r.Checks, func(x Check) bool { return x.Failing && x.Symptom == Hang })
	}
	isShared := c.load.has(failure(Hang)) || c.anyPeer(func(p *peer) bool { return hangs(p.Results) })
	return c.own.Silent() && !(hangs(c.own) && isShared)
}

// isLoad reports whether a check's failure counts as load. On a node without clients it cannot be.
func (c *Comparison) isLoad(x Check) bool { return c.own.HasTraffic && c.load.has(x.failure()) }

// Reprieve returns why a failed check should not restart this node's instance now, or "".
func (c *Comparison) Reprieve(key string) string {
	isReplaced := c.anyPeer(func(p *peer) bool { return p.Runs && !p.Silent() })
	switch {
	case c.isLoad(c.own.check(key)):
		return "the cause is load"
	case c.own.HasTraffic && c.isSlowEverywhere(c.own.check(key)):
		return "it is slow on all nodes"
	case c.isDelayed(c.own.check(key)):
		return "the traffic has only just moved"
	case isReplaced && c.own.Taken.Sub(c.relief.lost) < RecoveryTime:
		return "it may recover without its traffic"
	}
	return ""
}
