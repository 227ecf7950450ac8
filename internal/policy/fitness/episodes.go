package fitness

import (
	"cmp"
	"time"

	"linuxha/internal/cluster"
)

const (
	// unrelatedAfter is how long one instance has to work while another fails for that failure to be
	// the other node's own. Such a node must not hold up the recovery of the rest.
	unrelatedAfter = time.Minute
	// CuredAfter is how long an instance has to pass its checks again. A restart alone can hide a
	// shared cause for a moment, by resetting a rate limit or emptying a queue.
	CuredAfter = 10 * time.Second
)

// Episodes are the failures of all instances, as one node has seen them, until they are cured.
type Episodes map[instance]episode

type instance struct{ resource, node string }

type episode struct {
	began, ended time.Time // ended is zero while it fails
}

func (e episode) cured(now time.Time) bool {
	return !e.ended.IsZero() && now.Sub(e.ended) >= CuredAfter
}

// Next returns the episodes in a newer state. It does not change all, which may be nil.
func (all Episodes) Next(s *cluster.State, now time.Time) Episodes {
	next := Episodes{}
	for i, e := range all {
		if !e.cured(now) {
			next[i] = episode{e.began, cmp.Or(e.ended, now)}
		}
	}
	for i := range s.Members {
		m := &s.Members[i]
		for _, a := range m.Attributes {
			if id, is := (&cluster.AttributeChange{Name: a.Name}).OfFinding(); is && s.Finding(m, id).State == cluster.CheckFailed {
				next[instance{id, m.Name}] = episode{began: next.began(id, m.Name, now)}
			}
		}
	}
	return next
}

func (all Episodes) began(resource, node string, now time.Time) time.Time {
	return cmp.Or(all[instance{resource, node}].began, now)
}

// open reports whether an instance has failed, and is not cured yet.
func (all Episodes) open(resource, node string, now time.Time) bool {
	e, failed := all[instance{resource, node}]
	return failed && !e.cured(now)
}

// alike reports whether the failure on another node may have the same cause as that on this one.
func (all Episodes) alike(resource, other, node string, now time.Time) bool {
	return all.began(resource, node, now).Sub(all.began(resource, other, now)) < unrelatedAfter
}
