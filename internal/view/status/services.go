package status

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// Service returns the service called id, or the one that the resource id is in. It is nil for
// fence devices and unknown names.
func (v *View) Service(id string) *client.ServiceStatus {
	if service := v.State.Agreed().ServiceOf(id); service != nil {
		if i := slices.IndexFunc(v.Services, func(x client.ServiceStatus) bool { return x.ID == service.ID }); i >= 0 {
			return &v.Services[i]
		}
	}
	return nil
}

// Names returns the name of the service of each top-level resource.
func Names(s *client.Status) map[string]string {
	names := map[string]string{}
	for _, x := range s.Services {
		names[x.ID] = x.Name
	}
	return names
}

// ServicesIf returns the services as they would be if each ran, without a failure, on the nodes
// that where returns. Forecasts use it.
func (v *View) ServicesIf(where func(*cluster.Service) (on, replicas []string)) (out []client.ServiceStatus) {
	unmonitored, members := v.unmonitored(), v.primitivesByService()
	for _, service := range v.State.Agreed().Services() {
		on, replicas := where(service)
		out = append(out, describeService(service, members[service.ID], client.ServiceStatus{On: on, Replicas: replicas}, unmonitored))
	}
	return out
}

func (v *View) services() (out []client.ServiceStatus) {
	s, uncertain, unmonitored, members := v.State, v.uncertain(), v.unmonitored(), v.primitivesByService()
	ending := v.endingPrimitives()
	known := func(m *cluster.Member, part string) cluster.Presence {
		if uncertain[m.Name] || ending[place{part, m.Name}] || slices.Contains(m.Unsure, part) && v.beingUnfenced(m) {
			return cluster.Absent
		}
		return v.presence(m, part)
	}
	assumed := v.assumedPresence(uncertain)
	possible := func(m *cluster.Member, part string) cluster.Presence {
		return max(known(m, part), assumed[place{part, m.Name}])
	}
	elsewhere, unseen := v.mayRunElsewhere(), mayServeUnseen(s)
	for _, service := range s.Agreed().Services() {
		var x client.ServiceStatus
		if x.On, x.Replicas = service.Where(s.Members, known); len(assumed) > 0 {
			on, _ := service.Where(s.Members, possible)
			x.MaybeOn = slices.DeleteFunc(on, func(node string) bool { return slices.Contains(x.On, node) })
		}
		if service.VRRP {
			placeAddress(&x, members[service.ID][0])
		}
		switch x = describeService(service, members[service.ID], x, unmonitored); {
		case len(x.On) == 0 && (elsewhere || service.VRRP && members[service.ID][0].HeldOutside):
			x.State = client.ServiceUnknown
		case len(x.On) > 0 && v.impaired(&x, members[service.ID]):
			x.State = client.ServiceDegraded
		case x.State == client.ServiceStopped && stopsSome(members[service.ID], unmonitored):
			x.State = client.ServiceStopping
		case len(x.On) == 0 && x.Wanted && service.Stateless && len(unseen) > 0:
			x.State, x.MaybeOn = client.ServiceUnknown, slices.Compact(slices.Sorted(slices.Values(slices.Concat(x.MaybeOn, unseen))))
		}
		x.Name = cluster.ServiceName(s, service.ID)
		if volume := cluster.VolumeOf(s, service.ID); volume != nil {
			x.Volume = volume.ID
		}
		out = append(out, x)
	}
	return out
}

// mayServeUnseen returns the members that may serve clients without the cluster's knowledge. One that is
// lost or cut off keeps its stateless services, and one that is off starts them when it boots.
func mayServeUnseen(s *cluster.State) (nodes []string) {
	for i := range s.Members {
		if m := &s.Members[i]; m.Unseen() && !s.IsWitness(m) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// describeService completes x, which has the nodes of a service.
func describeService(service *cluster.Service, members []Primitive, x client.ServiceStatus, unmonitored map[string]bool) client.ServiceStatus {
	x.ID, x.Kind, x.Members, x.Wanted = service.ID, string(service.Kind), service.Parts, true
	if x.Stateless = service.Stateless; service.Promotable {
		x.Kind = "promotable"
	}
	nodes := slices.Concat(x.On, x.MaybeOn)
	x.Unmanaged = len(nodes) > 0 && !slices.ContainsFunc(nodes, func(node string) bool { return !unmonitored[node] })
	for i, p := range members {
		if i < len(service.Parts) { // they come first
			x.Wanted = x.Wanted && !p.Stopped && !p.HeldOutside && (p.WantsPrimary || !service.Promotable)
			x.Unmanaged = x.Unmanaged || !p.Managed
		} else {
			x.StoppedMembers = append(x.StoppedMembers, p.ID)
		}
	}
	switch {
	case len(x.On) > 0:
		x.State = client.ServiceUp
	case len(x.MaybeOn) > 0:
		x.State = client.ServiceUnknown
	case x.Wanted:
		x.State = client.ServiceDown
	default:
		x.State = client.ServiceStopped
	}
	return x
}

// stopsSome reports whether an instance is being stopped, or waits for its turn.
func stopsSome(members []Primitive, unmonitored map[string]bool) bool {
	for _, p := range members {
		for _, i := range p.On {
			if i.Stopping || Describe(i).Serves() && p.Stopped && p.Managed && !unmonitored[i.Node] {
				return true
			}
		}
	}
	return false
}

// impaired reports whether a running service has an instance that does not work, or lacks one
// because of failures.
func (v *View) impaired(x *client.ServiceStatus, members []Primitive) bool {
	missing := len(x.On)+len(x.Replicas) < v.survey.cloneMax[x.ID]
	for _, p := range members {
		if slices.ContainsFunc(p.On, func(i client.Instance) bool { return Describe(i).Broken() || i.ServesInPart || i.Degraded || i.Paused }) {
			return true
		}
		for node := range p.FailCounts {
			if n := v.Member(node); missing && !p.Stopped && v.survey.barred[place{p.ID, node}] && n.State == "online" && !n.Standby {
				return true
			}
		}
	}
	return false
}

// assumedPresence returns what the uncertain nodes last ran or were allowed to start, and what could not be stopped.
func (v *View) assumedPresence(uncertain map[string]bool) map[place]cluster.Presence {
	assumed := map[place]cluster.Presence{}
	note := func(resource, node string, promoted bool) {
		if at := (place{resource, node}); promoted {
			assumed[at] = cluster.Primary
		} else {
			assumed[at] = max(assumed[at], cluster.Present)
		}
	}
	for _, p := range v.Primitives {
		for _, i := range p.On {
			if i.Unknown || i.Failed == "stop" || slices.Contains(v.State.AwaitedFor(p.ID), i.Node) {
				note(p.ID, i.Node, i.Role == "promoted")
			}
		}
	}
	for _, g := range v.State.Grants {
		for _, h := range g.Holders {
			if uncertain[h.Node] {
				note(g.Resource, h.Node, g.Role == cluster.GrantPromoted)
			}
		}
	}
	return assumed
}

func (v *View) primitivesByService() map[string][]Primitive {
	members := map[string][]Primitive{}
	for _, p := range v.Primitives {
		members[p.Service] = append(members[p.Service], p)
	}
	return members
}
