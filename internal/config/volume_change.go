package config

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
)

// This file has what concerns the change of a volume that was created.

// SetSpareDisk replaces the disk of a volume that is not the primary's, in a configuration from Editable.
func SetSpareDisk(cfg *cluster.Config, id, primary, node, path string) error {
	r := cfg.FindResource(id)
	disks := disksOf(r)
	kept := slices.IndexFunc(disks, func(disk cluster.NVPair) bool { return disk.Name == primary })
	if kept < 0 || len(disks) != 2 {
		return fmt.Errorf("its configuration has no disk for the primary %s", primary)
	}
	disks[1-kept] = cluster.NVPair{Name: node, Value: path}

	param := cluster.NVPair{Name: "disks", Value: disksParam(disks)}
	if _, _, err := builtin.ParseVolume([]cluster.NVPair{param}); err != nil {
		return err
	}
	r.Params, _ = setPair(r.Params, param)
	for i := range cfg.Locations {
		l := &cfg.Locations[i]
		isOfBlock := l.Resource == id+volumeCloneSuffix || l.Resource == id+volumeMountsSuffix
		if isOfBlock && confinedTo(l) != nil {
			*l = confine(l.Resource, []string{disks[0].Name, disks[1].Name})
		}
	}
	return nil
}

// CheckVolumes refuses volumes that contradict each other, and the changes that would separate a service from its data.
func CheckVolumes(cfg *cluster.Config, running *cluster.State) (out []Problem) {
	out = slices.Concat(volumeConflicts(cfg, running), checkSealing(cfg, running))
	if len(running.Volumes) == 0 {
		return out
	}
	next := running.WithConfig(*cfg)
	for _, record := range running.Volumes {
		id := record.Resource
		was, is := cluster.IsVolume(running, id), cluster.IsVolume(next, id)
		switch {
		case was && !is:
			out = append(out, checkVolumeRemoval(id, running, next))
		case was && is:
			out = append(out, checkDirectoryRemoval(id, running, next)...)
		case is && !was:
			out = append(out, Problem{
				At: "volume " + id, Remark: true, Text: "it was created earlier, and returns with the data on its disks",
				Hint: "for a new volume of this name, first run: ha volume forget " + id,
			})
		}
	}
	return out
}

// checkVolumeRemoval returns why a volume must stay, or else a remark on what remains of it.
func checkVolumeRemoval(id string, running, next *cluster.State) Problem {
	p := Problem{At: "volume " + id}
	if name := newVolumeOnDisks(id, running, next); name != "" {
		p.Text = fmt.Sprintf("a volume cannot be renamed: %s has its disk, but could not use its data", name)
		p.Hint = "keep the name " + id
		return p
	}
	if user, service := runningUser(id, running, next); user != "" {
		p.Text = fmt.Sprintf("it cannot be removed, because %s uses it", user)
		p.Hint = fmt.Sprintf("remove %s too, or first run: ha resource stop %[1]s", service)
		return p
	}
	p.Remark, p.Text = true, "its data stays on the disks, and returns with a block of this name"
	p.Hint = "to give it up, run afterwards: ha volume forget " + id
	return p
}

// checkDirectoryRemoval refuses to take a directory from a volume whose service is not stopped.
func checkDirectoryRemoval(id string, running, next *cluster.State) (out []Problem) {
	kept := VolumeDirectories(&next.Config, id)
	for _, directory := range VolumeDirectories(&running.Config, id) {
		if slices.Contains(kept, directory) {
			continue
		}
		if user, service := runningUser(id, running, next); user != "" {
			out = append(out, Problem{
				At: "volume " + id, Text: fmt.Sprintf("%s cannot be removed from directories, because %s would lose the files in it", directory, user),
				Hint: "keep it, or first run: ha resource stop " + service,
			})
		}
	}
	return out
}

// runningUser returns a resource that would start again on an empty mount point of a volume, and its service.
func runningUser(id string, running, next *cluster.State) (user, service string) {
	for _, user := range running.Config.Dependents()(id) {
		v := next.Agreed().ServiceOf(user)
		if v != nil && v.ID != VolumeMounts(id) && !v.Stopped && usesDisk(&next.Config, user) {
			return user, v.ID
		}
	}
	return "", ""
}

// usesDisk is false for an address, which only follows its service.
func usesDisk(cfg *cluster.Config, id string) bool {
	agent, _ := cfg.ParamsOf(cfg.FindResource(id))
	return !cluster.IsAddressAgent(agent)
}

// newVolumeOnDisks returns a volume that was not created, and names a disk of a running one, or "".
func newVolumeOnDisks(id string, running, next *cluster.State) string {
	disks := disksOf(running.Config.FindResource(id))
	isShared := func(disk cluster.NVPair) bool { return slices.Contains(disks, disk) }
	for _, other := range cluster.VolumeIDs(next) {
		isNew := !volume.Exists(cluster.VolumeRecord(running, other))
		if isNew && slices.ContainsFunc(disksOf(next.Config.FindResource(other)), isShared) {
			return other
		}
	}
	return ""
}
