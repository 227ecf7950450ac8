package config

import (
	"slices"
	"strconv"

	"linuxha/internal/cluster"
)

// This file lets commands write and change a volume block, of which a configuration has only the parts.

// NewVolume returns the parts of a block without directories. disks has the path for each node.
func NewVolume(id string, disks []cluster.NVPair, link int, options []cluster.NVPair) *cluster.Config {
	b := &volumeBlock{name: id, disks: disks}
	if link > 1 {
		b.options = []cluster.NVPair{{Name: "link", Value: strconv.Itoa(link)}}
	}
	b.options = append(b.options, options...)
	return b.expand()
}

// SetVolumeOptions sets options of a volume, in a configuration from Editable. They get the order that a
// block gives them, without which the volume would be printed in its parts.
func SetVolumeOptions(cfg *cluster.Config, id string, options []cluster.NVPair) {
	r := cfg.FindResource(id)
	for _, option := range options {
		r.Params, _ = setPair(r.Params, option)
	}
	for i := range r.Params {
		slices.SortStableFunc(r.Params[i].Pairs, func(a, b cluster.NVPair) int {
			return slices.Index(volumeOptions, a.Name) - slices.Index(volumeOptions, b.Name)
		})
	}
}

// VolumeMounts returns the name of the group that mounts a volume and its directories.
func VolumeMounts(id string) string { return id + volumeMountsSuffix }

// VolumeMountPoint returns where the primary mounts a volume's file system.
func VolumeMountPoint(id string) string { return (&volumeBlock{name: id}).mountPoint() }

// VolumeBinds returns the resources that mount the directories of a volume, in the order of their starts.
func VolumeBinds(cfg *cluster.Config, id string) []cluster.Resource {
	if group := cfg.FindResource(VolumeMounts(id)); group != nil && len(group.Children) > 0 {
		return group.Children[1:]
	}
	return nil
}

// AddVolumeDirectories adds directories to the block of a volume.
func AddVolumeDirectories(cfg *cluster.Config, id string, directories []string) {
	group := cfg.FindResource(VolumeMounts(id))
	group.Children = slices.Clone(group.Children)
	(&volumeBlock{name: id, directories: directories}).addBinds(group)
}
