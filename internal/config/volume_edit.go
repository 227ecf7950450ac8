package config

import (
	"slices"
	"strconv"

	"linuxha/internal/cluster"
)

// This file lets commands write and change a volume block, of which a configuration has only the parts.

// NewVolume returns the parts of a block without directories. disks has the path for each node, and
// encryption may be empty.
func NewVolume(id string, disks []cluster.NVPair, link int, encryption string) *cluster.Config {
	b := &volumeBlock{name: id, disks: disks}
	if link > 1 {
		b.options = []cluster.NVPair{{Name: "link", Value: strconv.Itoa(link)}}
	}
	if encryption != "" {
		b.options = append(b.options, cluster.NVPair{Name: cluster.EncryptionParam, Value: encryption})
	}
	return b.expand()
}

// SetVolumeEncryption sets that option of a volume, in a configuration from Editable.
func SetVolumeEncryption(cfg *cluster.Config, id, encryption string) {
	r := cfg.FindResource(id)
	r.Params, _ = setPair(r.Params, cluster.NVPair{Name: cluster.EncryptionParam, Value: encryption})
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
