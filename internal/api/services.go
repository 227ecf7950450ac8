package api

import (
	"slices"

	"linuxha/internal/cluster"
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
