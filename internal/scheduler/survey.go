package scheduler

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
	"linuxha/internal/scheduler/read"
)

// Survey is all that configuration and status say of nodes and resources at one moment,
// without any decision: for those who show it.
type Survey struct {
	Options   settings.Cluster
	Nodes     []SurveyedNode      // by name
	Resources []*SurveyedResource // top level; what is not configured any more comes last
	Bans      []Ban
	Recheck   time.Time // when time alone may change the survey; zero: never
}

// Ban keeps a resource away from a node, in a role or at all, by a location constraint.
type Ban struct {
	Constraint, Resource, Node string // Constraint is the id of its rule, if it has one
	Role                       string // Promoted, or "" for all
	Score                      int

	Location string // the id of the constraint itself
	Absolute bool   // no other score can outweigh it
}

// SurveyedNode is the state of one node.
type SurveyedNode struct {
	ID, Name       string
	Kind           cluster.NodeKind
	Container      string // that a guest runs in
	Online         bool
	Standby        bool
	Maintenance    bool
	Pending        bool
	Unclean        bool
	Shutdown       bool
	ExpectedUp     bool
	Coordinator    bool
	Attributes     map[string]string
	Running        []*SurveyedResource // primitive instances, in the order found
	Barred         []*SurveyedResource // primitive instances whose fail count here has reached their threshold
	Dangling       []*SurveyedResource // primitive instances whose migration from here, successful or not, lacks only their stop
	Capacity, Used map[string]int      // by utilization attribute
}

// SurveyedResource is one resource, or one instance of it, with what is in it.
type SurveyedResource struct {
	ID             string
	Name           string // without the number of an instance, where that tells nothing
	Config         *cluster.Resource
	Kind           cluster.ResourceKind
	Agent          cluster.Agent
	Role           string
	Target         string        // target-role, if one is set
	Pending        string        // operation under way ...
	PendingOn      *SurveyedNode // ... there
	Address        string        // of a bundle's container
	Nodes          []*SurveyedNode
	Active         bool // somewhere, as far as can be known
	Managed        bool
	Blocked        bool
	Maintenance    bool
	Failed         bool
	FailureIgnored bool
	Removed        bool
	Unique         bool
	Promotable     bool
	Implied        bool // the connection to a guest, which nobody has configured
	LockedTo       string
	Threshold      int // migration-threshold
	Instances      int // clones: how many there may be
	Parts          []*SurveyedResource
	Replicas       [][]*SurveyedResource // bundles: of each container, all that belongs to it
}

// Look makes a survey.
func Look(config *cluster.Config, status *cluster.Status, now time.Time) *Survey {
	input := read.New(config, status, now, Options{})
	input.ReadState()
	input.ReadLocations()
	v := &Survey{Options: input.Options, Nodes: make([]SurveyedNode, len(input.Nodes))}
	for i, n := range input.Nodes {
		v.Nodes[i] = SurveyedNode{
			ID: n.ID, Name: n.Name, Kind: n.Kind, Online: n.Online, Standby: n.Standby, Maintenance: n.Maintenance, Pending: n.Pending,
			Unclean: n.Unclean, Shutdown: n.Shutdown, ExpectedUp: n.ExpectedUp, Coordinator: n.IsDC, Attributes: n.Attrs,
		}
		if c := n.Container(); c != nil {
			v.Nodes[i].Container = c.ID
		}
	}
	seen := map[*model.Resource]*SurveyedResource{}
	for _, r := range input.Resources {
		v.Resources = append(v.Resources, v.survey(r, seen))
	}
	for i, n := range input.Nodes {
		v.Nodes[i].Capacity, v.Nodes[i].Used = map[string]int{}, map[string]int{}
		for _, a := range n.Utilization {
			v.Nodes[i].Capacity[a.Name] = a.N
		}
		for _, r := range n.Active {
			for _, a := range r.Utilization {
				v.Nodes[i].Used[a.Name] += a.N
			}
			if s := seen[r]; s != nil {
				v.Nodes[i].Running = append(v.Nodes[i].Running, s)
			}
		}
		if len(n.Failures) == 0 {
			continue
		}
		for _, r := range input.All {
			if s := seen[r]; s != nil && r.IsPrimitive() && input.ThresholdReached(r, n) != nil {
				v.Nodes[i].Barred = append(v.Nodes[i].Barred, s)
			}
		}
	}
	for _, l := range slices.Backward(input.Locations) { // the newest first, as Pacemaker lists them
		for _, s := range slices.Backward(l.Scores) {
			if s.Score < 0 {
				ban := Ban{Constraint: cmp.Or(l.Rule, l.ID), Resource: l.Resource.ID, Node: s.Node.Name, Score: int(s.Score)}
				ban.Location, ban.Absolute = l.ID, s.Score == -model.Infinity
				if l.Role == settings.RolePromoted {
					ban.Role = l.Role.String()
				}
				v.Bans = append(v.Bans, ban)
			}
		}
	}
	v.Recheck = input.Eval.Recheck
	return v
}

func (v *Survey) survey(r *model.Resource, seen map[*model.Resource]*SurveyedResource) *SurveyedResource {
	s := &SurveyedResource{
		ID: r.ID, Name: r.ID, Config: r.Config, Kind: r.Kind, Agent: r.Agent, Role: r.Role.String(), Target: r.Meta[settings.TargetRole.Name],
		Managed: r.Managed, Blocked: r.Blocked, Maintenance: r.Maintenance, Failed: r.Failed, FailureIgnored: r.FailureIgnored, Removed: r.Removed,
		Unique: r.Unique, Promotable: r.Promotable, Implied: r.IsConnection && r.Container != nil, Threshold: r.Threshold, Pending: r.PendingTask,
	}
	seen[r] = s
	if r.Role == settings.RoleUnknown {
		s.Role = settings.RoleStopped.String()
	}
	if !r.Unique {
		s.Name = r.ConfiguredID()
	}
	if r.LockNode != nil {
		s.LockedTo = r.LockNode.Name
	}
	if r.PendingNode != nil {
		s.PendingOn = &v.Nodes[r.PendingNode.Index]
	}
	if r.Clone != nil {
		s.Instances = r.Clone.Max
	}
	for _, n := range r.Active {
		s.Nodes = append(s.Nodes, &v.Nodes[n.Index])
		s.Active = s.Active || n.Unclean || n.Online || !r.Managed
	}
	for _, n := range r.Dangling {
		v.Nodes[n.Index].Dangling = append(v.Nodes[n.Index].Dangling, s)
	}
	if r.Bundle == nil {
		for _, c := range r.Children {
			s.Parts = append(s.Parts, v.survey(c, seen))
		}
		return s
	}
	for _, p := range r.Bundle.Replicas {
		var parts []*SurveyedResource
		for _, m := range []*model.Resource{p.Address, p.Child, p.Container, p.Connection} {
			if m != nil {
				parts = append(parts, v.survey(m, seen))
			}
		}
		seen[p.Container].Address = p.Addr
		s.Replicas = append(s.Replicas, parts)
	}
	return s
}
