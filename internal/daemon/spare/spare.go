// Package spare inspects the resources that a node does not run, and which therefore no monitor
// watches there: could the node start them, and has anything else started them?
package spare

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/panics"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// Agents is the node's agent runner.
type Agents interface {
	Prepare(context.Context, cluster.AgentUse) []cluster.AgentProblem
	Stray(context.Context, cluster.AgentUse) (stop string, err error)
}

// Findings are the faults of one node, in the order of the configuration. They contain no secrets.
type Findings struct {
	Time        time.Time // when the inspection began; the caller sets it
	Strays      []Stray
	CannotStart []Obstacle
	// Excluded are the resources whose validate does not pass, but which would never come to the node.
	Excluded []string
}

// Stray is a resource that is active although the cluster has not started it.
type Stray struct {
	Resource string
	Stop     string   // the command that stops it
	Others   []string // the nodes on which the cluster runs it
}

// Obstacle is why a resource would fail to start if it failed over to the node.
type Obstacle struct {
	Resource string
	Why      string
}

// Inspect asks a node's agents about the resources that it does not run. It changes nothing.
func Inspect(ctx context.Context, agents Agents, s *cluster.State, node string, now time.Time) (Findings, error) {
	var f Findings
	m := s.Member(node)
	if m == nil || s.IsWitness(m) {
		return f, nil
	}
	probed, active := history(m)
	var suspects []cluster.AgentUse
	for _, use := range config.Uses(&s.Config) {
		if active[use.Resource] {
			continue
		}
		if use.MayRun(node) && obstacle(ctx, agents, s, use.AgentUse) != "" {
			suspects = append(suspects, use.AgentUse)
		}
		if result := m.Validation(use.Resource).State; result != "" && result != cluster.ValidationPassed && !s.Standby(node) {
			f.Excluded = append(f.Excluded, use.Resource)
		}
		if !probed[use.Resource] { // the probe will find it, or the node is not meant to look
			continue
		}
		// An agent that cannot look cannot start the resource either, which Prepare reports.
		if stop, _ := agents.Stray(ctx, use.AgentUse); stop != "" {
			f.Strays = append(f.Strays, Stray{Resource: use.Resource, Stop: stop, Others: runsOn(s, use.Resource)})
		}
	}
	if suspects == nil && f.Excluded == nil && f.Strays == nil {
		return f, ctx.Err()
	}

	// Only the scheduler knows whether a resource could ever come here, and with which parameters.
	c, status := alone(s, m, now)
	plan, err := schedule(c, status, now)
	if err != nil {
		return Findings{}, fmt.Errorf("plan a failover to %s: %w", node, err)
	}
	f.Strays = slices.DeleteFunc(f.Strays, func(x Stray) bool { return unmanaged(plan, x.Resource, node) || awaitsRetry(s, m, x.Resource, now) })

	// The first plan after a maintenance must know the faults, or it stops a service in order to move it here.
	// A parked cluster has another manager, whose resources this one need not be able to start yet.
	if !s.Parked {
		endMaintenance(c, status)
		if plan, err = schedule(c, status, now); err != nil {
			return Findings{}, fmt.Errorf("plan a failover to %s after any maintenance: %w", node, err)
		}
	}
	startOf := func(id string) int {
		return slices.IndexFunc(plan.Actions, func(a cluster.Action) bool {
			return a.Kind == cluster.ActionStart && a.Resource == id && a.Node == node
		})
	}
	f.Excluded = slices.DeleteFunc(f.Excluded, func(id string) bool { return startOf(id) >= 0 })
	for _, use := range suspects {
		i := startOf(use.Resource)
		if i < 0 {
			continue
		}
		use.Params = plan.Actions[i].Params
		if why := obstacle(ctx, agents, s, use); why != "" {
			f.CannotStart = append(f.CannotStart, Obstacle{use.Resource, why})
		}
	}
	return f, ctx.Err()
}

// history returns the resources that a node has probed, and those that may be active there.
func history(m *cluster.Member) (probed, active map[string]bool) {
	probed, active = map[string]bool{}, map[string]bool{}
	for i := range m.History {
		id := cluster.ConfiguredID(m.History[i].ID)
		probed[id], active[id] = true, active[id] || m.MayRun(m.History[i].ID)
	}
	return probed, active
}

// obstacle returns the first reason why a start would fail, or "".
func obstacle(ctx context.Context, agents Agents, s *cluster.State, use cluster.AgentUse) string {
	for _, p := range agents.Prepare(ctx, use) {
		if !p.Unsafe && config.PreventsStart(&s.Config, p) { // an unsafe address is a problem of its own
			return p.Public()
		}
	}
	return ""
}

func runsOn(s *cluster.State, resource string) (nodes []string) {
	if v := s.Agreed().ServiceOf(resource); v != nil && v.VRRP { // its speakers also run on the backups
		return s.Facts.Service(v).On
	}
	for i := range s.Members {
		if m := &s.Members[i]; s.Presence(m, resource) != cluster.Absent {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// alone returns the scheduler's input for a node that is the last one, and has had no failure.
func alone(s *cluster.State, m *cluster.Member, now time.Time) (*cluster.Config, *cluster.Status) {
	status := placement.Status(s, now)
	status.Quorate, status.SoftBans, status.StartBans = true, nil, nil
	for i := range status.Nodes {
		bare := cluster.Member{Name: status.Nodes[i].Name, State: cluster.NodeOffline}
		if bare.Name == m.Name {
			bare.State = cluster.NodeOnline
			bare.Attributes = slices.DeleteFunc(slices.Clone(m.Attributes), func(a cluster.NVPair) bool { return strings.HasPrefix(a.Name, "fail-count-") })
		}
		status.Nodes[i] = placement.NodeStatus(s, &bare)
	}
	// A role, or room beside other resources, may take further nodes. That does not exclude this one.
	c := placement.Config(s)
	c.Options, c.Orders = append(cluster.Overriding(settings.PlacementOption.As(string(settings.PlaceDefault))), c.Options...), nil
	c.Colocations = slices.DeleteFunc(slices.Clone(c.Colocations), func(x cluster.Colocation) bool { return settings.ScoreOr(x.Score, 0) <= 0 || x.Sets != nil })
	for i := range c.Colocations {
		c.Colocations[i].WithRole = ""
	}
	return c, status
}

func schedule(c *cluster.Config, status *cluster.Status, now time.Time) (_ *cluster.Plan, err error) {
	defer panics.Recover(&err)
	return scheduler.Schedule(c, status, now, scheduler.Options{})
}

// endMaintenance overrides that of the cluster, the nodes and the resources. It changes no shared slice.
func endMaintenance(c *cluster.Config, status *cluster.Status) {
	off := cluster.Overriding(settings.Maintenance.As("false")) // a node's attribute has the same name
	c.Options = slices.Concat(cluster.Overriding(settings.MaintenanceMode.As("false")), c.Options)
	c.Resources = withMeta(c.Resources, off)
	c.Nodes = slices.Clone(c.Nodes)
	for i := range c.Nodes {
		c.Nodes[i].Attributes = slices.Concat(off, c.Nodes[i].Attributes)
	}
	isMaintenance := func(a cluster.NVPair) bool { return a.Name == settings.Maintenance.Name }
	for _, n := range status.Nodes {
		for i, set := range n.Attributes {
			n.Attributes[i].Pairs = slices.DeleteFunc(slices.Clone(set.Pairs), isMaintenance)
		}
	}
}

// withMeta returns a copy of some resources and their members, in which meta comes first.
func withMeta(resources []cluster.Resource, meta []cluster.AttrSet) []cluster.Resource {
	resources = slices.Clone(resources)
	for i := range resources {
		r := &resources[i]
		r.Meta, r.Children = slices.Concat(meta, r.Meta), withMeta(r.Children, meta)
	}
	return resources
}

// unmanaged reports whether an administrator has taken over a resource or the whole node.
func unmanaged(plan *cluster.Plan, resource, node string) bool {
	return slices.ContainsFunc(plan.Placements, func(p cluster.Placement) bool { return p.Resource == resource && p.Blocked }) ||
		slices.ContainsFunc(plan.Nodes, func(n cluster.NodeOutcome) bool { return n.Name == node && n.State == "maintenance" })
}

// awaitsRetry reports whether the cluster is about to start a stateless instance on m again, which
// adopts one that runs.
func awaitsRetry(s *cluster.State, m *cluster.Member, id string, now time.Time) bool {
	count := m.FailCount(cluster.Counter{Instance: id, Operation: "start"})
	return s.Agreed().RetriesStart(id) && count != "" && count != cluster.Infinity && !s.Vacates(m.Name, id) && s.Config.At(now).RecoversByDefault(id)
}
