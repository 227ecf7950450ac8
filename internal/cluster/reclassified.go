package cluster

import (
	"slices"
	"strings"
)

// Reclassified lists what was stateless and no longer is. A member that has not applied that
// change may still start it without a grant, so it is granted to no node until all have (SAFETY.md#stateless-resources).
type Reclassified struct {
	Index     uint64   `json:"index"` // of the newest such change
	Resources []string `json:"resources,omitempty"`
	Addresses []string `json:"addresses,omitempty"` // that VRRP had; a resource of another name may have them now
}

// AppliedByAll says that every member has applied the entry at Index.
type AppliedByAll struct {
	Index uint64 `json:"index"`
}

// reclassify notes what a change of the configuration has made no longer stateless.
func (a *applier) reclassify(old *Config, was *Agreed) {
	if !was.HasStateless() || a.s.FormatInUse() < FormatStateless {
		return
	}
	now := a.s.Agreed()
	var resources []string
	for _, v := range was.Services() {
		for _, part := range old.FindResource(v.ID).Primitives() {
			if v.Stateless && !now.Stateless(part.ID) {
				resources = append(resources, part.ID)
			}
		}
	}
	addresses := old.VRRPAddressesNotIn(&a.s.Config)
	if len(resources)+len(addresses) == 0 {
		return
	}
	if before := a.s.Reclassified; before != nil {
		resources, addresses = append(resources, before.Resources...), append(addresses, before.Addresses...)
	}
	slices.Sort(resources)
	slices.Sort(addresses)
	a.s.Reclassified = &Reclassified{Index: a.s.Index, Resources: slices.Compact(resources), Addresses: slices.Compact(addresses)}
}

// VRRPAddressesNotIn returns the addresses that VRRP has in c, and no longer in next.
func (c *Config) VRRPAddressesNotIn(next *Config) []string {
	kept := next.VRRPAddresses()
	return slices.DeleteFunc(c.VRRPAddresses(), func(address string) bool { return slices.Contains(kept, address) })
}

// HasAddress reports whether a primitive has one of these addresses.
func (c *Config) HasAddress(r *Resource, addresses []string) bool {
	return slices.ContainsFunc(c.addressesIn(r, "address", "ip", "ipv6addr"), func(address string) bool { return slices.Contains(addresses, address) })
}

// VRRPAddresses returns those of all virtual routers.
func (c *Config) VRRPAddresses() (addresses []string) {
	for i := range c.Resources {
		if r := &c.Resources[i]; c.UsesVRRP(r) {
			addresses = append(addresses, c.addressesIn(r, append([]string{"address"}, CompanionParams...)...)...)
		}
	}
	return addresses
}

// addressesIn returns the addresses that some parameters of r list, without prefix length and interface.
func (c *Config) addressesIn(r *Resource, params ...string) (addresses []string) {
	for _, name := range params {
		for word := range strings.FieldsSeq(c.Param(r, name)) {
			if a, err := ParseCompanion(word); err == nil {
				addresses = append(addresses, a.Addr.String())
			}
		}
	}
	return addresses
}

func (a *applier) appliedByAll(c *AppliedByAll) *Rejection {
	if r := a.s.Reclassified; r == nil || r.Index != c.Index {
		return reject(RefusedConflict, "no change at index %d waits for the members", c.Index)
	}
	for i := range a.s.Grants {
		if slices.Contains(a.s.Reclassified.Resources, a.s.Grants[i].Resource) {
			a.grants()[i].WasStateless = true
		}
	}
	a.s.Reclassified = nil
	return nil
}

// AwaitedFor returns the absent members that may still run a resource as a stateless one.
func (s *State) AwaitedFor(id string) (nodes []string) {
	if !s.awaitsMembers(id) {
		return nil
	}
	for i := range s.Members {
		if m := &s.Members[i]; m.State != NodeOnline && !s.IsWitness(m) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// awaitsMembers reports whether a resource is granted to no node because of State.Reclassified.
func (s *State) awaitsMembers(id string) bool {
	if s.Reclassified == nil {
		return false
	}
	r := s.Config.FindResource(id)
	if r == nil || s.Agreed().Stateless(id) {
		return false
	}
	return slices.Contains(s.Reclassified.Resources, id) || s.Config.HasAddress(r, s.Reclassified.Addresses)
}

// Withheld reports whether an instance may not start yet, because of its past as a
// stateless clone: it awaits the members, or a node still has the grant of one of the clone's instances.
func (s *State) Withheld(instance string) bool {
	for _, g := range s.GrantsOf(instance) { // none if that is the name of an instance
		if g.WasStateless && g.Instance != instance {
			return true
		}
	}
	return s.awaitsMembers(ConfiguredID(instance))
}

// outlivedItsClone reports whether an instance is of a stateless clone that no longer exists.
func (s *State) outlivedItsClone(instance string) bool {
	id := ConfiguredID(instance)
	if v := s.Agreed().ServiceOf(id); id == instance || v != nil && v.Kind == Clone {
		return false
	}
	for _, g := range s.GrantsOf(id) {
		if g.Instance == instance && g.WasStateless {
			return true
		}
	}
	return s.Reclassified != nil && slices.Contains(s.Reclassified.Resources, id)
}

// heldAsStateless reports whether a node still has the grant under which it ran the resource as a
// stateless one. That covers the copy that a probe finds there.
func (s *State) heldAsStateless(instance, node string) bool {
	for _, g := range s.GrantsOf(ConfiguredID(instance)) {
		if g.HeldBy(node) {
			return s.Withheld(instance)
		}
	}
	return false
}

// RunsRemovedStateless reports whether a node still has the grant of a reclassified resource that
// was removed. Its address may belong to another resource now.
func (s *State) RunsRemovedStateless() bool {
	return s.Reclassified != nil && slices.ContainsFunc(s.Grants, func(g Grant) bool {
		return slices.Contains(s.Reclassified.Resources, g.Resource) && s.Config.FindResource(g.Resource) == nil
	})
}
