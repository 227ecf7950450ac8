// Package claim decides when a node runs the claim and verify commands of a virtual IP, and what
// their results mean. It has no clock or I/O; package agent/ip/claimer runs the commands.
package claim

import (
	"time"

	"linuxha/internal/cluster"
)

const (
	// attempts is how many claims must fail in a row before another node should try.
	attempts = 3
	// maxRetry is the longest pause after a failed claim.
	maxRetry = 10 * time.Second
	// maxBackoff is the longest pause between claims that succeed but do not last.
	maxBackoff = time.Minute
	// closeWatch is the interval of verify while another node's claim may still arrive.
	closeWatch = 2 * time.Second
	// spareInterval is that of verify on the other nodes, where it tests the access to the provider.
	spareInterval = time.Minute
	// recoveryTime lets the holder succeed after a provider's outage, before a spare competes with it.
	recoveryTime = 2 * maxRetry
	// doubtGap joins the doubts of one disturbance.
	doubtGap = 5 * time.Second
)

// Command is one of the two, by the name of its parameter.
type Command string

const (
	Claim  Command = cluster.ClaimParam
	Verify Command = "verify"
)

// Result is how a command has ended. The zero value is a success.
type Result struct {
	Elsewhere bool   // only of verify
	Error     string // such as "exited with 1"
}

// Memory is the part of a Schedule that outlasts a restart of the daemon.
type Memory struct {
	cluster.ClaimReport
	// Displaced: the address is known to be delivered elsewhere. Otherwise clients may arrive here,
	// so a failed claim is no reason to give way.
	Displaced bool `json:"displaced,omitempty"`
}

// Schedule is one node's part in claiming one address. Its driver runs one command at a time.
type Schedule struct {
	Config Config
	Memory

	claimAt, verifyAt time.Time // a zero claimAt: none is due
	watchUntil        time.Time // another node's claim may arrive until then
	missing           time.Time // since when the address is not delivered
	claimed           time.Time // the last successful claim
	doubted           time.Time
	recovered         time.Time // since when verify works again on an unfit node

	partitioned        bool
	doubtful           bool // verify has not run since a doubt
	answered           bool // the last verify could tell where the address is
	takingOver         bool
	unconfirmed        bool // a claim has succeeded, and verify has not seen its effect
	failures, unknowns int  // in a row, of claim and verify
	backoff            time.Duration
}

// Take begins a tenure as the holder.
func (s *Schedule) Take(now time.Time) {
	s.Release()
	s.Holds, s.takingOver = true, true
	s.claimAt, s.missing, s.watchUntil = now, now, now.Add(s.Config.Timeout)
}

// Resume continues a tenure that began before this daemon.
func (s *Schedule) Resume(now time.Time) {
	if s.missing = now; !s.Delivered || s.Failure != "" {
		s.claimAt = now
	}
	s.Doubt(now)
}

// Release ends a tenure. The driver discards the command that is running.
func (s *Schedule) Release() {
	*s = Schedule{Config: s.Config, Memory: s.Memory, unknowns: s.unknowns, answered: s.answered, partitioned: s.partitioned}
	if s.Holds, s.Delivered = false, false; !s.Unfit {
		s.Failure = ""
	}
}

// Doubt reports that another node may have claimed the address, as during a partition.
func (s *Schedule) Doubt(now time.Time) {
	if !s.Holds {
		return
	}
	due, fresh := now.Add(doubtGap), now.Sub(s.doubted) >= doubtGap
	if fresh {
		due = now
		s.verifyAt, s.backoff, s.doubtful = now, 0, true
	}
	s.doubted, s.watchUntil = now, now.Add(s.Config.Timeout)
	if s.Delivered && s.failures == 0 && s.Config.Verify == "" || fresh && due.Before(s.claimAt) {
		s.claimAt = due
	}
}

// Partitioned sets whether an unreachable node may be claiming the address. It may never return.
func (s *Schedule) Partitioned(now time.Time, is bool) {
	if s.partitioned && !is {
		s.Doubt(now)
	}
	s.partitioned = is
}

// Superseded reports that another node has claimed the address.
func (s *Schedule) Superseded() { s.Displaced = s.Displaced || !s.Holds }

// Forgive forgets the failure of an earlier tenure.
func (s *Schedule) Forgive() {
	if !s.Holds {
		s.Failure, s.Unfit = "", false
	}
}

// Reconfigure applies new parameters.
func (s *Schedule) Reconfigure(c Config) {
	if c.Verify != s.Config.Verify {
		s.Unverified, s.unknowns, s.answered = "", 0, false
		if s.Holds && !s.Delivered {
			s.claimAt = s.missing
		}
	}
	if c.Claim != s.Config.Claim {
		s.Forgive()
	}
	s.Displaced = s.Displaced && c.Address == s.Config.Address
	s.Config, s.verifyAt = c, time.Time{}
}

// AwaitsVerify reports whether verify has yet to show that this node can reach the provider.
func (s *Schedule) AwaitsVerify() bool { return s.Config.Verify != "" && !s.answered }

// Next returns the next command and its time, or "".
func (s *Schedule) Next(now time.Time) (Command, time.Time) {
	at, verifies := s.claimAt, s.Config.Verify != ""
	if at.IsZero() && s.Holds && s.partitioned && (!verifies || s.unknowns > 0) {
		at = s.claimed.Add(maxBackoff)
	}
	switch {
	case !at.IsZero() && (!verifies || !at.After(now) || at.Before(s.verifyAt)):
		return Claim, at
	case verifies:
		return Verify, s.verifyAt
	}
	return "", time.Time{}
}

// Timeout returns that of the next command. A verify that hangs must not hold up a retry.
func (s *Schedule) Timeout(c Command) time.Duration {
	if c == Verify && s.failures > 0 {
		return min(s.Config.Timeout, maxRetry)
	}
	return s.Config.Timeout
}

// Done records the result of a command.
func (s *Schedule) Done(c Command, began, now time.Time, r Result) {
	switch {
	case c == Verify:
		s.verified(now, r)
	case r.Error != "":
		s.failures++
		s.claimAt = now.Add(min(time.Second<<min(s.failures-1, 4), maxRetry))
		s.fail(now, "claim "+r.Error)
	default:
		s.succeeded(began, now)
	}
}

func (s *Schedule) succeeded(began, now time.Time) {
	s.failures, s.claimed, s.claimAt = 0, now, time.Time{}
	if s.Config.Verify != "" {
		s.unconfirmed, s.verifyAt = true, now
	}
	if s.Config.Verify == "" || s.unknowns > 0 {
		s.trust(began, now)
	}
}

// trust takes a claim at its word, and repeats it when no earlier call can be under way any more.
func (s *Schedule) trust(began, now time.Time) {
	if s.deliver(now); began.Before(s.watchUntil) {
		s.claimAt = s.watchUntil
	}
}

func (s *Schedule) deliver(now time.Time) {
	if s.takingOver && s.Failure == "" {
		s.Took, s.Claimed = now.Sub(s.missing), now.UTC().Truncate(time.Second)
	}
	s.Delivered, s.Displaced, s.Unfit, s.takingOver, s.unconfirmed = true, false, false, false, false
	if s.failures == 0 { // otherwise it retries: the next takeover needs the command to work
		s.Failure, s.claimAt = "", time.Time{}
	}
}

func (s *Schedule) fail(now time.Time, why string) {
	s.Failure = why
	s.Unfit = s.Unfit || s.Displaced && (s.failures >= attempts || now.Sub(s.missing) >= s.Config.Timeout)
}

func (s *Schedule) verified(now time.Time, r Result) {
	s.noteAccess(now, r)
	switch {
	case !s.Holds:
		if r.Error == "" {
			s.Displaced = r.Elsewhere
		}
	case r.Elsewhere:
		s.miss(now)
	case r.Error == "":
		s.deliver(now)
	case s.unconfirmed:
		s.trust(s.claimed, now)
	case s.doubtful && s.failures == 0: // a verify that cannot tell must not be worse than none
		s.claimAt = now
	case s.claimAt.IsZero() && now.Before(s.watchUntil):
		s.claimAt = s.watchUntil
	}
	s.doubtful = false
	pause := s.Config.Interval
	if s.Holds && (now.Before(s.watchUntil) || s.unconfirmed && s.Failure == "") {
		pause = min(pause, closeWatch)
	} else if !s.Holds && s.unknowns == 0 && !s.Unfit {
		pause = max(pause, spareInterval)
	}
	s.verifyAt = now.Add(pause)
}

// noteAccess records whether the provider answers. A claim that failed while verify did is forgiven
// once verify works again.
func (s *Schedule) noteAccess(now time.Time, r Result) {
	if s.answered = r.Error == ""; !s.answered {
		if s.unknowns++; s.unknowns > 1 {
			s.Unverified = "verify " + r.Error
		}
		return
	}
	if s.unknowns > 0 && s.Unfit {
		s.recovered = now
	}
	if !s.recovered.IsZero() && now.Sub(s.recovered) >= recoveryTime {
		s.Forgive()
	}
	s.Unverified, s.unknowns = "", 0
}

// miss claims again, with growing pauses: two holders would otherwise exhaust the provider's rate limit.
func (s *Schedule) miss(now time.Time) {
	if s.Delivered {
		if s.missing = now; s.failures == 0 {
			s.claimAt = time.Time{}
		}
	}
	s.Delivered, s.Displaced = false, true
	if s.claimAt.IsZero() {
		if now.Sub(s.claimed) > 2*maxBackoff {
			s.backoff = 0
		}
		s.backoff = min(max(2*s.backoff, closeWatch), maxBackoff)
		s.claimAt = s.claimed.Add(s.backoff)
	}
	switch {
	case s.failures > 0:
	case s.unconfirmed && now.Sub(s.missing) >= s.Config.Timeout:
		s.fail(now, "claim succeeds, but verify finds the address elsewhere")
	case !s.unconfirmed && s.backoff > maxRetry:
		s.Failure = "another host keeps claiming the address"
	}
}
