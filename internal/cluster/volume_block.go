package cluster

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/cluster/volume"
)

// This file says when a volume and its services leave a node that is not known to be off
// (SAFETY.md#sealing-of-volumes).

// VolumeDevice returns the name that the device of a volume has on both nodes.
func VolumeDevice(id string) string { return "/dev/ha/" + id }

// WhyNotSealed returns what in the configuration keeps a volume's promote_after from taking effect, or "".
func WhyNotSealed(s *State, id string) string { return s.Agreed().unsealed[id] }

// MustBoot reports whether a volume was revoked from m, which ends its present boot.
func MustBoot(m *Member) bool {
	return slices.ContainsFunc(m.Gates, func(g Gate) bool { return g.Volume && g.State == GateRevoked })
}

func setsVolumePromoteAfter(c *Config) bool { return setsVolumeParam(c, PromoteAfterParam) }

// findVolumeBlocks adds a block for each volume that specifies sealing.
func (a *agreement) findVolumeBlocks() {
	for _, id := range a.volumes {
		after := PromoteAfter(a.config.Param(a.config.FindResource(id), PromoteAfterParam))
		mirrored := a.volumeOf[a.ServiceOf(id)]
		if a.format < FormatVolumeSealing || after != AfterSealing || mirrored == nil {
			continue
		}
		gate, hindrance := a.volumeGate(mirrored)
		if hindrance != "" {
			a.unsealed = withEntry(a.unsealed, id, hindrance)
			continue
		}
		a.revocable = append(a.revocable, id)
		a.blocks = withEntry(a.blocks, id, block{after: after, gate: gate})
	}
}

// volumeGate returns the gate of a volume's block, or why the volume can have no block.
func (a *agreement) volumeGate(v *NamedVolume) (gate Gate, hindrance string) {
	if a.config.Watchdog == nil {
		return gate, "the cluster has no watchdog"
	}
	if a.NoQuorum != settings.QuorumStop && a.NoQuorum != settings.QuorumFence {
		return gate, fmt.Sprintf("no_quorum = %q releases the watchdogs", a.NoQuorum)
	}
	mounts, directories := a.mountsOf(v)
	services := a.servicesOn(v, directories)
	gate = Gate{Resource: v.ID, Parts: []string{v.ID}, Volume: true}
	for _, r := range a.primitivesOf(slices.Concat(v.Mounts, services)) {
		isKnown := slices.Contains(mounts, r.ID) || a.isVirtualIP(r) || a.keepsDataWithin(r, directories)
		if !isKnown {
			return gate, fmt.Sprintf("%s may write to storage other than the volume", r.ID)
		}
		gate.Parts = append(gate.Parts, r.ID)
	}
	for _, ip := range a.addressesOf(services) {
		gate.addAddress(ip)
	}
	for _, part := range gate.Parts {
		if other := a.blockOf(part); other != "" {
			return gate, fmt.Sprintf("%s also belongs to %s", part, other)
		}
		if a.resources[part].Requires == settings.RequireUnfencing {
			return gate, fmt.Sprintf("%s requires unfencing", part)
		}
	}
	return gate, ""
}

// primitivesOf differs from Service.Parts in that it includes the stopped members of a group.
func (a *agreement) primitivesOf(services []*Service) (primitives []*Resource) {
	for _, v := range services {
		primitives = append(primitives, a.config.FindResource(v.ID).Primitives()...)
	}
	return primitives
}

// mountsOf returns the resources that mount a volume's file system or a directory of it, and their mount points.
func (a *agreement) mountsOf(v *NamedVolume) (ids, directories []string) {
	for _, r := range a.primitivesOf(v.Mounts) {
		source := a.config.Param(r, "device")
		if source == VolumeDevice(v.ID) || withinAny(source, directories) {
			ids, directories = append(ids, r.ID), append(directories, a.config.Param(r, "directory"))
		}
	}
	return ids, directories
}

func withinAny(name string, directories []string) bool {
	return slices.ContainsFunc(directories, func(directory string) bool { return PathWithin(name, directory) })
}

// servicesOn returns the exclusive services that run with a volume, and declare data in its directories.
func (a *agreement) servicesOn(v *NamedVolume, directories []string) (services []*Service) {
	hasDataThere := func(r *Resource) bool {
		return slices.ContainsFunc(a.dataDirectories(a.config, r.ID), func(data string) bool { return withinAny(data, directories) })
	}
	for _, service := range a.services {
		runsWithVolume := a.volumeOf[service] == nil && slices.Contains(a.volumesBelow(service), v)
		if runsWithVolume && service.Kind != Clone && slices.ContainsFunc(a.primitivesOf([]*Service{service}), hasDataThere) {
			services = append(services, service)
		}
	}
	return services
}

func (a *agreement) isVirtualIP(r *Resource) bool {
	agent, _ := a.config.ParamsOf(r)
	return agent == VirtualIPAgent
}

// keepsDataWithin reports whether a primitive has no storage apart from some directories. An agent other
// than a unit must declare that, because it may be the one that activates a shared disk.
func (a *agreement) keepsDataWithin(r *Resource, directories []string) bool {
	agent, _ := a.config.ParamsOf(r)
	isDeclared := agent.MayBeUnit() || Value(r.Meta, settings.Data.Name) != ""
	isElsewhere := func(data string) bool { return !withinAny(data, directories) }
	return isDeclared && !IsMountAgent(agent) && !slices.ContainsFunc(a.dataDirectories(a.config, r.ID), isElsewhere)
}

// addressesOf returns the virtual IPs that move with some services, as their members or by themselves.
func (a *agreement) addressesOf(services []*Service) (addresses []VirtualIP) {
	for _, service := range services {
		for _, ip := range VirtualIPsOf(a.config, a.config.FindResource(service.ID)) {
			own := a.ServiceOf(ip.ID)
			movesWithService := own == service || own != nil && own.Kind == Primitive
			if movesWithService && !ip.VRRP && !slices.Contains(addresses, ip) {
				addresses = append(addresses, ip)
			}
		}
	}
	return addresses
}

// volumeObstacle is the part of State.obstacle that only a volume has.
func (s *State) volumeObstacle(m *Member, id string) *Rejection {
	switch {
	case !ManagesVolumeOn(s, m, id):
		return reject(RefusedUnsafe, "%s or a service on it is unmanaged or in maintenance", id)
	case m.WatchdogTimeout <= 0:
		return reject(RefusedUnsafe, "%s has no armed watchdog", m.Name)
	case !s.hasVolumeSuccessor(m, id):
		return reject(RefusedUnsafe, "%s has no current copy that could take over from %s", id, m.Name)
	case s.exceedsFenceLimit(m):
		return reject(RefusedUnsafe, "the reset of %s would exceed fencing_max_nodes", m.Name)
	}
	return nil
}

func (s *State) hasVolumeSuccessor(m *Member, id string) bool {
	_, peer := volume.CopiesOf(VolumeRecord(s, id), m.Name)
	return copyCouldServe(s, id, peer)
}

// exceedsFenceLimit reports whether as many nodes count as fenced as may, and m is not among them.
func (s *State) exceedsFenceLimit(m *Member) bool {
	fenced := 0
	for i := range s.Members {
		if s.CountsAsFenced(&s.Members[i]) {
			fenced++
		}
	}
	return fenced >= s.FenceLimit() && !s.CountsAsFenced(m)
}
