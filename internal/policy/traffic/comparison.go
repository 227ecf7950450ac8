package traffic

import (
	"maps"
	"slices"
	"time"
)

const (
	// Poll is how often a node asks its peers while its results are Suspect. It also asks at each of
	// the probes that lead to a failure.
	Poll = time.Second
	// AnswerTime is how long a peer may take to answer.
	AnswerTime = 2 * time.Second
	// freshFor is how long the results of a reachable peer count.
	freshFor = 5 * time.Second
)

// Comparison is what one node knows of one service, here and on its peers.
//
// Its driver calls Observe before each other call. While its results are Suspect, it sends Message to
// the peers. Those Hear it, probe the checks in Retry, and answer with their own Message.
type Comparison struct {
	own    Results
	around Surroundings
	peers  map[string]*peer

	relief   relief
	relieved failures // that have ended here, from the loss of the traffic
	load     failures
	moves    moves
	kept     time.Time // when it last had traffic, and no reason to yield that
}

// Surroundings is what the replicated state and the heartbeats add to the results.
type Surroundings struct {
	Node  string
	Peers []Peer // the other nodes that may be running the service
	// Addresses are the virtual IPs in front of the service. "" stands for the nodes' own addresses.
	Addresses []string
	// Reported returns a standing by the state. It is nil while that may be outdated.
	Reported func(node, address string) Standing
}

// Peer is another node.
type Peer struct {
	Name      string
	Reachable bool
}

// peer has the last results of another node, and what they show of the checks that fail here.
type peer struct {
	Results
	passed map[string]time.Time // its first pass since the check began to fail here
	shown  map[string]bool      // the check has failed here after that, too
}

// NewComparison returns one that knows nothing.
func NewComparison() *Comparison {
	return &Comparison{peers: map[string]*peer{}, relieved: failures{}, load: failures{}}
}

// Observe takes this node's present results. Their time is that of the calls that follow.
func (c *Comparison) Observe(own Results, around Surroundings) {
	c.own, c.around = own, around
	c.update()
}

// Message returns this node's results for its peers.
func (c *Comparison) Message() Results {
	r := c.own
	r.Relieved, r.Load, r.Moves = c.relieved, c.load, c.moves.recent(c.own)
	for _, x := range r.Checks {
		if x.Failing && !c.isLoad(x) && !c.isShown(x.Key) {
			r.Retry = append(r.Retry, x.Key)
		}
	}
	return r.takenAt(r.Taken)
}

// Hear takes the message with which a peer asks.
func (c *Comparison) Hear(from string, theirs Results) { c.Answered(from, Results{}, theirs) }

// Answered takes a peer's answer to a question. A failure counts against this node only if it was
// there both before and after the peer passed, and the peer still passes. Otherwise the two may
// merely have noticed a shared fault, or its end, at different moments.
func (c *Comparison) Answered(from string, question, answer Results) {
	p := c.peers[from]
	if p == nil {
		p = &peer{passed: map[string]time.Time{}, shown: map[string]bool{}}
		c.peers[from] = p
	}
	p.Results = answer.takenAt(c.own.Taken)
	waits := question.Serves() && p.failsAnotherSoon(question)
	for _, x := range question.Checks {
		if p.outlasts(x) && !waits {
			p.shown[x.Key] = true
		}
	}
	c.update()
}

// failsAnotherSoon reports whether the peer is about to fail a check that passes in own, and so may be
// no better. A node that still serves can wait for the outcome.
func (p *peer) failsAnotherSoon(own Results) bool {
	return slices.ContainsFunc(p.Checks, func(x Check) bool { return x.Failing && !x.Failed && !own.check(x.Key).suspect() })
}

// outlasts notes the peer's pass of a check of the asking node, and reports whether the failure has outlasted it.
func (p *peer) outlasts(x Check) bool {
	theirs := p.check(x.Key)
	if x.Inherited && !theirs.Failed {
		return true
	}
	first := slices.IndexFunc(theirs.Passes, x.FirstFail.Before)
	if !x.Failing || first < 0 {
		delete(p.passed, x.Key)
		return false
	}
	if !p.passed[x.Key].After(x.FirstFail) {
		p.passed[x.Key] = theirs.Passes[first]
	}
	return x.Failed && x.LastFail.After(p.passed[x.Key])
}

// update drops the evidence that newer results have superseded, and draws the conclusions about load.
func (c *Comparison) update() {
	// One failed probe of a peer brings no traffic back. But a node that has the traffic and still
	// serves can wait for the outcome, before it leaves its clients to that peer.
	canWait := c.hasKeptTraffic() && c.own.Serves()
	for _, p := range c.peers {
		failsThere := func(key string) bool { return !p.Runs || p.check(key).Failed || canWait && p.check(key).Failing }
		maps.DeleteFunc(p.passed, func(key string, _ time.Time) bool { return failsThere(key) || !c.own.check(key).suspect() })
		maps.DeleteFunc(p.shown, func(key string, _ bool) bool { return failsThere(key) || !c.own.check(key).Failed })
		if canWait && p.failsAnotherSoon(c.own) {
			clear(p.shown)
		}
	}
	c.findLoad()
	c.followRelief()
}

// fresh returns what is known of a peer, or nil if that is too old.
func (c *Comparison) fresh(p Peer) *peer {
	if known := c.peers[p.Name]; known != nil && p.Reachable && c.own.Taken.Sub(known.Taken) < freshFor {
		return known
	}
	return nil
}

func (c *Comparison) anyPeer(match func(*peer) bool) bool {
	return slices.ContainsFunc(c.around.Peers, func(p Peer) bool { return c.fresh(p) != nil && match(c.fresh(p)) })
}

func (c *Comparison) isShown(key string) bool {
	return c.anyPeer(func(p *peer) bool { return p.shown[key] })
}

func (c *Comparison) passedElsewhere(key string) bool {
	return c.anyPeer(func(p *peer) bool { return p.shown[key] || !p.passed[key].IsZero() })
}
