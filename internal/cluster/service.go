package cluster

import (
	"slices"

	"linuxha/internal/cluster/settings"
)

// Service is a resource at the top of the configuration, as its clients see it: it serves, or
// it is away. Fence devices and bundles are none.
type Service struct {
	ID   string
	Kind ResourceKind
	// Parts are the primitives that it needs. Members at the end of a group that an administrator has
	// stopped are left out, because the rest serves without them.
	Parts      []string
	Promotable bool // only a promoted instance serves
	Stopped    bool // by its target role
	Stateless  bool // see SAFETY.md#stateless-resources
	VRRP       bool // a virtual IP with a speaker on every node; it is stateless too
}

// IsPlainClone reports whether v, which may be nil, is a clone of which every instance serves.
func (v *Service) IsPlainClone() bool { return v != nil && v.Kind == Clone && !v.Promotable }

// Presence is how far a primitive is up on one node.
type Presence uint8

const (
	Absent Presence = iota // stopped, failed, down by its checks, or on a node that is lost
	Present
	Primary
)

// Services returns the services in the order of the configuration.
func (a *Agreed) Services() []*Service { return a.services }

// ServiceOf returns the service that a resource or an instance belongs to, or nil.
func (a *Agreed) ServiceOf(id string) *Service { return a.resources[ConfiguredID(id)].service }

// wantsRunning reports whether v, which may be nil, is meant to run a primitive.
func (v *Service) wantsRunning(id string) bool {
	return v != nil && !v.Stopped && slices.Contains(v.Parts, id)
}

// serve adds the last resource of a path to its service, and returns that.
func (a *agreement) serve(path []*Resource, says *settings.Resource) *Service {
	top, r := path[0], path[len(path)-1]
	if r == top {
		a.service, a.restStopped = &Service{ID: r.ID, Kind: r.Kind}, false
		hasRoles := r.Kind == Clone && (says.Promotable || r.LegacyPromotable)
		a.service.Promotable = hasRoles && says.PromotedMax > 0 && says.Target != settings.RoleUnpromoted
		a.classify(a.service, r, says)
	}
	v := a.service
	if agent, _ := a.config.ParamsOf(r); agent.IsFence() || top.Kind == Bundle {
		return nil
	}
	if r.Kind != Primitive {
		return v
	}
	a.restStopped = a.restStopped || says.Target == settings.RoleStopped
	if len(v.Parts) == 0 {
		a.services, v.Stopped = append(a.services, v), a.restStopped
		if v.Stateless {
			a.stateless++
		}
	}
	if v.Stopped || !a.restStopped {
		v.Parts = append(v.Parts, r.ID)
	}
	return v
}

// Where returns on which members v serves, and which have an instance that is not promoted.
func (v *Service) Where(members []Member, presence func(m *Member, part string) Presence) (on, copies []string) {
	if v.Kind != Clone { // the members of a group may be told to run apart
		for _, part := range v.Parts {
			on = nil
			for i := range members {
				if presence(&members[i], part) != Absent {
					on = append(on, members[i].Name)
				}
			}
			if on == nil {
				break
			}
		}
		return on, nil
	}
	for i := range members {
		least := Primary
		for _, part := range v.Parts {
			least = min(least, presence(&members[i], part))
		}
		switch {
		case least == Present && v.Promotable:
			copies = append(copies, members[i].Name)
		case least != Absent:
			on = append(on, members[i].Name)
		}
	}
	return on, copies
}

// Serving returns where a service serves now, and where it has instances that are not promoted.
func (s *State) Serving(v *Service) (on, copies []string) { return v.Where(s.Members, s.Presence) }

// Presence tells how far a primitive is up on a member. It puts InstanceOn on a scale, on which the
// parts of a service can be compared.
func (s *State) Presence(m *Member, id string) Presence { return InstanceOn(s, m, id).presence() }

func (h *ResourceHistory) presence() Presence { return Instance{}.withHistory(h).presence() }

// Newest returns the last result, nil if there is none.
func (h *ResourceHistory) Newest() (newest *HistoryEntry) {
	for i := range h.Operations {
		if e := &h.Operations[i]; newest == nil || e.CallID > newest.CallID {
			newest = e
		}
	}
	return newest
}
