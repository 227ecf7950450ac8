package cluster

import (
	"fmt"
	"slices"
	"time"
)

// Deadlines are part of the State, so that they do not depend on the terminal, the host or the leader
// with which they began. They count from the time of their entry. When one has passed, the leader changes
// the configuration. That change names its base revision, so it is rejected if the deadline has moved meanwhile.

// MaxDeadline is how far away a deadline may be.
const MaxDeadline = 366 * 24 * time.Hour

// Deadline says when a hold ends by itself.
type Deadline struct {
	Hold
	Until time.Time `json:"until,omitzero"`
}

// DeadlineChange gives a hold a deadline, or with For 0 takes it away.
type DeadlineChange struct {
	Hold
	For time.Duration `json:"for,omitempty"`
}

// Trial is an unconfirmed change of the configuration, which is rolled back unless an administrator confirms it in time.
type Trial struct {
	Until time.Time `json:"until"`
	By    string    `json:"by,omitempty"`
	// Before is what comes back. It has secrets, so no answer of the API includes it.
	Before *Config `json:"before,omitempty"`
}

// Shown returns the trial, which may be nil, without the former configuration.
func (t *Trial) Shown() *Trial {
	if t == nil {
		return nil
	}
	return &Trial{Until: t.Until, By: t.By}
}

// TrialChange begins a trial, sets a new deadline for the open one, or ends it.
type TrialChange struct {
	Within time.Duration `json:"within,omitempty"` // 0: the open trial is due at once
	End    bool          `json:"end,omitempty"`
}

// Until returns when a hold ends by itself, the zero time if it does not.
func (s *State) Until(h Hold) time.Time {
	for _, d := range s.Deadlines {
		if d.Hold == h {
			return d.Until
		}
	}
	return time.Time{}
}

// CheckDeadlines says why the deadlines that come with a change cannot be kept, if so.
func (s *State) CheckDeadlines(c *ConfigChange) *Rejection {
	d, t := c.Deadline, c.Trial
	outside := func(span time.Duration) bool { return span < 0 || span > MaxDeadline }
	needsTrial := t != nil && (t.End || t.Within == 0)
	switch {
	case d == nil && t == nil:
	case s.FormatInUse() < FormatDeadlines:
		return reject(RefusedConflict, noDeadlines)
	case d != nil && outside(d.For), t != nil && outside(t.Within):
		return reject(RefusedInvalid, "a deadline must be in the future, by at most %d days", MaxDeadline/(24*time.Hour))
	case d != nil && d.For > 0 && !c.Config.Has(d.Hold):
		return reject(RefusedInvalid, "%s is not in force in this configuration, so it cannot have a deadline", d.Hold)
	case needsTrial && s.Trial == nil:
		return reject(RefusedNotFound, "no configuration waits to be confirmed; 'ha config history' shows whether one was rolled back")
	}
	return nil
}

// deadlines follows a change from the configuration old, and returns what its event has to
// add. The deadline of a hold that has ended goes with it: it must not end the next one.
func (a *applier) deadlines(c *ConfigChange, old *Config) (said string) {
	switch t := c.Trial; {
	case t == nil:
	case t.End:
		a.s.Trial = nil
	default:
		if a.s.Trial != nil { // nothing since its beginning was confirmed
			old = a.s.Trial.Before
		}
		a.s.Trial = &Trial{Until: a.time.Add(t.Within), By: c.By, Before: old}
		if t.Within > 0 {
			said += fmt.Sprintf(" (to be confirmed within %s)", t.Within)
		}
	}
	a.s.Deadlines = slices.DeleteFunc(slices.Clone(a.s.Deadlines), func(d Deadline) bool {
		mayReturn := a.s.Trial != nil && d.Resource != "" && a.s.Config.FindResource(d.Resource) == nil // with its resource
		hasEnded := !a.s.Config.Has(d.Hold) && !mayReturn
		isReplaced := c.Deadline != nil && c.Deadline.Hold == d.Hold
		return hasEnded || isReplaced
	})
	if d := c.Deadline; d != nil && d.For > 0 {
		a.s.Deadlines = append(a.s.Deadlines, Deadline{d.Hold, a.time.Add(d.For)})
		said += fmt.Sprintf(" (for %s)", d.For)
	}
	return said
}
