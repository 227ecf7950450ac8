package cluster

import (
	"slices"
	"strings"
)

var (
	// MountAgent is ha:mount.
	MountAgent = Agent{Class: "ha", Type: "mount"}
	// FilesystemAgent is the OCF agent whose main parameters ha:mount shares.
	FilesystemAgent = Agent{Class: "ocf", Provider: "heartbeat", Type: "Filesystem"}
)

// MountTypes are the file systems of ha:mount. Each recovers from a crash by its journal, without fsck.
var MountTypes = []string{"ext3", "ext4", "xfs"}

// HasMountOption reports whether a list of mount options has one of these, with or without a value.
func HasMountOption(options string, names ...string) bool {
	return slices.ContainsFunc(strings.Split(options, ","), func(option string) bool {
		name, _, _ := strings.Cut(option, "=")
		return slices.Contains(names, name)
	})
}

// WritesWholeDisk reports whether a mount with these options has all of its source, and for writing.
func WritesWholeDisk(options string) bool {
	return !HasMountOption(options, "bind", "rbind", "loop", "subvol", "subvolid", "ro")
}

// FastStop is the one parameter that 'ha protect' gives to FilesystemAgent and not to MountAgent.
// Without it, one shell in the directory costs that agent half of its timeout.
var FastStop = NVPair{Name: "fast_stop", Value: "yes"}

// MountsDirectly reports whether an agent mounts a file system without systemd. Such an agent has the
// parameters device, directory, fstype and options.
func MountsDirectly(a Agent) bool {
	return a == MountAgent || a.Class == FilesystemAgent.Class && a.Type == FilesystemAgent.Type
}

// IsMountAgent reports whether an agent mounts a file system.
func IsMountAgent(a Agent) bool {
	return MountsDirectly(a) || a.MayBeUnit() && strings.HasSuffix(a.Type, ".mount")
}

func usesMountAgent(c *Config) (uses bool) {
	isMount := func(r Resource) bool { return r.Agent == MountAgent }
	c.EachPath(func(path []*Resource) { uses = uses || isMount(*path[len(path)-1]) })
	return uses || slices.ContainsFunc(c.Templates, isMount)
}
