package read

import (
	"slices"
	"sort"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// readResources creates the resources with their instances and the resources
// that guests and bundles imply, and sorts them into list order (SCHEDULER.md 2,
// 3, 5, 28, 29).
func (rn *Input) readResources() {
	rn.Unfencing = rn.mentionsUnfencing()
	for i := range rn.Config.Resources {
		rn.readTopLevel(&rn.Config.Resources[i])
	}
	for _, g := range rn.guests {
		rn.readTopLevel(connectionConfig(g))
	}
	rn.readRemovedNodes()
	rn.linkContainers()
	rn.linkConnections()
	sort.SliceStable(rn.Resources, func(i, j int) bool { return rn.Resources[i].Priority > rn.Resources[j].Priority })
	for i := range rn.Config.Tags {
		t := &rn.Config.Tags[i]
		for _, id := range t.References {
			if !slices.Contains(rn.tags[t.ID], id) { // named twice it counts once
				rn.tags[t.ID] = append(rn.tags[t.ID], id)
			}
		}
	}
}

func (rn *Input) readTopLevel(c *cluster.Resource) {
	if r := rn.readResource(c, nil, "", nil); r != nil {
		rn.Resources = append(rn.Resources, r)
	}
}

// readResource creates a resource with all inside it. number is the suffix of
// an instance of a clone (":2") or empty; twin is an earlier instance of the
// same configuration, which shares what was evaluated, as does what another run
// made of it. Nil if the configuration makes no sense.
func (rn *Input) readResource(c *cluster.Resource, parent *model.Resource, number string, twin *model.Resource) *model.Resource {
	r := rn.resourceSlab.Take()
	r.ID, r.Kind, r.Parent = c.ID+number, c.Kind, parent
	if twin == nil {
		twin = rn.evaluatedBefore(r.ID, c)
	}
	if twin != nil {
		rn.copyEvaluated(r, twin)
	} else {
		r.Config = rn.withTemplate(c)
		rn.evaluate(r)
	}
	r.Unique = !r.InClone() || r.CloneOf().Unique
	r.HistoryName = r.ID
	if !r.Unique {
		r.HistoryName = c.ID
	}
	rn.AddResource(r)
	switch r.Kind {
	case cluster.Primitive:
		if rn.canHaveItsRoles(r) {
			return r
		}
	case cluster.Group:
		twins := 0 // members of the twin come in the same order, though some may be left out
		for i := range c.Children {
			var memberTwin *model.Resource
			if twin != nil && twins < len(twin.Children) && twin.Children[twins].Config.ID == c.Children[i].ID {
				memberTwin = twin.Children[twins]
				twins++
			}
			if m := rn.readResource(&c.Children[i], r, number, memberTwin); m != nil {
				r.Children = append(r.Children, m)
			}
		}
		return r
	case cluster.Clone:
		if rn.readClone(r) {
			return r
		}
	case cluster.Bundle:
		if rn.readBundle(r) {
			return r
		}
	}
	rn.forgetResource(r)
	return nil
}

// evaluatedBefore finds what the run before made of this very configuration, or nil.
func (rn *Input) evaluatedBefore(id string, c *cluster.Resource) *model.Resource {
	if rn.Before == nil {
		return nil
	}
	if r := rn.Before.ByID[id]; r != nil && r.Config == c {
		return r
	}
	return nil
}

// forgetResource takes back the latest resource, with what was created in it.
func (rn *Input) forgetResource(r *model.Resource) {
	for _, each := range rn.All[r.Index:] {
		delete(rn.ByID, each.ID)
	}
	rn.All = rn.All[:r.Index]
}

// withTemplate merges a primitive's template into it (SCHEDULER.md 3, templates).
func (rn *Input) withTemplate(c *cluster.Resource) *cluster.Resource {
	if c.OpsRef != "" {
		if owner := rn.References().Resources[c.OpsRef]; owner != nil {
			merged := *c
			merged.Operations = append(append([]cluster.Operation(nil), owner.Operations...), c.Operations...)
			c = &merged
		}
	}
	if c.Template == "" {
		return c
	}
	t := rn.References().Resources[c.Template]
	if t == nil {
		rn.Warn("resource " + c.ID + " is made from template " + c.Template + ", which does not exist")
		return c
	}
	rn.templateUsers[c.Template] = append(rn.templateUsers[c.Template], c.ID)
	t = rn.withTemplate(t)
	merged := *c
	merged.Agent = t.Agent
	merged.Meta = rn.References().Meta(c)
	merged.Params = append(append([]cluster.AttrSet(nil), t.Params...), c.Params...)
	merged.Utilization = append(append([]cluster.AttrSet(nil), t.Utilization...), c.Utilization...)
	merged.Operations = append([]cluster.Operation(nil), c.Operations...)
	own := map[string]bool{}
	for i := range c.Operations {
		own[templateOpKey(&c.Operations[i])] = true
	}
	for _, op := range t.Operations {
		if !own[templateOpKey(&op)] {
			merged.Operations = append(merged.Operations, op)
		}
	}
	return &merged
}

// templateOpKey is what an operation replaces another by: name and role, where
// no role, Started and Unpromoted are the same.
func templateOpKey(op *cluster.Operation) string {
	switch settings.ParseRole(op.Attr(settings.MonitorRole.Name)) {
	case settings.RolePromoted:
		return op.Name + " Promoted"
	case settings.RoleStopped:
		return op.Name + " Stopped"
	}
	return op.Name
}

// readClone evaluates what only clones have and creates the instances.
func (rn *Input) readClone(r *model.Resource) bool {
	if len(r.Config.Children) != 1 {
		rn.Warn("clone " + r.ID + " has nothing inside and is ignored")
		return false
	}
	child := &r.Config.Children[0]
	d := &model.CloneData{Template: child}
	r.Clone = d
	o := r.Options
	d.Independent = o.Stateless && !o.Ordered && !o.Notify && !o.Promotable
	d.Ordered, d.Interleave, d.NodeMax, d.Min, d.Max = o.Ordered, o.Interleave, o.CloneNodeMax, o.CloneMin, o.CloneMax
	if d.Max < 0 {
		d.Max = max(1, len(rn.Nodes))
	}
	r.Promotable = r.Config.LegacyPromotable || o.Promotable
	if r.Promotable {
		d.PromotedMax, d.PromotedNodeMax = o.PromotedMax, o.PromotedNodeMax
	}
	r.Unique = o.Unique && rn.References().CanDiffer(child)
	if !r.Unique {
		d.NodeMax = 1
	}
	for number := range max(1, d.Max) {
		d.Total = number
		if rn.newInstance(r) == nil {
			return false
		}
	}
	d.Total = max(1, d.Max)
	if d.Max == 0 { // for what the history knows only
		markRemoved(r.Children[0])
	}
	return true
}

// canHaveItsRoles tells whether the agent of a primitive knows the roles that the
// clone around it wants. What is inside a promotable clone or its group, and cannot
// be promoted, is ignored.
func (rn *Input) canHaveItsRoles(r *model.Resource) bool {
	clone, class := r.CloneOf(), r.Config.Agent.Class
	if clone == nil || !clone.Promotable || class == "ocf" || r.Config.Agent.IsBuiltin() {
		return true
	}
	if clone.Clone.Total == 0 { // once for all instances
		rn.Warn(r.Config.ID + " in clone " + clone.ID + " is ignored: agents of class " + class + " have no promoted role")
	}
	return false
}

// newInstance adds an instance to a clone, numbered after the existing ones.
func (rn *Input) newInstance(clone *model.Resource) *model.Resource {
	d := clone.Clone
	var twin *model.Resource
	if len(clone.Children) > 0 {
		twin = clone.Children[0]
	}
	r := rn.readResource(d.Template, clone, ":"+itoa(d.Total), twin)
	if r == nil {
		return nil
	}
	d.Total++
	clone.Children = append(clone.Children, r)
	setPromotable(r, clone.Promotable)
	return r
}

func setPromotable(r *model.Resource, promotable bool) {
	r.Promotable = promotable
	for _, c := range r.Children {
		setPromotable(c, promotable)
	}
}

// readRemovedNodes creates the nodes of connections that are not configured any
// more, but have history: what runs there must be stopped.
func (rn *Input) readRemovedNodes() {
	for i := range rn.Status.Nodes {
		s := &rn.Status.Nodes[i]
		for j := range s.History {
			h := &s.History[j]
			if !h.Agent.IsConnection() || len(h.Operations) == 0 || rn.ByID[h.ID] != nil || rn.Node(h.ID) != nil {
				continue
			}
			kind := cluster.NodeRemote
			if h.Container != "" {
				kind = cluster.NodeGuest
			}
			rn.connectedNode(h.ID, kind)
		}
	}
}

// linkContainers connects resources with those that they run inside.
func (rn *Input) linkContainers() {
	for _, r := range rn.All {
		id := r.Options.Container
		if id == "" || id == r.ID || !r.IsPrimitive() {
			continue
		}
		if c := rn.ByID[id]; c != nil {
			r.Container = c
			c.Contents = append(c.Contents, r)
		} else {
			rn.Warn("resource " + r.ID + " names container " + id + ", which does not exist")
		}
	}
}

// linkConnections connects remote, guest and bundle nodes with the resources
// that reach them.
func (rn *Input) linkConnections() {
	for _, r := range rn.All {
		if !r.IsConnection {
			continue
		}
		n := rn.Node(r.ID)
		if n == nil || !n.BehindConnection() {
			continue
		}
		n.Connection = r
		r.RemoteName = n.Name
		if n.Kind == cluster.NodeRemote && r.Container != nil {
			n.Kind = cluster.NodeGuest
		}
	}
}

// connectionConfig is the resource that a guest implies (SCHEDULER.md 28).
func connectionConfig(g guest) *cluster.Resource {
	c := &cluster.Resource{
		ID: g.name, Kind: cluster.Primitive,
		Agent: cluster.Agent{Class: "ocf", Provider: "pacemaker", Type: "remote"},
	}
	meta := []cluster.NVPair{{Name: "internal-remote-node", Value: "true"}, settings.Container.As(g.container)}
	if g.allowMigrate != "" {
		meta = append(meta, settings.AllowMigrate.As(g.allowMigrate))
	}
	if g.managed != "" {
		meta = append(meta, settings.Managed.As(g.managed))
	}
	c.Meta = []cluster.AttrSet{{Pairs: meta}}
	c.Operations = []cluster.Operation{
		{ID: g.name + "-monitor-interval-30s", Name: "monitor", Interval: "30s", Attrs: []cluster.NVPair{settings.Timeout.As("30s")}},
	}
	if g.connectTimeout != "" {
		c.Operations = append(c.Operations, cluster.Operation{
			ID: g.name + "-start-interval-0", Name: "start", Interval: "0",
			Attrs: []cluster.NVPair{settings.Timeout.As(g.connectTimeout)}})
	}
	var params []cluster.NVPair
	if g.address != "" {
		params = append(params, cluster.NVPair{Name: "addr", Value: g.address})
	}
	if g.port != "" {
		params = append(params, cluster.NVPair{Name: "port", Value: g.port})
	}
	if params != nil {
		c.Params = []cluster.AttrSet{{Pairs: params}}
	}
	return c
}

// mentionsUnfencing searches the configuration, rules and references aside
// (SCHEDULER.md 35), for anything that provides or requires unfencing.
func (rn *Input) mentionsUnfencing() bool {
	found := false
	look := func(sets []cluster.AttrSet) {
		for i := range sets {
			for _, p := range sets[i].Pairs {
				if p.Value == string(settings.RequireUnfencing) && (p.Name == settings.Provides.Name || p.Name == settings.Requires.Name) {
					found = true
				}
			}
		}
	}
	var walk func([]cluster.Resource)
	walk = func(resources []cluster.Resource) {
		for i := range resources {
			look(resources[i].Meta)
			walk(resources[i].Children)
		}
	}
	walk(rn.Config.Resources)
	walk(rn.Config.Templates)
	look(rn.Config.ResourceDefaults)
	return found
}
