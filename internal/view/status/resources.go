package status

import (
	"cmp"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/settings"
)

// Primitive is a resource with an agent: its state, and what is wanted of it.
type Primitive struct {
	*client.Resource
	Configured   *cluster.Resource
	Options      *settings.Resource
	Group, Clone string // that it is in
	Service      string // that it belongs to; "" for a fence device

	// Stopped: it is not to run, because of a target role, a ticket or a stop of the whole
	// cluster. That includes the members of a group after such a one.
	Stopped        bool
	Wanted         bool               // the cluster is to keep it running
	Ticket         string             // one that it needs, and that is not granted
	WantsPrimary   bool               // it is to have a promoted instance
	Writes         replication.Writes // of a database
	haltsUnmanaged bool               // its primary takes no commits, while the cluster leaves it alone
	Unserved       string             // why the clients of a running virtual IP get no answer
	brief          bool               // that reason is only a pause of the primary behind it
	FailCounts     map[string]int     // by node
	Unheard        []string           // of a VRRP address: the nodes with a speaker whose heartbeats do not arrive here
	// Presumed are the nodes that count as its holder without naming it in their heartbeats: the one unheard node
	// whose advertisements a fit backup hears, or those that are leaving it to a fit backup.
	Presumed []string

	// OwnWrites is set for the answering node's primary while it does not follow the cluster.
	OwnWrites *OwnWrites
}

// Up reports whether an instance is known to work; a promoted one, if one is wanted.
func (p Primitive) Up() bool {
	return slices.ContainsFunc(p.On, func(i client.Instance) bool {
		instance := Describe(i)
		return instance.Serves() && (instance.Promoted || !p.WantsPrimary)
	})
}

// CheckedOn returns the members whose findings about p count: those where it is active or starting.
func (v *View) CheckedOn(p Primitive) []string {
	nodes := slices.Clone(p.Starting)
	for _, i := range p.On {
		if !i.Unknown && !slices.Contains(nodes, i.Node) {
			nodes = append(nodes, i.Node)
		}
	}
	return slices.DeleteFunc(nodes, func(node string) bool { m := v.State.Member(node); return m == nil || m.State == cluster.NodeLost })
}

// Describe returns an instance of the status as the value that guards and recovery ask too. The status
// knows more than the log, such as a stop that is under way. It shows no check that has yet to pass.
func Describe(i client.Instance) cluster.Instance {
	described := cluster.Instance{Phase: cluster.InstanceStarted, Promoted: i.Role == "promoted"}
	switch {
	case i.Unknown:
		described.Phase = cluster.InstanceUnknown
	case i.Failed != "" && i.Failed != client.FailedCheck:
		described.Phase = cluster.InstanceFailed
	case i.Stopping:
		described.Phase = cluster.InstanceStopping
	}
	if i.Failed == client.FailedCheck {
		described.Checks, described.InPart = cluster.CheckFailed, i.ServesInPart
	}
	return described
}

// Resource returns the resource, group or clone called id, or nil.
func (v *View) Resource(id string) *client.Resource { return Find(v.Resources, id) }

// Find returns the resource called id among resources and their members, or nil.
func Find(resources []client.Resource, id string) *client.Resource {
	for i := range resources {
		if resources[i].ID == id {
			return &resources[i]
		}
		if r := Find(resources[i].Members, id); r != nil {
			return r
		}
	}
	return nil
}

// RunsOn reports whether all of r is known to work on a node: promoted, unpromoted, or with any
// other value of role in either. All its checks must pass.
func RunsOn(r *client.Resource, node, role string) bool {
	if len(r.Members) > 0 {
		return !slices.ContainsFunc(r.Members, func(m client.Resource) bool { return !RunsOn(&m, node, role) })
	}
	return slices.ContainsFunc(r.On, func(i client.Instance) bool {
		instance := Describe(i)
		hasOtherRole := role == "promoted" && !instance.Promoted || role == "unpromoted" && instance.Promoted
		return i.Node == node && instance.Healthy() && !hasOtherRole
	})
}

// resourceReader holds what is looked up for each resource, so that the work stays linear.
type resourceReader struct {
	*View
	agreed      *cluster.Agreed
	options     *cluster.Evaluation
	maintenance bool // of the whole cluster
	elsewhere   bool // see mayRunElsewhere
	uncertain   map[string]bool
	unmonitored map[string]bool

	// By primitive.
	on       map[string][]client.Instance
	starting map[string][]string
	failed   map[string]bool
	counts   map[string]map[string]int

	stopped bool // the primitives from here to the end of the top-level resource are not to run
}

func (v *View) addResources(now time.Time) {
	s := v.State
	d := &resourceReader{
		View: v, agreed: s.Agreed(), options: s.Config.At(now), elsewhere: v.mayRunElsewhere(), uncertain: v.uncertain(), unmonitored: v.unmonitored(),
		on: map[string][]client.Instance{}, starting: map[string][]string{}, failed: map[string]bool{}, counts: failCounts(s),
	}
	for i := range s.Members {
		d.readNode(&s.Members[i], &v.Nodes[i])
	}
	for _, f := range v.Failures {
		d.failed[cluster.ConfiguredID(f.Resource)] = true
	}
	all := d.options.Cluster()
	d.maintenance = all.Maintenance
	v.Resources = slices.Grow(v.Resources, len(s.Config.Resources))[:len(s.Config.Resources)]
	for i := range v.Resources {
		d.stopped = all.StopAll || s.Stop != nil
		d.describe(&v.Resources[i], []*cluster.Resource{&s.Config.Resources[i]})
	}
}

// unmonitored returns the nodes on which no monitor runs.
func (v *View) unmonitored() map[string]bool {
	nodes := map[string]bool{}
	for _, n := range v.Nodes {
		nodes[n.Name] = n.Maintenance || n.Detached
	}
	return nodes
}

func (d *resourceReader) readNode(m *cluster.Member, n *client.Node) {
	presumed := d.readErased(m)
	for _, instance := range n.Starting {
		if id := cluster.ConfiguredID(instance); !presumed[id] {
			d.starting[id] = append(d.starting[id], n.Name)
		}
	}
	for j := range m.History {
		h := &m.History[j]
		node := d.whereIs(h, m.Name)
		if node == "" {
			continue
		}
		i, last := client.Instance{Node: node, Role: "started", Unknown: d.uncertain[node] || d.mayHaveLeft(h)}, h.Newest()
		if marked(d.survey.promoted, h.ID, m.Name) {
			i.Role = "promoted"
		}
		if last.Failed() {
			i.Failed = last.Operation
		} else {
			i.Degraded = last.Degraded()
		}
		if d.noteEnding(&i, h.ID) {
			continue
		}
		id := cluster.ConfiguredID(h.ID)
		if f := d.State.Finding(m, id); f.State == cluster.CheckFailed {
			i.Failed, i.Unhealthy = cmp.Or(i.Failed, client.FailedCheck), f.Reason
			i.ServesInPart = i.Failed == client.FailedCheck && cluster.ServesInPart(d.State, m, id)
		}
		d.on[id] = append(d.on[id], i)
	}
}

// readErased adds the instances whose history was erased, as by 'ha resource probe'. Like their
// service, they count as running until the probe answers. It returns their primitives.
func (d *resourceReader) readErased(m *cluster.Member) map[string]bool {
	presumed := map[string]bool{}
	for _, name := range m.Unsure {
		id, h := cluster.ConfiguredID(name), m.HistoryOf(name)
		instance := cluster.InstanceOn(d.State, m, id)
		if !instance.Serves() || d.agreed.ServiceOf(id) == nil || h != nil && h.Active() || d.beingUnfenced(m) {
			continue
		}
		i := client.Instance{Node: m.Name, Role: "started", Unknown: d.uncertain[m.Name]}
		if d.noteEnding(&i, name) {
			continue
		}
		if instance.Promoted {
			i.Role = "promoted"
		}
		presumed[id], d.on[id] = true, append(d.on[id], i)
	}
	return presumed
}

// beingUnfenced tells whether a node's probes wait for its unfencing. What it ran before it was
// fenced is not presumed to run meanwhile.
func (v *View) beingUnfenced(m *cluster.Member) bool { return v.State.OpenOn(m.Name) != nil }

// describe fills in out for the last resource of a path, which begins at the top.
func (d *resourceReader) describe(out *client.Resource, path []*cluster.Resource) {
	r, options := path[len(path)-1], d.options.Resource(path)
	maintenance := options.Maintenance || d.maintenance
	*out = client.Resource{
		ID: r.ID, Kind: string(r.Kind), Agent: r.Agent.String(), Managed: options.Managed && !maintenance, Maintenance: maintenance,
		Target: cluster.Value(r.Meta, settings.TargetRole.Name), // as written
	}
	if r.Kind == cluster.Primitive {
		d.describePrimitive(Primitive{Resource: out, Configured: r, Options: options, FailCounts: d.counts[r.ID]}, path)
		return
	}
	out.Members = slices.Grow(out.Members, len(r.Children))[:len(r.Children)]
	for i := range r.Children {
		d.describe(&out.Members[i], append(slices.Clip(path), &r.Children[i]))
	}
	out.State = commonState(out.Members)
	out.Maintenance = out.Maintenance || len(out.Members) > 0 && !slices.ContainsFunc(out.Members, func(m client.Resource) bool { return !m.Maintenance })
}

func (d *resourceReader) describePrimitive(p Primitive, path []*cluster.Resource) {
	top := path[0]
	for _, parent := range path {
		switch parent.Kind {
		case cluster.Group:
			p.Group = parent.ID
		case cluster.Clone:
			p.Clone = parent.ID
		}
	}
	p.On, p.Starting = d.on[p.ID], d.starting[p.ID]
	for _, node := range d.State.AwaitedFor(p.ID) {
		if !slices.ContainsFunc(p.On, func(i client.Instance) bool { return i.Node == node }) {
			p.On = append(p.On, client.Instance{Node: node, Role: "started", Unknown: true})
		}
	}
	for i := range p.On {
		if p.On[i].Role == "started" && top.Kind == cluster.Clone && (p.Options.Promotable || top.LegacyPromotable) {
			p.On[i].Role = "unpromoted"
		}
	}
	// Replicas on nodes in maintenance do not keep the cluster from promoting another instance.
	serves := slices.ContainsFunc(p.On, func(i client.Instance) bool { return i.Role != "unpromoted" })
	p.Maintenance = p.Maintenance || serves && !slices.ContainsFunc(p.On, func(i client.Instance) bool { return !d.unmonitored[i.Node] })
	p.Checks = d.checks(p)
	mayRun, mayPromote, ticket := allowedByTickets(d.State, path)
	p.Ticket = ticket
	d.stopped = d.stopped || p.Options.Target == settings.RoleStopped || !mayRun || mountsStoppedVolume(d.State, p.ID)
	p.Stopped = d.stopped
	if service := d.agreed.ServiceOf(p.ID); service != nil {
		p.Service, p.Wanted = service.ID, !p.Stopped && p.Managed && !p.Maintenance
		p.WantsPrimary = service.Promotable && mayPromote && !p.Stopped && p.Options.Target != settings.RoleUnpromoted
	}
	if service := d.agreed.ServiceOf(p.ID); service != nil && service.VRRP {
		d.describeAddress(&p)
	}
	if p.Configured.Agent == cluster.VirtualIPAgent || p.Configured.Template != "" {
		p.Backends = d.backends(p.ID, p.On)
	}
	if d.State.Config.IsVM(p.Configured) {
		d.describeGuest(p.Resource, d.Time)
	}
	if p.Configured.Agent == cluster.ComposeAgent {
		d.addContainers(p.Resource)
	}
	if p.State = d.stateOf(&p); p.State == "stopped" && p.Wanted {
		d.Idle = append(d.Idle, p.ID)
	}
	if top.Kind != cluster.Bundle { // bundles are never started
		d.Primitives = append(d.Primitives, p)
	}
}

// stateOf sums up the instances of a primitive.
func (d *resourceReader) stateOf(p *Primitive) string {
	if c := d.State.Culprit(p.ID); c != nil && c.Blocked != "" && (len(p.On) > 0 || !d.elsewhere) {
		return "blocked"
	}
	state, stopping, demoting := "", false, false
	for _, i := range p.On {
		one := i.Role
		switch {
		case i.Unknown:
			one = "unknown"
		case i.Failed == "stop":
			return "blocked"
		case Describe(i).Broken():
			one = "failed"
		case i.Stopping:
			stopping, demoting = true, demoting || i.Role == "promoted"
			continue
		}
		troubled := func(s string) bool { return s == "unknown" || s == "failed" || s == "partial" }
		switch {
		case state == "", one == "promoted" && !troubled(state):
			state = one
		case state != one && (troubled(state) || troubled(one)):
			state = "partial"
		}
	}
	switch {
	case demoting && (state == "" || state == "unpromoted"):
		return "demoting"
	case state != "":
		return state
	case stopping:
		return "stopping"
	case d.elsewhere, p.HeldOutside, p.Unheard != nil && p.Starting == nil, slices.ContainsFunc(p.Starting, func(node string) bool { return d.uncertain[node] }):
		return "unknown"
	case len(p.Starting) > 0 && (p.Managed || !d.failed[p.ID]): // an unmanaged one keeps its grant when it dies
		return "starting"
	case !p.Stopped && d.failed[p.ID]:
		return "failed"
	}
	return "stopped"
}

// commonState is the state of a group or clone: that of its members, if they agree.
func commonState(members []client.Resource) string {
	if len(members) == 0 {
		return "stopped"
	}
	if slices.ContainsFunc(members, func(m client.Resource) bool { return m.State != members[0].State }) {
		return "partial"
	}
	return members[0].State
}
