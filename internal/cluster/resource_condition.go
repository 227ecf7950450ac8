package cluster

import (
	"slices"
	"time"
)

// ResourceCondition is what a built-in agent knows of a resource here, beyond the results of its
// operations. No recovery depends on it, apart from DisksUnrecorded.
type ResourceCondition struct {
	// Paused: the resource is paused, by an administrator unless PausedFor is set.
	Paused    bool       `json:"paused,omitempty"`
	PausedFor PauseCause `json:"paused_for,omitempty"`
	// DisksUnrecorded: a guest has left an image of its definition, and State.GuestDisks lacks that.
	DisksUnrecorded bool `json:"-"`
	// Fault is why a guest is restarted unless it reboots by itself in time.
	Fault string `json:"fault,omitempty"`
	// Unwatched is why the agent sees only part of the running resource's state, such as "libvirt
	// is not responding".
	Unwatched string `json:"unwatched,omitempty"`
	// Migrating is the migration from this node that is under way.
	Migrating *MigrationProgress `json:"migrating,omitempty"`
	// FrozenSince is when a migration paused the resource, if its handover is overdue. It stays
	// until the resource runs again or is stopped.
	FrozenSince time.Time `json:"frozen_since,omitzero"`
	// Migrated is the last successful migration from this node. It outlasts the resource's stop.
	Migrated *MigrationResult `json:"migrated,omitempty"`
	// AnonymousVolumes lists those that are kept for a container, each as "PATH in DIRECTORY".
	AnonymousVolumes string `json:"anonymous_volumes,omitempty"`
	// VolumeHolders are the containers that keep them, separated by blanks.
	VolumeHolders string `json:"volume_holders,omitempty"`
	// Upgrading: the package manager has stopped the unit. That is no failure, but it serves no client.
	Upgrading bool `json:"upgrading,omitempty"`
	// NoProcess: the unit of a stateless resource has no process, and so may be a firewall.
	NoProcess bool `json:"no_process,omitempty"`
	// AgentMissing is why the agent of the running resource cannot be executed any more.
	AgentMissing string `json:"agent_missing,omitempty"`
	// Project is set while a Compose project runs here.
	Project *ProjectCondition `json:"project,omitempty"`
}

// PauseCause is a fault for which a guest is left paused, because a restart would discard its memory.
type PauseCause string

const (
	PausedForSpace    PauseCause = "space"    // its storage is full
	PausedForWatchdog PauseCause = "watchdog" // whose action is pause or dump
	PausedForDump     PauseCause = "dump"     // it has crashed, and libvirt writes its core dump
)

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

// Condition returns what m has reported of a resource.
func (m *Member) Condition(id string) ResourceCondition {
	c := conditionReport.Get(m, id)
	c.DisksUnrecorded = unrecordedReport.Has(m, id)
	return c
}

// WithCondition returns the resources of which m has reported one.
func (m *Member) WithCondition() (ids []string) {
	return conditionReport.keys(m)
}

// Frozen reports whether either end of a migration has a guest paused for a handover that is overdue.
func (s *State) Frozen(id string) bool {
	return slices.Contains(s.Agreed().vms, id) && slices.ContainsFunc(s.Members, func(m Member) bool {
		return m.HasJoined() && !m.Condition(id).FrozenSince.IsZero()
	})
}

// SetConditions returns the commands after which m has reported these conditions and no others.
func (m *Member) SetConditions(conditions map[string]ResourceCondition) []Command {
	values, unrecorded := map[string]ResourceCondition{}, map[string]bool{}
	for id, c := range conditions {
		unrecorded[id] = c.DisksUnrecorded
		if c != (ResourceCondition{}) {
			values[id] = c
		}
	}
	return append(conditionReport.replace(m, values), unrecordedReport.replace(m, unrecorded)...)
}

// OfCondition returns the resource whose condition c reports, if it reports one.
func (c *AttributeChange) OfCondition() (id string, is bool) {
	return conditionReport.Key(c.Name)
}
