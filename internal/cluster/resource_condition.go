package cluster

import "time"

// ResourceCondition is what a built-in agent knows of a resource here, beyond the results of its
// operations. It is only displayed and recorded: no decision depends on it.
type ResourceCondition struct {
	// Paused: an administrator has paused the resource.
	Paused bool `json:"paused,omitempty"`
	// Unwatched is why the agent sees only part of the running resource's state, such as "libvirt
	// is not responding".
	Unwatched string `json:"unwatched,omitempty"`
	// Migrating is the migration from this node that is under way.
	Migrating *MigrationProgress `json:"migrating,omitempty"`
	// FrozenAfter is how far into a migration the resource stopped running, if its handover is overdue.
	FrozenAfter time.Duration `json:"frozen_after,omitempty"`
	// Migrated is the last successful migration from this node. It outlasts the resource's stop.
	Migrated *MigrationResult `json:"migrated,omitempty"`
}

// MigrationProgress describes a live migration that is under way.
type MigrationProgress struct {
	Target string `json:"target"`
	// Done of Total bytes need no further transfer. Done can fall; Total is 0 until it is known.
	Done  uint64 `json:"done"`
	Total uint64 `json:"total"`
}

// MigrationResult describes a live migration that has succeeded.
type MigrationResult struct {
	Target   string        `json:"target"`
	Ended    time.Time     `json:"ended"`
	Duration time.Duration `json:"duration"`
	Pause    time.Duration `json:"pause,omitempty"` // for how long the resource did not run; 0: unknown
}

// conditionPrefix begins the transient attribute with the condition of the resource whose id follows.
const conditionPrefix = PrivateAttribute + "#condition-"

// Condition returns what m has reported of a resource.
func (m *Member) Condition(id string) ResourceCondition {
	return decodeAttribute[ResourceCondition](m, conditionPrefix+id)
}

// SetConditions returns the commands after which m has reported these conditions and no others.
func (m *Member) SetConditions(conditions map[string]ResourceCondition) []Command {
	values := map[string]string{}
	for id, c := range conditions {
		if c != (ResourceCondition{}) {
			values[id] = encodeAttribute(c)
		}
	}
	return m.setPrefixed(conditionPrefix, values)
}
