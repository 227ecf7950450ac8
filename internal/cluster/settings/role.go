package settings

import "strings"

// Role is what an instance of a resource does on a node. The order is meaningful:
// "next role is higher" compares these values (SCHEDULER.md 1).
type Role uint8

const (
	RoleUnknown Role = iota
	RoleStopped
	RoleStarted
	RoleUnpromoted
	RolePromoted
)

func (r Role) String() string {
	return [...]string{"Unknown", "Stopped", "Started", "Unpromoted", "Promoted"}[r]
}

// Roles are the names of the roles that can be asked for.
var Roles = []string{"Stopped", "Started", "Unpromoted", "Promoted"}

// ParseRole reads a role's name, old names included; RoleUnknown if it is none.
func ParseRole(text string) Role {
	switch text {
	case "Stopped", "stopped":
		return RoleStopped
	case "Started", "started":
		return RoleStarted
	case "Unpromoted", "unpromoted", "Slave", "slave":
		return RoleUnpromoted
	case "Promoted", "promoted", "Master", "master":
		return RolePromoted
	}
	return RoleUnknown
}

// ModernRole returns a role's name as it is written today, whatever its case and
// age; what is no role stays as it is.
func ModernRole(text string) string {
	if role := ParseRole(strings.ToLower(text)); role != RoleUnknown {
		return role.String()
	}
	return text
}
