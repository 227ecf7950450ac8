package cluster

import (
	"slices"
	"time"

	"linuxha/internal/cluster/volume"
)

// EncryptionParam is the parameter of ha:volume that can turn the encryption of its replication off.
const EncryptionParam = "encryption"

// VolumeEncryption returns what the state specifies for the encryption of a volume at some time.
func VolumeEncryption(s *State, id string, now time.Time) volume.Encryption {
	e := volume.Encryption{Record: VolumeRecord(s, id)}
	if s.FormatInUse() < FormatEncryption || !IsVolume(s, id) {
		e.IsWanted = e.Record.Encrypted
		return e
	}
	e.IsWanted = volume.WantsEncryption(e.Record, encryptionOf(s, id), now)
	return e
}

// encryptionOf returns the parameter encryption of a volume, or "".
func encryptionOf(s *State, id string) string {
	if r := s.Config.FindResource(id); r != nil {
		return s.Config.Param(r, EncryptionParam)
	}
	return ""
}

func changesEncryption(c *Command) bool { return volume.ConcernsEncryption(c.Volume.Change) }

func usesEncryptionParam(c *Config) bool { return setsVolumeParam(c, EncryptionParam) }

// scheduleEncryption gives the volumes of older formats the time at which they become encrypted.
func (a *applier) scheduleEncryption() {
	a.s.Volumes = slices.Clone(a.s.Volumes)
	for i := range a.s.Volumes {
		a.s.Volumes[i].EncryptAt = a.time.Add(volume.EncryptionDelay).Unix()
	}
}
