package cluster

import (
	"slices"
	"time"

	"linuxha/internal/cluster/settings"
)

// This file says when a database or a volume continues without the fencing of a node (SAFETY.md#revocation).

// wariness is how long sealing waits like lease after a revoked primary has turned out to be alive.
const wariness = 10 * time.Minute

// CheckRevocable returns why a replicated resource or a volume would wait for the fencing of a node, if that node
// is or were lost. It returns nil if the resource would continue without that.
func (s *State) CheckRevocable(id, node string) *Rejection {
	m := s.Member(node)
	switch {
	case s.Agreed().PromoteAfter(id) == AfterFencing:
		return reject(RefusedUnsafe, `promote_after is "fencing"`)
	case m == nil:
		return nil
	case !s.commitsWithout(m):
		return reject(RefusedUnsafe, "the other nodes have no quorum without %s", node)
	case !s.holdsRoleOrAddress(m, id) && s.managesBlock(id) && s.PrerequisiteOn(m, id) == "":
		return nil // There is nothing to revoke.
	case s.reliesOnLease(id) && !s.leaseExpires(m) && s.Tiebreaker == nil:
		return reject(RefusedUnsafe, "with fewer than three voters, the lease of %s is not certain to end", node)
	}
	return s.obstacle(m, id)
}

// reliesOnLease reports whether a revocation counts on the end of the node's lease. That of a volume does,
// because the watchdog is fed until then.
func (s *State) reliesOnLease(id string) bool {
	return s.Agreed().PromoteAfter(id) != AfterSealing || s.Agreed().isVolumeBlock(id)
}

// obstacle returns what on a member prevents a revocation or would make it useless, or nil.
func (s *State) obstacle(m *Member, id string) *Rejection {
	subject := "the database"
	if s.Agreed().isVolumeBlock(id) {
		if r := s.volumeObstacle(m, id); r != nil {
			return r
		}
		subject = "a service on " + id
	}
	switch g := m.Gate(id); {
	case !s.steersBlock(m.Name, id):
		return reject(RefusedUnsafe, "%s or one of its addresses is unmanaged or in maintenance", subject)
	case g != nil && g.Problem != "":
		return reject(RefusedUnsafe, "%s cannot load the gate: %s", m.Name, g.Problem)
	case g == nil || g.State == GateWanted:
		return reject(RefusedUnsafe, "%s has not loaded the gate", m.Name)
	case s.IsPrimary(id, m.Name) && !s.hasSuccessor(id):
		return reject(RefusedUnsafe, "no replica is certain to have all commits of %s", m.Name)
	}
	if first := s.PrerequisiteOn(m, id); first != "" {
		return reject(RefusedUnsafe, "%s depends on %s, which runs on %s", subject, first, m.Name)
	}
	return nil
}

// PrerequisiteOn returns one of the Prerequisites that only fencing can take from m, or "".
func (s *State) PrerequisiteOn(m *Member, id string) string {
	agreed := s.Agreed()
	for _, first := range s.Prerequisites(id) {
		other := agreed.blockOf(first)
		areBothDatabases := other != "" && !agreed.isVolumeBlock(other) && !agreed.isVolumeBlock(id)
		for _, g := range s.GrantsOf(first) {
			if g.HeldBy(m.Name) && !agreed.Stateless(first) && !areBothDatabases {
				return first
			}
		}
	}
	return ""
}

func (s *State) hasSuccessor(id string) bool {
	return s.Replicated(id).HasSuccessor(s.ReplicationContext(id))
}

func (s *State) steersBlock(node, id string) bool {
	if s.Agreed().isVolumeBlock(id) {
		return s.managesBlock(id) && !s.inModeForLog(node, HoldMaintenance)
	}
	return s.Steers(node, id) && s.managesBlock(id)
}

func (s *State) managesBlock(id string) bool {
	return !slices.ContainsFunc(s.Agreed().Block(id), func(part string) bool { return !s.Agreed().resources[part].managed })
}

func (s *State) holdsRoleOrAddress(m *Member, id string) bool {
	return slices.ContainsFunc(s.Agreed().Block(id), func(part string) bool {
		g := s.GrantFor(part, m.Name)
		return g != nil && (part != id || g.Role == GrantPromoted)
	})
}

// votersBeside returns the number of voters, and of those other than m that are up.
func (s *State) votersBeside(m *Member) (all, up int) {
	for i := range s.Members {
		if o := &s.Members[i]; o.Voter {
			if all++; o.Name != m.Name && o.State != NodeLost && !o.Off() {
				up++
			}
		}
	}
	return all, up
}

func (s *State) commitsWithout(m *Member) bool {
	all, up := s.votersBeside(m)
	return IsMajority(up, all) || up > 0 && s.Tiebreaker != nil
}

// leaseExpires reports whether m cannot take itself for one of two voters, who need no lease (SAFETY.md#lease).
func (s *State) leaseExpires(m *Member) bool {
	voters, _ := s.votersBeside(m)
	isBesideSoleVoter := voters == 1 && len(s.Members) == 2
	return voters > 2 || isBesideSoleVoter || !m.Voted
}

// mayRevoke is the condition of S1. The leader judges whether enough time has passed.
func (s *State) mayRevoke(m *Member, g *Gate) bool {
	if g.State == GateClosing {
		return true
	}
	id := g.Resource
	if m.State != NodeLost || !s.holdsRoleOrAddress(m, id) {
		return false
	}
	if s.reliesOnLease(id) && !s.leaseExpires(m) {
		return false
	}
	return s.obstacle(m, id) == nil
}

// Revocations returns the commands that the leader proposes for a node once it has waited.
func (s *State) Revocations(node string) (commands []Command) {
	m := s.Member(node)
	for i := 0; m != nil && i < len(m.Gates); i++ {
		if g := &m.Gates[i]; s.mayRevoke(m, g) {
			commands = append(commands, g.Change(m, GateRevoked, ""))
		}
	}
	return commands
}

// WaitsForLease reports whether a lost node keeps a replicated resource until its gate has closed.
// Sealing waits too where haste has lately been needless, or where the successor could not commit.
func (s *State) WaitsForLease(id, node string, now time.Time) bool {
	if s.Agreed().isVolumeBlock(id) {
		return false // Its node never returns in the same boot, and its successor needs no other copy.
	}
	d := s.Database(id)
	return s.Agreed().PromoteAfter(id) != AfterSealing || now.Sub(d.Returned).Abs() < wariness || d.Record.Needs(node, s.replicationPolicy(id))
}

// HasYielded reports whether the log shows that m has stopped all that a gate covers. No probe looks for
// a part that is no longer configured for m, so there the node's own statement has to do.
func (s *State) HasYielded(m *Member, g *Gate) bool {
	hasCopy := slices.Contains(s.replicationPolicy(g.Resource).Nodes, m.Name)
	runs := func(id string) bool { return m.MayRun(id) && hasCopy && s.Config.FindResource(id) != nil }
	return m.HasJoined() && !slices.ContainsFunc(g.Parts, runs)
}

// Bypasses reports whether plans take a primitive for stopped on m, although it may be running. That is
// true of a lost node's stateless instances and replicas (SAFETY.md#stateless-resources and #databases), and of a database that
// continues without m (S5). State.Apply reaches it, so another result needs a format, as in continuesWithout.
func (s *State) Bypasses(m *Member, part string) bool {
	if m.Revoked(part) {
		return true
	}
	if m.State != NodeLost && !m.Cut {
		return false
	}
	if id := s.Agreed().blockOf(part); id != "" {
		return s.managesBlock(id) && !s.holdsRoleOrAddress(m, id)
	}
	return m.State == NodeLost && (s.Agreed().Stateless(part) || s.isManagedReplica(m, ConfiguredID(part)))
}

// isManagedReplica reports whether a primitive is a managed database, whose primary m cannot be.
func (s *State) isManagedReplica(m *Member, id string) bool {
	if !s.Steers(m.Name, id) {
		return false
	}
	g := s.GrantFor(id, m.Name)
	return g == nil || g.Role != GrantPromoted
}

// BypassesAllLost reports whether there are lost nodes, and a replicated resource waits for none of them.
func (s *State) BypassesAllLost(id string) (bypasses bool) {
	for i := range s.Members {
		if m := &s.Members[i]; m.State == NodeLost {
			if bypasses = s.Bypasses(m, id); !bypasses {
				break
			}
		}
	}
	return bypasses
}

// Spares reports whether a primitive is no reason to fence a node, because its block continues anyway.
func (s *State) Spares(node, part string) bool {
	id := s.Agreed().blockOf(part)
	return id != "" && s.CheckRevocable(id, node) == nil
}

// GrantNeedsFencing reports whether a node holds g, and g's service could move only after that node's
// fencing. It looks ahead: the node need not be lost yet, and nothing need be revoked yet. Bypassed
// describes the present instead, and also counts the services that depend on the node without a grant.
func GrantNeedsFencing(s *State, g *Grant, node string) bool {
	if !g.HeldBy(node) {
		return false
	}
	v := s.Agreed().ServiceOf(g.Resource)
	return v != nil && !v.Stateless && !s.Spares(node, g.Resource)
}

// HoldsOnlyRevocable reports whether the cluster has a revocable resource, and no grant of m needs its fencing.
func (s *State) HoldsOnlyRevocable(m *Member) bool {
	needsFencing := func(g Grant) bool { return GrantNeedsFencing(s, &g, m.Name) }
	return len(s.Agreed().revocable) > 0 && !slices.ContainsFunc(s.Grants, needsFencing)
}

// RevokedFrom returns the nodes that may still run a part of a block after its revocation.
func (s *State) RevokedFrom(part string) (nodes []string) {
	for i := range s.Members {
		if s.Members[i].Revoked(part) {
			nodes = append(nodes, s.Members[i].Name)
		}
	}
	return nodes
}

// Prerequisites returns the other primitives that a revocable resource starts after, or must run with.
func (s *State) Prerequisites(id string) []string {
	agreed, graph, found := s.Agreed(), s.Config.dependencies(), []string{id}
	if agreed.isVolumeBlock(id) { // Its services are parts of its block, so their prerequisites count too.
		found = slices.Clone(agreed.Block(id))
	}
	add := func(first string) {
		if !slices.Contains(found, first) {
			found = append(found, first)
		}
	}
	for i := 0; i < len(found); i++ {
		for _, d := range graph[found[i]] {
			add(d.First)
		}
		for _, k := range s.Config.Colocations {
			with := agreed.ServiceOf(k.With)
			if with != nil && agreed.ServiceOf(k.Resource) == agreed.ServiceOf(found[i]) && settings.ScoreOr(k.Score, 0) >= settings.Infinity {
				for _, first := range with.Parts {
					add(first)
				}
			}
		}
	}
	return slices.DeleteFunc(found, func(first string) bool { return first == id || agreed.blockOf(first) == id })
}
