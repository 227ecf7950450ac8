package traffic

import (
	"slices"

	"linuxha/internal/cluster"
)

// Verdict is how a node compares with its peers.
type Verdict int

const (
	// Unknown: a check fails, and the peers' results are missing. The node goes by its own checks.
	Unknown Verdict = iota
	// Yields: a peer is Better.
	Yields
	// Ties: it has a fault, but no peer is Better. It keeps the traffic that it has.
	Ties
	// Leads: likewise, and it is Better than some peer.
	Leads
	// Passes: it has no fault.
	Passes
)

// Keeps reports whether the node may keep its traffic.
func (v Verdict) Keeps() bool { return v >= Ties }

// Judgement is a verdict for one address.
type Judgement struct {
	Verdict
	Silent   bool // see Results.Silent
	Speakers int  // how many of the peers with fresh results take part in its VRRP election
}

// Judge compares this node with its peers, as the holder of an address.
func (c *Comparison) Judge(address string) Judgement {
	j := Judgement{Verdict: c.verdict(address), Silent: c.isSilent()}
	for _, p := range c.around.Peers {
		if theirs := c.fresh(p); theirs != nil && slices.Contains(theirs.Speakers, address) {
			j.Speakers++
		}
	}
	return j
}

func (c *Comparison) verdict(address string) Verdict {
	own := c.standing(c.around.Node, address, c.own)
	own.CutOff = false // the state lags, and drivers act on that at once
	switch {
	case own.Stopped:
		return Unknown
	case own.Failing == nil && own.Closed == nil && !own.Outdated:
		return Passes
	}
	verdict := Ties
	for _, p := range c.around.Peers {
		theirs, proven := c.reported(p.Name, address), own
		if known := c.fresh(p); known != nil {
			theirs, proven = c.standing(p.Name, address, known.Results), c.proven(own, known)
		} else if own.Failing != nil { // the state suffices for ports and files, but not for checks
			continue
		}
		if Better(theirs, proven) {
			return Yields
		}
		if Better(own, theirs) {
			verdict = Leads
		}
	}
	if own.Failing != nil && c.lacksResults() {
		return Unknown
	}
	return verdict
}

func (c *Comparison) reported(node, address string) Standing {
	if c.around.Reported == nil {
		return Standing{}
	}
	return c.around.Reported(node, address)
}

// standing adds a node's results to what the state has.
func (c *Comparison) standing(node, address string, r Results) Standing {
	s := c.reported(node, address)
	s.Stopped = !r.Runs || r.Leaving
	s.CutOff = s.CutOff || slices.Contains(r.CutOff, address)
	s.Doubtful = s.Doubtful || r.Paused && !c.own.Paused
	s.Failing = r.Failed()
	s.Down = s.Failing != nil && !r.Serves()
	return s
}

// proven leaves out the failures of this node that do not show a peer to be better.
func (c *Comparison) proven(own Standing, p *peer) Standing {
	own.Failing = slices.DeleteFunc(slices.Clone(own.Failing), func(key string) bool {
		x := c.own.check(key)
		isOwn := (p.shown[key] || x.Inherited) && !c.isLoad(x) && !c.isDelayed(x)
		return !isOwn && !p.check(key).Failed
	})
	return own
}

// lacksResults reports whether a peer that has not answered may be the better node. One that is
// unreachable is probably dead, and must not end the comparison among the others while they serve.
func (c *Comparison) lacksResults() bool {
	othersCompare := c.own.Serves() && c.anyPeer(func(p *peer) bool { return p.Runs })
	isOverdue := slices.ContainsFunc(c.own.Checks, func(x Check) bool {
		return x.Failed && (x.Inherited || c.own.Taken.Sub(x.FirstFail) >= AnswerTime)
	})
	return slices.ContainsFunc(c.around.Peers, func(p Peer) bool {
		if !p.Reachable {
			return !othersCompare
		}
		return isOverdue && c.fresh(p) == nil
	})
}

func (c *Comparison) anyVerdict(v Verdict) bool {
	return slices.ContainsFunc(c.around.Addresses, func(address string) bool { return c.verdict(address) == v })
}

// Annotate adds the outcome of the comparison to the report on one of the service's primitives.
func (c *Comparison) Annotate(r cluster.CheckReport) cluster.CheckReport {
	r.Yields = c.anyVerdict(Yields)
	r.Keeps = !r.Yields && !c.anyVerdict(Unknown)
	r.Silent = r.Silent && (!c.own.Silent() || c.isSilent())
	r.Results = slices.Clone(r.Results)
	for i := range r.Results {
		x := c.own.check(r.Results[i].Key)
		r.Results[i].Load = x.Failed && c.isLoad(x)
		r.Serves = r.Serves || r.Results[i].Load && x.Symptom == Timeout // slowly
	}
	return r
}
