package builtin

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
)

// Volume describes ha:volume.
var Volume = declare(Description{
	Capabilities: Capabilities{ReportsFailure: true, Takes: 200 * time.Millisecond},
	AgentMetadata: cluster.AgentMetadata{
		Agent:   cluster.VolumeAgent,
		Version: "1.1",
		Short:   "A disk that DRBD mirrors between two nodes",
		Long: "Runs one copy of a mirrored volume as an instance of a promotable clone. The cluster records which copies " +
			"have every acknowledged write, and promotes only one of those.",
		Parameters: []cluster.AgentParameter{
			{Name: "disks", Type: "string", Required: true, Reloadable: true, Short: "The disks of the two nodes, as NODE=PATH, separated by a space",
				Long: "A changed path takes effect at the next start or rebuild of that copy."},
			{Name: "link", Type: "integer", Default: "1", Short: "Number of the cluster link that carries the replication"},
			{Name: "port", Type: "integer", Short: "TCP port of the replication; by default the first free one from 7800", Long: "It is fixed when the volume is created."},
			{Name: "resync_rate", Type: "string", Default: "1GB", Reloadable: true, Short: "Upper limit of a resync per second, in MB or GB"},
			{Name: cluster.EncryptionParam, Type: "string", Default: volume.EncryptionESP, Reloadable: true, Short: "Encryption of the replication: esp or none",
				Long: "ESP is IP protocol 50, which must pass between the nodes. Set none only for a link that is private or already encrypted."},
			{Name: cluster.PromoteAfterParam, Type: "string", Default: string(cluster.AfterFencing), Reloadable: true, Short: "What a failover waits for: fencing or sealing",
				Long: "With sealing, the services move before the watchdog has reset a lost node. They may still run there for seconds, but can sync no write."},
			{Name: cluster.RehearseParam, Type: "string", Default: "never", Reloadable: true, Short: "How often the spare starts the services in a sandbox: weekly or never"},
			{Name: cluster.CompareParam, Type: "string", Default: "monthly", Reloadable: true, Short: "How often the copies are compared: monthly or never"},
		},
		Actions: []cluster.AdvisedAction{
			{Name: "start"},
			{Name: "stop"},
			{Name: "promote"},
			{Name: "demote"},
			{Name: "monitor", Interval: 11 * time.Second},
			{Name: "monitor", Interval: 10 * time.Second, Role: "Promoted"},
			{Name: "reload-agent"},
			{Name: "validate-all"},
			{Name: "meta-data"},
		},
	},
})

// SavedBlocks returns the directory in which each node of a volume keeps both versions of the blocks that
// have differed. It is outside the cluster's own directories, which an administrator may delete.
func SavedBlocks(id string) string { return "/var/lib/ha-saved-blocks/" + id }
