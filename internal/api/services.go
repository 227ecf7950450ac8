package api

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/readiness"
	"linuxha/internal/settings"
)

// Service is a primitive as monitoring sees it: what is wanted of it beside how it does.
type Service struct {
	*Resource
	Configured   *cluster.Resource
	Options      *settings.Resource
	Group, Clone string // that it is in
	Wanted       bool   // the cluster is to keep it running
}

// Services lists the primitives of a status that was derived from s.
func Services(s *cluster.State, v *Status) (out []Service) {
	options := s.Config.At(v.Time)
	stopped := options.Cluster().StopAll || s.Stop != nil
	var walk func(shown *Resource, path []*cluster.Resource, x Service)
	walk = func(shown *Resource, path []*cluster.Resource, x Service) {
		r := path[len(path)-1]
		switch r.Kind {
		case cluster.Group:
			x.Group = r.ID
		case cluster.Clone:
			x.Clone = r.ID
		case cluster.Bundle: // is never started
			return
		case cluster.Primitive:
			x.Resource, x.Configured, x.Options = shown, r, options.Resource(path)
			x.Wanted = x.Wanted && shown.Managed && !shown.Maintenance && x.Options.Target != settings.RoleStopped && !r.Agent.IsFence() && !ticketed(s, path)
			out = append(out, x)
		}
		for i := range shown.Members {
			walk(&shown.Members[i], append(slices.Clip(path), &r.Children[i]), x)
			if r.Kind == cluster.Group && out[len(out)-1].Options.Target == settings.RoleStopped {
				x.Wanted = false // who stops a member of a group stops those after it
			}
		}
	}
	for i := range v.Resources {
		walk(&v.Resources[i], []*cluster.Resource{&s.Config.Resources[i]}, Service{Wanted: !stopped})
	}
	return out
}

// Up tells whether an instance is known to serve: of a promotable resource a promoted one.
func (s Service) Up() bool {
	promote := s.Options.Promotable && s.Options.Target != settings.RoleUnpromoted
	return slices.ContainsFunc(s.On, func(i Instance) bool { return !i.Unknown && i.Failed == "" && (!promote || i.Role == "promoted") })
}

// servicesOf tells how the resources at the top do, each as a whole.
func servicesOf(s *cluster.State, now time.Time, where func(*cluster.Service) (on, copies []string)) []readiness.Service {
	options := s.Config.At(now)
	all, holds, out := options.Cluster(), s.Config.Holds(), []readiness.Service{}
	watched := func(node string) bool {
		return !s.Member(node).Detached && !slices.Contains(holds, cluster.Hold{Kind: cluster.HoldMaintenance, Node: node})
	}
	for _, v := range s.Agreed().Services() {
		x := readiness.Service{ID: v.ID, Kind: string(v.Kind), Members: v.Parts, State: readiness.Away}
		if x.On, x.Copies = where(v); v.Promotable {
			x.Kind = "promotable"
		}
		stopped, alone := all.StopAll || s.Stop != nil, all.Maintenance || len(x.On) > 0 && !slices.ContainsFunc(x.On, watched)
		var walk func(path []*cluster.Resource)
		walk = func(path []*cluster.Resource) {
			r := path[len(path)-1]
			if slices.Contains(v.Parts, r.ID) {
				says := options.Resource(path)
				stopped, alone = stopped || says.Target == settings.RoleStopped || ticketed(s, path), alone || says.Maintenance || !says.Managed
			}
			for i := range r.Children {
				walk(append(slices.Clip(path), &r.Children[i]))
			}
		}
		switch walk([]*cluster.Resource{s.Config.FindResource(v.ID)}); {
		case stopped && len(x.On) == 0:
			x.State = readiness.Stopped
		case alone:
			x.State = readiness.Unmanaged
		case len(x.On) > 0:
			x.State = readiness.Serving
		}
		out = append(out, x)
	}
	return out
}
