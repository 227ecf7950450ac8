package builtin

import (
	"strings"
	"time"

	"linuxha/internal/cluster"
)

// Mount describes ha:mount.
var Mount = declare(Description{
	Capabilities: Capabilities{Takes: 100 * time.Millisecond},
	AgentMetadata: cluster.AgentMetadata{
		Agent:   cluster.MountAgent,
		Version: "1.1",
		Short:   "A disk that one node at a time mounts",
		Long: "Mounts a block device for writing. A stop unmounts that device, by its number, in all mount namespaces, and succeeds " +
			"once it can be opened exclusively. The agent never formats or repairs a disk. It takes over the mount of a running " +
			"ocf:heartbeat:Filesystem resource without a restart, if the parameters stay the same; remove only fast_stop.",
		Parameters: []cluster.AgentParameter{
			{Name: "device", Type: "string", Required: true, Short: "Block device, as a path below /dev, UUID=... or LABEL=...",
				Long: "Use a name that means the same disk on all nodes, and after a reboot. A start waits up to 10 seconds for it."},
			{Name: "directory", Type: "string", Required: true, Short: "Mount point; a start creates it if it is missing"},
			{Name: "fstype", Type: "string", Required: true, Short: "Type of the file system: " + strings.Join(cluster.MountTypes, ", ")},
			{Name: "options", Type: "string", Short: "Options for mount(8), separated by commas",
				Long: "With fstype = \"none\" and options = \"bind\", device is a directory on the disk of another ha:mount resource, as in a volume block. " +
					"For ro, loop and other bind mounts, use a mount unit or ocf:heartbeat:Filesystem."},
			{Name: "force_unmount", Type: "boolean", Default: "true", Short: "A stop ends the processes that still use the disk",
				Long: "They get SIGTERM, and SIGKILL after 3 seconds. Otherwise the stop fails, which normally fences the node."},
		},
		Actions: []cluster.AdvisedAction{
			{Name: "start"},
			{Name: "stop"},
			{Name: "monitor", Interval: 10 * time.Second},
			{Name: "validate-all"},
			{Name: "meta-data"},
		},
	},
})

// longestUnmount bounds a stop that keeps writing.
const longestUnmount = 24 * time.Hour

// LongestRun returns how long an operation with a timeout can take. The timeout of an unmount counts
// from its last progress, which only its node sees.
func LongestRun(agent cluster.Agent, action string, timeout time.Duration) time.Duration {
	if IsUnmount(agent, action) {
		return max(timeout, longestUnmount)
	}
	return timeout
}

// IsUnmount reports whether an operation is the stop of ha:mount.
func IsUnmount(agent cluster.Agent, action string) bool {
	return agent == cluster.MountAgent && action == "stop"
}
