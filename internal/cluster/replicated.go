package cluster

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster/replication"
)

// This file says what package replication is told about the cluster. A replicated resource is a
// primitive of a promotable clone, and is named by the primitive's id throughout.

// PostgresAgent is ha:postgres, the only agent whose resources are replicated.
var PostgresAgent = Agent{Class: "ha", Type: "postgres"}

// The parameters of a replicated resource that make up its policy. Lists are separated by blanks.
const (
	NodesParam          = "nodes"
	NeverPrimaryParam   = "never_primary"
	AdoptParam          = "adopt"
	SynchronousParam    = "synchronous"
	SynchronousMinParam = "synchronous_min"
)

// Database is what the log holds about a replicated resource. It outlasts the resource's removal,
// so that no stale or empty copy is promoted when the resource is added again.
type Database struct {
	Resource string             `json:"resource"`
	Record   replication.Record `json:"record"`
	// Closed is when the newest epoch was closed.
	Closed time.Time `json:"closed,omitzero"`
	// Answered is when the record last went from no answer to one, as at a cold start (FormatDatabaseCare).
	Answered time.Time `json:"answered,omitzero"`
	// Returned is when a revoked primary last came back in the same boot (FormatRevocation).
	Returned time.Time `json:"returned,omitzero"`
	// DoubtCause is that of the newest doubt; see ReplicationChange.
	DoubtCause string `json:"doubt_cause,omitempty"`
	// Halted is why the primary takes no commits, as it has reported. Only the chronicle reads it.
	Halted string `json:"halted,omitempty"`
	// Refuses is true if commits fail during that halt, and false if they wait.
	Refuses bool `json:"refuses,omitempty"`
	// FailedPromotions counts each node's epochs since a primary last served (FormatDatabaseHosts).
	// After its prompt attempts, a node continues from the highest count, so the lowest has waited longest.
	FailedPromotions map[string]int `json:"failed_promotions,omitempty"`
	// NativeLayout is true if new copies go where the host's distribution keeps its databases
	// (FormatDatabaseHosts). Those of an older database go where Debian does.
	NativeLayout bool `json:"native_layout,omitempty"`
	// Crashes are the recent crashes of its primaries, oldest first (FormatPrimaryCrashes). Unlike
	// Facts, they outlast the expiry of the fail counts.
	Crashes []PrimaryCrash `json:"crashes,omitempty"`
	// Recovering is true from the newest of those crashes until the next epoch opens, or that server
	// fails again (FormatPrimaryCrashes).
	Recovering bool `json:"recovering,omitempty"`
}

// Replicated returns the ids of the replicated resources, in the order of the configuration.
func (a *Agreed) Replicated() []string { return a.replicated }

// IsReplicated reports whether a resource or an instance is replicated.
func (a *Agreed) IsReplicated(id string) bool { return slices.Contains(a.replicated, ConfiguredID(id)) }

// DatabaseBehind returns the database whose primary a virtual IP or its group follows, or nil.
func (s *State) DatabaseBehind(address *Service) *Service {
	if len(s.Agreed().replicated) == 0 || address.Kind != Primitive && address.Kind != Group {
		return nil
	}
	for _, id := range address.Parts {
		if served, _ := s.Behind(ConfiguredID(id)); served != nil && slices.ContainsFunc(served.Parts, s.Agreed().IsReplicated) {
			return served
		}
	}
	return nil
}

// replicates reports whether r is a primitive whose agent keeps a copy on each node.
func (c *Config) replicates(r *Resource) bool {
	if r.Kind != Primitive || r.Agent != PostgresAgent && r.Template == "" {
		return false
	}
	agent, _ := c.ParamsOf(r)
	return agent == PostgresAgent
}

func (c *Config) hasReplicated() (found bool) {
	c.EachPath(func(path []*Resource) { found = found || c.replicates(path[len(path)-1]) })
	return found
}

// Database returns what is known about a replicated resource. It is empty before the creation.
func (s *State) Database(id string) Database {
	if i := s.databaseIndex(id); i >= 0 {
		return s.Databases[i]
	}
	return Database{Resource: id, NativeLayout: s.FormatInUse() >= FormatDatabaseHosts}
}

func (s *State) databaseIndex(id string) int {
	return slices.IndexFunc(s.Databases, func(d Database) bool { return d.Resource == id })
}

// Replicated returns the record of a replicated resource.
func (s *State) Replicated(id string) replication.Record { return s.Database(id).Record }

// ReplicationContext returns the policy of a replicated resource, and the presence of its instances.
func (s *State) ReplicationContext(id string) replication.Context {
	ctx := replication.Context{Policy: s.replicationPolicy(id), Presence: map[string]replication.Presence{}, Revoked: s.RevokedFrom(id)}
	for i := range s.Members {
		if m := &s.Members[i]; !m.Off() || m.Cut || m.Detached {
			ctx.Presence[m.Name] = s.replicaPresence(m, id)
		}
	}
	if s.FormatInUse() >= FormatUnheardCopies {
		s.describeAbsences(&ctx, id)
	}
	return ctx
}

// describeAbsences adds why the cluster does not control the copies of some members.
func (s *State) describeAbsences(ctx *replication.Context, id string) {
	for i := range s.Members {
		m := &s.Members[i]
		if (m.State == NodeLost || m.Cut) && s.Agreed().PromoteAfter(id) != AfterFencing {
			ctx.Unreachable = append(ctx.Unreachable, m.Name)
		}
		if m.State == NodeOffline && (m.Reason == HasLeft || m.Reason == StoppedWithAll) {
			ctx.Left = append(ctx.Left, m.Name)
		}
		if !ManagesCopy(s, m.Name, id) {
			ctx.Unmanaged = append(ctx.Unmanaged, m.Name)
		}
	}
}

func (s *State) replicationPolicy(id string) (p replication.Policy) {
	r := s.Config.FindResource(id)
	if r == nil {
		return p
	}
	number := func(name string, least int) int {
		n, _ := strconv.Atoi(s.Config.Param(r, name))
		return max(n, least)
	}
	p.Adopt, p.NeverPrimary = s.Config.Param(r, AdoptParam), strings.Fields(s.Config.Param(r, NeverPrimaryParam))
	p.Synchronous, p.SynchronousMin = number(SynchronousParam, 1), number(SynchronousMinParam, 0)
	named := strings.Fields(s.Config.Param(r, NodesParam))
	for i := range s.Members {
		if m := &s.Members[i]; !s.IsWitness(m) && (len(named) == 0 || slices.Contains(named, m.Name)) {
			p.Nodes = append(p.Nodes, m.Name)
		}
	}
	return p
}

func (s *State) replicaPresence(m *Member, id string) replication.Presence {
	switch {
	case m.Revoked(id), s.inModeForLog(m.Name, HoldMaintenance) && !s.IsPrimary(id, m.Name):
		return replication.Lost // it would not seal, so no failover may depend on it
	case m.State == NodeJoining && !m.Silent && s.Presence(m, id) != Absent:
		return replication.Up // only its daemon has restarted: a boot erases the history
	case m.State != NodeOnline && m.State != NodeLeaving, s.OpenFencing(m.Name) != nil:
		return replication.Lost
	case s.Presence(m, id) != Absent:
		return replication.Up
	case s.Vacates(m.Name, id):
		return replication.Excluded
	}
	return replication.Idle
}

// MayRelaunch reports whether a managed database server was last seen by its recurring monitor. Even
// if it has died, the instance is not stopped yet, and a seal would start the server again.
func (s *State) MayRelaunch(m *Member, id string) bool {
	if !s.Steers(m.Name, id) {
		return false
	}
	h := m.HistoryOf(id)
	return h != nil && h.Newest() != nil && h.Newest().IntervalMS > 0
}

// Steers reports whether the cluster may give orders to a node's copy of a replicated resource.
// It may not in maintenance, or while the resource is unmanaged.
func (s *State) Steers(node, id string) bool {
	return s.Agreed().IsReplicated(id) && s.Agreed().resources[id].managed && !s.inModeForLog(node, HoldMaintenance)
}

// ManagesCopy is Steers, but also false during a maintenance that a rule has begun.
func ManagesCopy(s *State, node, id string) bool {
	return s.Steers(node, id) && !s.RuledMaintenance.coversInstance(node, id)
}
