package cluster

import (
	"fmt"
	"slices"
	"time"
)

const (
	firstMigrationRetry = 15 * time.Second // doubles with each decline
	declineBan          = 10 * time.Minute // also the longest wait for a retry
)

// Decline is a live migration that failed and left its resource running on the source
// (SAFETY.md#migration). The source's member keeps it until the resource stops there, is moved again or is
// cleaned up, or until that node's daemon restarts.
type Decline struct {
	Resource string    `json:"resource"` // by its name in histories
	Target   string    `json:"target"`
	Reason   string    `json:"reason"`
	At       time.Time `json:"at"`
	Count    int       `json:"count"` // of attempts in a row
}

// RetryAt is when the migration is tried again if no other node can take the resource.
func (d Decline) RetryAt() time.Time {
	return d.At.Add(min(firstMigrationRetry<<min(d.Count-1, 8), declineBan))
}

// BannedUntil is for how long the resource avoids the target.
func (d Decline) BannedUntil() time.Time { return d.At.Add(declineBan) }

// Declines returns those of m's declined migrations that have an effect at the moment now.
func (m *Member) Declines(now time.Time) []Decline {
	if m.State != NodeOnline && m.State != NodeLeaving {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(m.Declined), func(d Decline) bool {
		return !now.Before(d.BannedUntil()) || d.At.Sub(now) > time.Minute // or the clock was set back
	})
}

// declined records that a resource stays on m.
func (a *applier) declined(m *Member, c *HistoryChange) {
	d := Decline{Resource: c.Resource, Target: c.Entry.MigrateTarget, Reason: c.Entry.ExitReason, At: a.time, Count: 1}
	m.Declined = slices.Clone(m.Declined)
	if i := slices.IndexFunc(m.Declined, func(o Decline) bool { return o.Resource == d.Resource && o.Target == d.Target }); i >= 0 {
		if d.At.Sub(m.Declined[i].BannedUntil()) < declineBan {
			d.Count += m.Declined[i].Count
		}
		m.Declined = slices.Delete(m.Declined, i, i+1)
	}
	m.Declined = append(m.Declined, d)
	a.event(Event{
		Kind: "resource", Severity: "warning", Node: m.Name, Resource: d.Resource,
		Text: fmt.Sprintf("%s was not migrated to %s and still runs on %s: %s", d.Resource, d.Target, m.Name, d.Reason),
	})
}

// forgetDeclines ends a node's declined migrations of the matching resources.
func (a *applier) forgetDeclines(node string, matches func(resource string) bool) {
	over := func(d Decline) bool { return matches(d.Resource) }
	if slices.ContainsFunc(a.s.Member(node).Declined, over) {
		m := a.member(node)
		m.Declined = slices.DeleteFunc(slices.Clone(m.Declined), over)
	}
}
