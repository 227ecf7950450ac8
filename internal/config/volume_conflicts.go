package config

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
)

// This file finds volumes that need the same directory, disk or port. Those are not errors of the text,
// because a cluster that has stored such volumes must still accept its own configuration.

// volumeNeeds is what a volume must have to itself.
type volumeNeeds struct {
	id          string
	directories []string
	disks       []cluster.NVPair
	port        int // It is 0 if the creation will choose one.
}

func (v volumeNeeds) hasDiskOn(node string) bool {
	return slices.ContainsFunc(v.disks, func(disk cluster.NVPair) bool { return disk.Name == node })
}

func (v volumeNeeds) problem(member, hint, format string, args ...any) Problem {
	return Problem{At: "resource " + v.id, Member: member, Hint: hint, Text: fmt.Sprintf(format, args...)}
}

// needsOfVolumes returns the created volumes first, so that a conflict is blamed on the new one.
func needsOfVolumes(cfg *cluster.Config, running *cluster.State) []volumeNeeds {
	var created, planned []volumeNeeds
	for _, r := range primitives(cfg) {
		agent, pairs := cfg.ParamsOf(r)
		if agent != cluster.VolumeAgent {
			continue
		}
		needs := volumeNeeds{id: r.ID, directories: VolumeDirectories(cfg, r.ID), disks: disksOf(r)}
		if record := cluster.VolumeRecord(running, r.ID); volume.Exists(record) {
			needs.port = record.Port
			created = append(created, needs)
			continue
		}
		params, _, _ := builtin.ParseVolume(pairs) // CheckAgents reports an error.
		needs.port = params.Port
		planned = append(planned, needs)
	}
	return append(created, planned...)
}

func volumeConflicts(cfg *cluster.Config, running *cluster.State) (out []Problem) {
	volumes := needsOfVolumes(cfg, running)
	if len(volumes) == 0 {
		return nil
	}
	ports := portUsers(cfg, running)
	for i, v := range volumes {
		for _, other := range volumes[:i] {
			out = append(out, v.conflictsWith(other)...)
		}
		switch user := ports[v.port]; {
		case v.port == 0:
		case user != "":
			out = append(out, v.problem(ParamMember("port"), "set another one, or omit port", "port %d is already used by %s", v.port, user))
		default:
			ports[v.port] = "the volume " + v.id
		}
	}
	return out
}

// portUsers names the users of the ports that no configured volume can have.
func portUsers(cfg *cluster.Config, running *cluster.State) map[int]string {
	users := map[int]string{}
	for port, id := range cfg.HealthPorts() {
		users[int(port)] = "the health_port of " + id
	}
	for _, m := range running.Members {
		for _, link := range m.Links {
			users[int(linkPort(link))] = "the cluster's links"
		}
	}
	for _, record := range running.Volumes {
		if cfg.FindResource(record.Resource) == nil {
			users[record.Port] = "the removed volume " + record.Resource
		}
	}
	return users
}

// conflictsWith allows equal directories and disks to volumes that have no node in common.
func (v volumeNeeds) conflictsWith(other volumeNeeds) (out []Problem) {
	if !slices.ContainsFunc(v.disks, func(disk cluster.NVPair) bool { return other.hasDiskOn(disk.Name) }) {
		return nil
	}
	for _, disk := range v.disks {
		if slices.Contains(other.disks, disk) {
			out = append(out, v.problem(ParamMember("disks"), "a disk holds one volume; name another disk, or put all directories into one volume",
				"%s on %s is also the disk of the volume %s", disk.Value, disk.Name, other.id))
		}
	}
	for _, directory := range v.directories {
		for _, taken := range other.directories {
			if cluster.PathsOverlap(directory, taken) {
				out = append(out, v.problem("directories", "a file can be on only one volume; keep one of the two directories",
					"%s overlaps %s of the volume %s", directory, taken, other.id))
			}
		}
	}
	return out
}

// MirroredDirectories returns the directories of all volumes that have a disk on a node.
func MirroredDirectories(cfg *cluster.Config, node string) (directories []string) {
	for _, v := range needsOfVolumes(cfg, &cluster.State{}) {
		if v.hasDiskOn(node) {
			directories = append(directories, v.directories...)
		}
	}
	return directories
}
