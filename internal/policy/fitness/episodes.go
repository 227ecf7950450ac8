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

// Episodes are the failures of all checks on all nodes, as one node has seen them, until they are cured.
type Episodes map[instance]episode

// instance has no check if its node reports no details.
type instance struct{ resource, check, node string }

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
				for _, key := range failedKeys(s, m, id) {
					i := instance{id, key, m.Name}
					next[i] = episode{began: cmp.Or(next[i].began, now)}
				}
			}
		}
	}
	return next
}

func failedKeys(s *cluster.State, m *cluster.Member, id string) (keys []string) {
	for _, r := range cluster.ReportedChecks(s, m, id).Results {
		if r.State == cluster.CheckFailed {
			keys = append(keys, r.Key)
		}
	}
	if keys == nil {
		return []string{""}
	}
	return keys
}

func (all Episodes) of(f Failure, node string) episode {
	return cmp.Or(all[instance{f.Resource, f.Check, node}], all[instance{f.Resource, "", node}])
}

// open reports whether a check has failed on a node, and is not cured yet.
func (all Episodes) open(f Failure, node string, now time.Time) bool {
	e := all.of(f, node)
	return !e.began.IsZero() && !e.cured(now)
}

// alike reports whether the failure on another node may have the same cause as that on this one.
func (all Episodes) alike(f Failure, other, node string, now time.Time) bool {
	here, there := cmp.Or(all.of(f, node).began, now), cmp.Or(all.of(f, other).began, now)
	return here.Sub(there) < unrelatedAfter
}
