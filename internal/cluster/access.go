package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
)

// AccessRole is what a user may do with a cluster. Each role includes those before it in AccessRoles.
// The empty role allows nothing.
type AccessRole string

const (
	Viewer   AccessRole = "viewer"   // sees everything but secrets
	Operator AccessRole = "operator" // starts, stops, moves and drains what is configured
	Admin    AccessRole = "admin"    // does what root does
)

// AccessRoles are the roles, the least first.
var AccessRoles = []AccessRole{Viewer, Operator, Admin}

// Includes tells whether r allows all that other does.
func (r AccessRole) Includes(other AccessRole) bool {
	return slices.Index(AccessRoles, r) >= slices.Index(AccessRoles, other)
}

// RightKind is how the holder of a right is recognised.
type RightKind string

const (
	UserRight        RightKind = "user"  // a user of the node that is asked
	GroupRight       RightKind = "group" // a member of a group there
	TokenRight       RightKind = "token"
	CertificateRight RightKind = "certificate"
	SessionRight     RightKind = "session" // a browser that a user has signed in (format 5)
)

// Right is a permission: it gives a role to a user, group or credential. Kind and Name together identify it.
type Right struct {
	Kind    RightKind  `json:"kind"`
	Name    string     `json:"name"`
	Role    AccessRole `json:"role,omitempty"`
	Hash    string     `json:"hash,omitempty"` // SHA-256 of the token, or of the certificate's public key, in hex
	Expires time.Time  `json:"expires,omitzero"`
	By      string     `json:"by,omitempty"` // who gave it; "": the configuration
	Session Session    `json:"session,omitzero"`
}

// Expired tells whether the right has ended by now.
func (r *Right) Expired(now time.Time) bool { return !r.Expires.IsZero() && !now.Before(r.Expires) }

func (r *Right) same(other Right) bool { return r.Kind == other.Kind && r.Name == other.Name }

// Access lists the permissions for the API, beside root's. It is kept apart from the configuration, so
// that a rollback does not bring back a permission that was revoked.
type Access struct {
	Rights []Right  `json:"rights,omitempty"`
	Open   []string `json:"open,omitempty"` // the parts of the API that need no authentication
}

// AccessChange does one of four things.
type AccessChange struct {
	Grant  *Right `json:"grant,omitempty"` // replaces one of the same kind and name
	Revoke *Right `json:"revoke,omitempty"`
	Open   string `json:"open,omitempty"`
	Close  string `json:"close,omitempty"`
	By     string `json:"by,omitempty"`
}

// AccessTooNew says why rights and keys cannot be changed before format 4 is in use.
const AccessTooNew = "some node runs an older version of ha, which supports neither permissions nor key rotation: upgrade or remove it first"

// Limits of what is granted.
const (
	maxRights    = 1000
	maxRightName = 128 // bytes
)

// Rights returns those that were granted, and those of the configuration's user blocks.
func (s *State) Rights() []Right {
	rights := slices.Clone(s.Access.Rights)
	for _, t := range s.Config.ACLTargets {
		kind := UserRight
		if t.Group {
			kind = GroupRight
		}
		for _, role := range t.Roles {
			if s.Config.IsAccessRole(role) {
				rights = append(rights, Right{Kind: kind, Name: cmp.Or(t.Name, t.ID), Role: AccessRole(role)})
			}
		}
	}
	return rights
}

// IsAccessRole reports whether a user block means one of AccessRoles by a name. A role block of that
// name takes its place, so that a narrow "admin" from Pacemaker makes no user root.
func (c *Config) IsAccessRole(name string) bool {
	return slices.Contains(AccessRoles, AccessRole(name)) && !slices.ContainsFunc(c.ACLRoles, func(r ACLRole) bool { return r.ID == name })
}

func (a *applier) access(c *AccessChange) *Rejection {
	access := &a.s.Access
	var text string
	switch {
	case c.Grant != nil:
		right := *c.Grant
		right.By = c.By
		rights := WithRight(access.Rights, right, a.time)
		if wrong := right.check(rights[:len(rights)-1], a.time); wrong != nil {
			return wrong
		}
		access.Rights = rights
		text = fmt.Sprintf("gives the role %s to %s %s", right.Role, right.Kind, right.Name)
		if c.OfSession() {
			text = fmt.Sprintf("signs in as %s (session %s)", right.Role, right.Name)
		}
	case c.Revoke != nil:
		if !slices.ContainsFunc(access.Rights, c.Revoke.same) {
			return reject(RefusedNotFound, "nothing was granted to %s %q: see 'ha access list'", c.Revoke.Kind, c.Revoke.Name)
		}
		access.Rights = slices.DeleteFunc(slices.Clone(access.Rights), c.Revoke.same)
		text = fmt.Sprintf("revokes the right of %s %s", c.Revoke.Kind, c.Revoke.Name)
		if c.OfSession() {
			text = "ends session " + c.Revoke.Name
		}
	case c.Open != "":
		access.Open = slices.Compact(slices.Sorted(slices.Values(append([]string{c.Open}, access.Open...))))
		text = "opens " + c.Open + " to everybody"
	case c.Close != "":
		access.Open = slices.DeleteFunc(slices.Clone(access.Open), func(part string) bool { return part == c.Close })
		text = "closes " + c.Close + " to those without a right"
	default:
		return reject(RefusedInvalid, "a change of access has to grant, revoke, open or close")
	}
	a.endOrphans()
	a.event(Event{Kind: "access", Text: c.By + " " + text})
	return nil
}

func isRightName(name string) bool {
	if name == "" || len(name) > maxRightName || name[0] == '.' {
		return false
	}
	return !strings.ContainsAny(name, ":/") && !strings.ContainsFunc(name, unicode.IsControl)
}

// check returns why r cannot be granted beside others, or nil.
func (r *Right) check(others []Right, now time.Time) *Rejection {
	hashed := r.Kind == TokenRight || r.Kind == CertificateRight || r.Kind == SessionRight
	twin := slices.IndexFunc(others, func(o Right) bool { return hashed && o.Hash == r.Hash })
	switch {
	case !hashed && r.Kind != UserRight && r.Kind != GroupRight:
		return reject(RefusedInvalid, "a permission is for a user, group, token or certificate, not for %.40q", r.Kind)
	case !isRightName(r.Name):
		return reject(RefusedInvalid, "%.40q cannot be a name here: use 1 to %d bytes without ':', '/', control characters or a leading '.'", r.Name, maxRightName)
	case !slices.Contains(AccessRoles, r.Role):
		return reject(RefusedInvalid, "there is no role %.40q: use viewer, operator or admin", r.Role)
	case hashed != (len(r.Hash) == 64):
		return reject(RefusedInvalid, "tokens and certificates, and only they, need a hash of 64 hex digits")
	case r.Expired(now):
		return reject(RefusedInvalid, "this permission would have expired already, at %s", r.Expires.UTC().Format(time.RFC3339))
	case twin >= 0:
		return reject(RefusedConflict, "this %s already has a permission, under the name %s: revoke that first", r.Kind, others[twin].Name)
	case len(others) >= maxRights:
		return reject(RefusedConflict, "the limit of %d permissions is reached: revoke some", maxRights)
	}
	return nil
}
