package cluster

import "slices"

// NamedVolume is a mirrored volume as a part of a NamedService.
type NamedVolume struct {
	ID     string
	Mirror *Service   // the promotable clone
	Mounts []*Service // the top-level resources that consist of mounts, and run with it
}

// Resources returns the mirror and the mounts, in the order in which they start.
func (v *NamedVolume) Resources() []*Service {
	return append([]*Service{v.Mirror}, v.Mounts...)
}

// VolumeOf returns the volume whose mirror or mount a resource is, or nil.
func VolumeOf(s *State, id string) *NamedVolume {
	agreed := s.Agreed()
	return agreed.volumeOf[agreed.ServiceOf(id)]
}

// VolumesBelow returns the volumes that a resource is a part of, or on whose node it must run.
func VolumesBelow(s *State, v *Service) []*NamedVolume { return s.Agreed().volumesBelow(v) }

func (a *Agreed) volumesBelow(v *Service) (volumes []*NamedVolume) {
	if len(a.volumes) == 0 {
		return nil
	}
	needed := []*Service{v}
	for i := 0; i < len(needed); i++ {
		if volume := a.volumeOf[needed[i]]; volume != nil && !slices.Contains(volumes, volume) {
			volumes = append(volumes, volume)
		}
		for _, with := range a.runsWith[needed[i]] {
			if !slices.Contains(needed, with) {
				needed = append(needed, with)
			}
		}
	}
	return volumes
}

// findVolumes returns the volumes, in the order of the configuration.
func (a *agreement) findVolumes() (volumes []*NamedVolume) {
	a.volumeOf = map[*Service]*NamedVolume{}
	for _, id := range a.volumes {
		volume := &NamedVolume{ID: id, Mirror: a.ServiceOf(id)}
		if volume.Mirror == nil {
			continue
		}
		for _, v := range a.services {
			isFree := a.volumeOf[v] == nil
			if isFree && slices.Contains(a.runsWith[v], volume.Mirror) && a.hasOnly(v, IsMountAgent) {
				volume.Mounts = append(volume.Mounts, v)
			}
		}
		for _, v := range volume.Resources() {
			a.volumeOf[v] = volume
		}
		volumes = append(volumes, volume)
	}
	return volumes
}

// ownerOfVolume returns the only resource that must run with a volume. A volume that no resource uses,
// or that several share, is a service of its own, which serves where it is mounted.
func (a *agreement) ownerOfVolume(volume *NamedVolume) *Service {
	isPart := func(v *Service) bool { return a.volumeOf[v] == volume }
	var users []*Service
	for _, v := range a.services {
		if a.volumeOf[v] == nil && slices.ContainsFunc(a.runsWith[v], isPart) && !a.hasOnly(v, IsAddressAgent) {
			users = append(users, v)
		}
	}
	switch {
	case len(users) == 1:
		return users[0]
	case volume.Mounts != nil:
		return volume.Mounts[0]
	}
	return volume.Mirror
}

// RunsWith returns the resources on whose node v must run, by a mandatory colocation.
func RunsWith(s *State, v *Service) []*Service { return s.Agreed().runsWith[v] }

func (a *agreement) findColocations() {
	a.runsWith = map[*Service][]*Service{}
	for _, c := range a.config.Colocations {
		v, with := a.ServiceOf(c.Resource), a.ServiceOf(c.With)
		requiresSameNode := c.Score == Infinity && c.NodeAttribute == ""
		if requiresSameNode && v != nil && with != nil && len(with.Parts) > 0 {
			a.runsWith[v] = append(a.runsWith[v], with)
		}
	}
}
