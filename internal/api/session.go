package api

import (
	"cmp"
	"context"
	"crypto/rand"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A browser signs in by two steps. Somebody with a right asks a node for a code, which is part
// of an address and so gets into the browser's history. The page trades it, once, for the token
// of a session, which is never part of an address.
const (
	codePrefix    = "hac_"
	sessionPrefix = "has_"

	CodeTime       = 10 * time.Minute    // within which a code has to be used
	SessionTime    = 12 * time.Hour      // unless another is asked for
	MaxSessionTime = 30 * 24 * time.Hour // enough for a screen on the wall

	// commitTime is how long a sign-in waits for a majority before it does without.
	commitTime = 5 * time.Second
	// revokeInterval separates the attempts to commit a sign-out.
	revokeInterval = 250 * time.Millisecond
)

// signIns has what only this daemon knows: unused codes, limited sessions, and sign-outs that the
// cluster has yet to commit.
type signIns struct {
	mu     sync.Mutex
	rights []cluster.Right
	ends   map[string]time.Time // of the session that a code leads to, by the code's hash

	signedOut sync.Map // The keys are the hashes of those sessions.
}

func (k *signIns) add(r cluster.Right, sessionEnds time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	ends := map[string]time.Time{}
	k.rights = cluster.WithRight(k.rights, r, time.Now())
	for _, kept := range k.rights {
		ends[kept.Hash] = k.ends[kept.Hash]
	}
	ends[r.Hash], k.ends = sessionEnds, ends
}

func (k *signIns) all() []cluster.Right {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.rights
}

// take removes a right, and tells whether it was there.
func (k *signIns) take(r cluster.Right) (sessionEnds time.Time, found bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	sessionEnds, found = k.ends[r.Hash]
	delete(k.ends, r.Hash)
	k.rights = slices.DeleteFunc(slices.Clone(k.rights), func(o cluster.Right) bool { return o.Hash == r.Hash })
	return sessionEnds, found
}

// newSecret returns a token and its hash.
func newSecret(prefix string) (token, hash string) {
	token = prefix + strings.ToLower(rand.Text())
	return token, hashOf([]byte(token))
}

func (s *server) makeCode(w http.ResponseWriter, r *http.Request) {
	var asked client.SignIn
	if !decode(w, r, &asked) {
		return
	}
	c := callerOf(r)
	role := cmp.Or(asked.Role, c.Role)
	switch {
	case c.Kind == cluster.SessionRight:
		refuse(w, event.Refuse(client.RefusedForbidden, "a session cannot create another one: run 'ha web' on a node"))
	case !slices.Contains(cluster.AccessRoles, role):
		refuse(w, event.Refuse(cluster.RefusedInvalid, "there is no role %.40q; use viewer, operator or admin", role))
	case !c.Role.Includes(role):
		refuse(w, c.lacks(role, "such a session"))
	case asked.For < 0 || asked.For > MaxSessionTime:
		refuse(w, event.Refuse(cluster.RefusedInvalid, "a session lasts at most %d days", MaxSessionTime/(24*time.Hour)))
	default:
		answer(w, http.StatusOK, s.codeFor(c, role, cmp.Or(asked.For, SessionTime)))
	}
}

func (s *server) codeFor(c Caller, role cluster.AccessRole, lasts time.Duration) client.Code {
	now := time.Now().UTC()
	if !c.Expires.IsZero() {
		lasts = min(lasts, c.Expires.Sub(now))
	}
	person := c.Name
	if c.proof.root {
		person = cmp.Or(c.proof.claimed, person)
	} else if c.Kind != cluster.UserRight {
		person = string(c.Kind) + " " + person
	}
	code, hash := newSecret(codePrefix)
	s.signIns.add(cluster.Right{
		Kind: cluster.SessionRight, Name: "web-" + hash[:8], Role: role, Hash: hash, Expires: now.Add(min(lasts, CodeTime)),
		Session: cluster.Session{Person: person, Kind: c.right.Kind, Name: c.right.Name, Hash: c.right.Hash},
	}, now.Add(lasts))
	_, local := s.State()
	return client.Code{Code: code, Node: local.Node, Person: person, Role: role, Expires: now.Add(lasts)}
}

// beginSession works without quorum, too: that is when people want to look most.
func (s *server) beginSession(w http.ResponseWriter, r *http.Request) {
	c := callerOf(r)
	right, unused := c.right, false
	if strings.HasPrefix(bearer(r), codePrefix) {
		right.Expires, unused = s.signIns.take(right)
	}
	if !unused {
		refuse(w, event.Refuse(cluster.RefusedInvalid, "a session begins with an unused code of 'ha web' as the bearer token"))
		return
	}
	var session client.Session
	session.Token, right.Hash = newSecret(sessionPrefix)
	if no := s.changeSession(r.Context(), c, cluster.AccessChange{Grant: new(right)}); no != nil {
		session.Token, right.Hash = newSecret(sessionPrefix) // the first may still be committed
		session.Limited, right.Role = no.Text, cluster.Viewer
		s.signIns.add(right, right.Expires)
	}
	answer(w, http.StatusOK, session)
}

func (s *server) endSession(w http.ResponseWriter, r *http.Request) {
	c := callerOf(r)
	if c.Kind != cluster.SessionRight {
		refuse(w, event.Refuse(cluster.RefusedInvalid, "this is not a session; use 'ha access revoke' for other permissions"))
		return
	}
	if _, limited := s.signIns.take(c.right); limited {
		answer(w, http.StatusOK, client.Answer{})
		return
	}
	if no := s.revokeSession(r.Context(), c); no != nil {
		s.signIns.signedOut.Store(c.right.Hash, true)
		go s.keepRevoking(c)
		refuse(w, event.Refuse(no.Kind, "%s; it refuses the session now, and ends it on the other nodes as soon as it can", no.Text))
		return
	}
	answer(w, http.StatusOK, client.Answer{})
}

func (s *server) revokeSession(ctx context.Context, c Caller) *client.Refusal {
	return s.changeSession(ctx, c, cluster.AccessChange{Revoke: &cluster.Right{Kind: c.Kind, Name: c.right.Name}})
}

// keepRevoking returns when the session has ended in the cluster's state, or has expired.
func (s *server) keepRevoking(c Caller) {
	defer s.signIns.signedOut.Delete(c.right.Hash)
	for time.Now().Before(c.Expires) {
		state, _ := s.State()
		if !slices.ContainsFunc(state.Rights(), func(r cluster.Right) bool { return r.Hash == c.right.Hash }) {
			return
		}
		s.revokeSession(context.Background(), c) // The state shows whether that has worked.
		time.Sleep(revokeInterval)
	}
}

// changeSession needs no fresh check of the caller's right: a session counts only while that does.
func (s *server) changeSession(ctx context.Context, c Caller, change cluster.AccessChange) *client.Refusal {
	state, local := s.State()
	switch {
	case state.FormatInUse() < cluster.FormatSessions:
		return event.Refuse(cluster.RefusedConflict, cluster.SessionsTooNew)
	case !local.Quorate:
		return event.Refuse(cluster.RefusedNoQuorum, "%s has no quorum", local.Node)
	}
	ctx, cancel := context.WithTimeout(ctx, commitTime)
	defer cancel()
	change.By = c.signature("", local.Node)
	return s.Daemon.Request(ctx, client.Request{By: change.By, Commands: []cluster.Command{{Access: &change}}}).Err
}
