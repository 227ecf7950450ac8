package traffic

import (
	"slices"
	"strconv"
	"time"
)

// Symptom is how a probe has failed: one of the constants, or a Status.
type Symptom string

const (
	Other    Symptom = ""          // such as a bad certificate, a missing text or a command's exit code
	Timeout  Symptom = "timeout"   // of a page, while its server answers other requests
	Hang     Symptom = "hang"      // a timeout of all requests: the server hangs, or all its workers are busy
	NoAnswer Symptom = "no answer" // the connection was refused or closed
)

// Status is the symptom of a page with the wrong HTTP status.
func Status(code int) Symptom { return Symptom(strconv.Itoa(code)) }

func (s Symptom) isStatus() bool {
	_, err := strconv.Atoi(string(s))
	return err == nil
}

// IsTimeout reports whether the probe has run out of time.
func (s Symptom) IsTimeout() bool { return s == Timeout || s == Hang }

func (s Symptom) isSilent() bool { return s == Hang || s == NoAnswer }

// Check is the recent past of one check on one node.
type Check struct {
	Key   string `json:"key"`
	Page  bool   `json:"page,omitempty"`  // it is an HTTP check that asks for more than any answer
	Empty bool   `json:"empty,omitempty"` // it has last passed by a redirect or an expected error
	// Failed: it is unhealthy, by its rise and fall. Inherited: it has been so ever since the instance
	// or the daemon started, which was too recently for a result.
	Failed    bool `json:"failed,omitempty"`
	Inherited bool `json:"-"`

	Failing bool    `json:"failing,omitempty"` // the last probe has failed
	Symptom Symptom `json:"symptom,omitempty"`
	// FirstFail and LastFail span the failed probes since the last pass.
	FirstFail time.Time `json:"-"`
	LastFail  time.Time `json:"-"`
	// Passes are the last two since any failure, oldest first.
	Passes []time.Time `json:"passes,omitempty"`

	passes, unlike int // in a row: passes, and failures with another symptom
}

// Pass records a probe. Only the rise-th in a row shows anything to a peer.
func (c *Check) Pass(at time.Time, rise int) {
	c.Failing, c.FirstFail, c.LastFail = false, time.Time{}, time.Time{}
	c.passes++
	if c.passes >= rise {
		newest := c.Passes[max(len(c.Passes)-1, 0):]
		c.Passes = append(slices.Clone(newest), at)
	}
}

// Fail records a probe. The symptom changes only after fall probes in a row, like the health.
func (c *Check) Fail(at time.Time, symptom Symptom, fall int) {
	c.unlike++
	if !c.Failing || symptom == c.Symptom || c.unlike >= fall {
		c.Symptom, c.unlike = symptom, 0
	}
	if !c.Failing {
		c.Failing, c.FirstFail = true, at
	}
	c.LastFail, c.Passes, c.passes = at, nil, 0
}

// suspect reports whether the check has failed, or its last probe has.
func (c Check) suspect() bool { return c.Failed || c.Failing }

// Results is what one node finds of one service at one moment. Nodes send it to each other.
type Results struct {
	Taken  time.Time `json:"taken"`
	Runs   bool      `json:"runs,omitempty"`
	Paused bool      `json:"paused,omitempty"` // by maintenance, so that its passes show nothing
	Checks []Check   `json:"checks,omitempty"`

	// The daemon sets these for its peers.
	Leaving  bool     `json:"leaving,omitempty"`  // a stop is planned
	CutOff   []string `json:"cut_off,omitempty"`  // the virtual IPs at which it could receive no clients
	Speakers []string `json:"speakers,omitempty"` // those for which it takes part in VRRP

	// A Comparison sets these.
	Retry    []string `json:"retry,omitempty"` // the checks that the receiver should probe at once
	Relieved failures `json:"relieved,omitempty"`
	Load     failures `json:"load,omitempty"`
	Moves    moves    `json:"moves,omitempty"`

	// These stay on their node.
	HasTraffic bool      `json:"-"`
	Started    time.Time `json:"-"` // the last start, stop or reload
	Probed     time.Time `json:"-"` // the last probe operation, which follows each cleanup
}

// Suspect reports whether any check has failed, or its last probe has.
func (r Results) Suspect() bool { return slices.ContainsFunc(r.Checks, Check.suspect) }

// Serves reports whether an HTTP check passes with a real page.
func (r Results) Serves() bool {
	return r.Runs && slices.ContainsFunc(r.Checks, func(c Check) bool { return c.isAnswered() && !c.Empty })
}

// Answers is Serves, but also counts a check that passes by a redirect or an expected error.
func (r Results) Answers() bool { return r.Runs && slices.ContainsFunc(r.Checks, Check.isAnswered) }

func (c Check) isAnswered() bool {
	isTurningSilent := c.Failing && c.Symptom.isSilent()
	return c.Page && !c.Failed && !isTurningSilent
}

// Silent reports whether no check gets any answer. If there are HTTP checks only those count,
// because the kernel accepts connections for a server that hangs.
func (r Results) Silent() bool {
	hasPages := slices.ContainsFunc(r.Checks, func(c Check) bool { return c.Page })
	answered := func(c Check) bool { return c.Page == hasPages && !(c.Failed && c.Symptom.isSilent()) }
	return len(r.Checks) > 0 && !slices.ContainsFunc(r.Checks, answered)
}

// Failed returns the keys of the unhealthy checks.
func (r Results) Failed() (keys []string) {
	for _, c := range r.Checks {
		if c.Failed && !slices.Contains(keys, c.Key) {
			keys = append(keys, c.Key)
		}
	}
	return keys
}

// hasForgotten reports whether a moment is older than limit, or than the last cleanup.
func (r Results) hasForgotten(at time.Time, limit time.Duration) bool {
	return r.Taken.Sub(at) >= limit || at.Before(r.Probed)
}

// check returns the one with a key. One that the node does not run, as in maintenance, passes.
func (r Results) check(key string) Check {
	if i := slices.IndexFunc(r.Checks, func(c Check) bool { return c.Key == key }); i >= 0 {
		return r.Checks[i]
	}
	return Check{Key: key, Passes: []time.Time{r.Taken}}
}

// takenAt returns a copy on the clock that showed now when r was taken. So only ages cross the
// network, and the nodes' clocks need not agree.
func (r Results) takenAt(now time.Time) Results {
	taken := r.Taken
	shift := func(t time.Time) time.Time { return now.Add(t.Sub(taken)) }
	r.Taken, r.Checks = now, slices.Clone(r.Checks)
	for i, c := range r.Checks {
		r.Checks[i].Passes = nil
		for _, at := range c.Passes {
			r.Checks[i].Passes = append(r.Checks[i].Passes, shift(at))
		}
	}
	r.Relieved, r.Load = r.Relieved.shifted(shift), r.Load.shifted(shift)
	r.Moves = r.Moves.shifted(shift)
	return r
}
