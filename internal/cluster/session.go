package cluster

import (
	"slices"
	"time"
)

// Session says whose right a browser has borrowed (format 5).
type Session struct {
	Person string `json:"person"`
	// The right that the person had at the sign-in. Root needs none.
	Kind RightKind `json:"kind,omitempty"`
	Name string    `json:"name,omitempty"`
	Hash string    `json:"hash,omitempty"`
}

// SessionsTooNew says why the cluster keeps no session before format 5 is in use.
const SessionsTooNew = "some node runs an older version of ha, which does not support sessions: upgrade or remove it first"

// MaxSessions is how many sessions one person has. A further one ends the oldest.
const MaxSessions = 16

// Holds tells whether r counts now, beside all rights. A session ends with the right that it has borrowed.
func (r *Right) Holds(all []Right, now time.Time) bool {
	lends := func(o Right) bool {
		isLender := o.Kind == r.Session.Kind && o.Name == r.Session.Name && o.Hash == r.Session.Hash
		return isLender && o.Role.Includes(r.Role) && !o.Expired(now)
	}
	return !r.Expired(now) && (r.Session.Kind == "" || slices.ContainsFunc(all, lends))
}

// OfSession tells whether a change, which may be nil, begins or ends a session.
func (c *AccessChange) OfSession() bool {
	is := func(r *Right) bool { return r != nil && (r.Kind == SessionRight || r.Session != Session{}) }
	return c != nil && (is(c.Grant) || is(c.Revoke))
}

// WithRight returns rights with r at their end, and without those that it replaces or that have expired.
func WithRight(rights []Right, r Right, now time.Time) []Right {
	out, sessions := []Right{r}, 1
	for _, o := range slices.Backward(rights) {
		if r.same(o) || o.Expired(now) {
			continue
		}
		if r.Kind == SessionRight && o.Session == r.Session {
			if sessions++; sessions > MaxSessions {
				continue
			}
		}
		out = append(out, o)
	}
	slices.Reverse(out)
	return out
}

// endOrphans drops the sessions whose right is gone, so that they do not come back with a later one of its name.
func (a *applier) endOrphans() {
	all := a.s.Rights()
	a.s.Access.Rights = slices.DeleteFunc(slices.Clone(a.s.Access.Rights), func(r Right) bool { return r.Kind == SessionRight && !r.Holds(all, a.time) })
}
