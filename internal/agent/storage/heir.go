package storage

import (
	"context"
	"slices"

	"linuxha/internal/cluster"
)

// A maintenance delays the stop of a removed resource, so its replacement can adopt the mount first. An
// unmount would then go unnoticed until the next monitor, and the service would write below the mount point.

var heirJob = newJob("heir", func(t task) (bool, error) {
	return slices.ContainsFunc(t.Mounts, t.Mount.isSameAs), nil
})

// hasHeir reports whether a configured resource has taken over a removed one's mount on this node. That
// resource's stop will unmount it.
func (i *Inspector) hasHeir(ctx context.Context, removed task) bool {
	if removed.Mount == nil {
		return false
	}
	isStopped := func(m Mount) bool { return !i.host.Manages(cluster.AgentUse{Resource: m.Resource}) }
	removed.Mounts = slices.DeleteFunc(slices.Clone(removed.Mounts), isStopped)
	if len(removed.Mounts) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	found, _ := heirJob.run(ctx, &i.workers, removed.Resource, removed) // Storage that hangs is stopped as usual.
	return found
}

// isSameAs reports whether both mount the same source on the same directory, under any names.
func (m Mount) isSameAs(other Mount) bool {
	disk := deviceOf(m.Device)
	hasSameSource := m.Device == other.Device || disk != 0 && disk == deviceOf(other.Device)
	return hasSameSource && resolve(m.Directory) == resolve(other.Directory)
}
