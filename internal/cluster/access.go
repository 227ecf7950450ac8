package cluster

import "slices"

// AccessRole is what somebody may do with a cluster. Each role includes those before it
// in AccessRoles; the empty one allows nothing.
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
