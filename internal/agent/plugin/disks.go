package plugin

import (
	"context"

	"linuxha/internal/cluster"
)

// DiskRecords is the cluster's memory of the images that its guests use.
type DiskRecords interface {
	// Recorded returns the disks of a guest whose definition may be outdated.
	Recorded(uuid string) []cluster.GuestDisk
	// Record stores the disks of a guest that ran here last. It returns false if that has failed, and a
	// start would use an outdated image.
	Record(context.Context, cluster.GuestDisks) bool
	// Available reports whether this node has quorum, and has caught up since the daemon's start.
	Available() bool
}
