package cluster

import (
	"slices"
	"strings"
)

// NamedService is a service as its user knows it: one top-level resource together with the virtual
// IPs in front of it and the volumes below it. Screens, events, alerts and commands use it. No decision
// of the cluster does.
type NamedService struct {
	// Name is the ID of Main, of a resource in it, or of the volume that it mounts, so it is unique.
	Name      string
	Main      *Service
	Addresses []*Service // top-level virtual IPs; those inside Main are among its Parts
	Volumes   []*NamedVolume
}

// Resources returns Main, followed by the addresses and the storage.
func (n *NamedService) Resources() []*Service {
	return slices.Concat([]*Service{n.Main}, n.Addresses, n.Storage())
}

// Storage returns the resources of the volumes, except Main, in the order in which they start.
func (n *NamedService) Storage() (storage []*Service) {
	for _, volume := range n.Volumes {
		storage = append(storage, volume.Resources()...)
	}
	return slices.DeleteFunc(storage, func(v *Service) bool { return v == n.Main })
}

// Front returns the resource whose node is that of the service: clients reach a clone at its first
// address, and any other resource where it runs or is promoted.
func (n *NamedService) Front() *Service {
	if n.Main.IsPlainClone() && len(n.Addresses) > 0 {
		return n.Addresses[0]
	}
	return n.Main
}

// NamedServices returns the services in the order of the configuration.
func NamedServices(s *State) []*NamedService { return s.Agreed().named }

// NamedServiceOf returns the service to which a resource or an instance belongs. It is nil for fence
// devices and unknown names.
func NamedServiceOf(s *State, id string) *NamedService {
	agreed := s.Agreed()
	return agreed.namedOf[agreed.ServiceOf(id)]
}

// ServiceName returns the name of the service to which a resource belongs, or id if there is none.
func ServiceName(s *State, id string) string {
	if n := NamedServiceOf(s, id); n != nil {
		return n.Name
	}
	return id
}

func (a *agreement) findNamedServices() {
	a.namedOf = map[*Service]*NamedService{}
	volumesOf := map[*Service][]*NamedVolume{}
	for _, volume := range a.findVolumes() {
		owner := a.ownerOfVolume(volume)
		volumesOf[owner] = append(volumesOf[owner], volume)
	}
	owners := a.ownersOfAddresses()
	for _, v := range a.services {
		isStorage := a.volumeOf[v] != nil && volumesOf[v] == nil
		if owners[v] != nil || isStorage {
			continue
		}
		n := &NamedService{Name: userName(a.config.FindResource(v.ID)), Main: v, Volumes: volumesOf[v]}
		if volume := a.volumeOf[v]; volume != nil {
			n.Name = volume.ID
		}
		a.named = append(a.named, n)
		for _, part := range n.Resources() {
			a.namedOf[part] = n
		}
	}
	for _, v := range a.services {
		if owner := owners[v]; owner != nil {
			n := a.namedOf[owner]
			n.Addresses = append(n.Addresses, v)
			a.namedOf[v] = n
		}
	}
}

// ownersOfAddresses maps each top-level virtual IP to the resource that it serves, or else to the only
// one with which it must run. An address that several resources share stays a service of its own.
func (a *agreement) ownersOfAddresses() map[*Service]*Service {
	isAddress := map[*Service]bool{}
	for _, v := range a.services {
		isAddress[v] = a.hasOnly(v, IsAddressAgent)
	}
	partners := map[*Service][]*Service{}
	join := func(address, other *Service) {
		isOwner := other != nil && len(other.Parts) > 0 && !isAddress[other]
		if isAddress[address] && isOwner && !slices.Contains(partners[address], other) {
			partners[address] = append(partners[address], other)
		}
	}
	for _, c := range a.config.Colocations {
		if c.Score == Infinity {
			join(a.ServiceOf(c.Resource), a.ServiceOf(c.With))
			join(a.ServiceOf(c.With), a.ServiceOf(c.Resource))
		}
	}
	for _, ip := range a.config.VirtualIPs() {
		if served := a.ServiceOf(ip.Serves); served != nil {
			delete(partners, a.ServiceOf(ip.ID))
			join(a.ServiceOf(ip.ID), served)
		}
	}
	owners := map[*Service]*Service{}
	for address, others := range partners {
		if len(others) == 1 {
			owners[address] = others[0]
		}
	}
	return owners
}

// hasOnly reports whether the agents of all parts of v are of one kind.
func (a *agreement) hasOnly(v *Service, isOfKind func(Agent) bool) bool {
	for _, part := range v.Parts {
		agent, _ := a.config.ParamsOf(a.config.FindResource(part))
		if !isOfKind(agent) {
			return false
		}
	}
	return true
}

// userName returns "nginx" for a clone "nginx-clone" or a group "nginx-group" that contains a resource
// "nginx". Such names are generated, by 'ha protect' and by pcs. Any other name is the user's own.
func userName(top *Resource) string {
	numberless := strings.TrimRight(top.ID, "0123456789")
	for _, suffix := range []string{"-clone", "-group"} {
		if name, generated := strings.CutSuffix(numberless, suffix); generated && top.Contains(name) {
			return name
		}
	}
	return top.ID
}

// IsReadAddress reports whether v is the address of a database's replicas. The database serves without it.
func IsReadAddress(n *NamedService, v *Service) bool { return v.ID == n.Main.ID+ReadAddressSuffix }
